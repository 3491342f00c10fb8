package metadata

import (
	"slices"
	"testing"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

const fullConsent = toVote | toKeepMetadata | toKeepCluster

func TestActionForEachVerdictAndConsent(t *testing.T) {
	// --accept-data-loss: never, at an earlier start, with --discard-metadata, and alone.
	consents := [...]consent{0, toKeepCluster, toVote, fullConsent}
	want := map[verdict][]action{
		same:                 {proceed, proceed, proceed, proceed},
		behind:               {abstain, abstain, voteAfterLoss, voteAfterLoss},
		ahead:                {keepLog, keepLog, keepLog, keepLog},
		forked:               {stop, stop, stop, rejectAndPause},
		peerForked:           {rejectAndPause, rejectAndPause, rejectAndPause, rejectAndPause},
		builtOnLoss:          {stop, stop, stop, proceed},
		foundedSecondCluster: {stop, proceed, stop, proceed},
		leadsSecondCluster:   {stop, rejectPeer, stop, rejectPeer},
		unknown:              {rejectPeer, rejectPeer, rejectPeer, rejectPeer},
		possiblyDeposed:      {probe, probe, probe, probe},
	}
	for v := range verdicts {
		for i, c := range consents {
			if got, _ := c.decide(finding{verdict: v}); got != want[v][i] {
				t.Errorf("verdict %d, consent %03b: action %d, want %d", v, c, got, want[v][i])
			}
		}
	}
}

// choices selects one combination: it is a number with one digit for each call of choose.
type choices int

func choose[T any](c *choices, values ...T) T {
	v := values[int(*c)%len(values)]
	*c /= choices(len(values))
	return v
}

// histories returns a pair of histories. The process has started at time 100.
func histories(c *choices) (*history, *peerHistory) {
	directory, spans := record.UUID{1}, []image.EpochSpan{{First: 110}}
	end := evidence.Point{End: 8, Epoch: 2, Time: 120}
	h := &history{start: startingPoint{time: 100}, directory: directory, epoch: 2, committed: end, last: end,
		controller: true, onlyVoter: choose(c, false, true), recovered: choose(c, false, true),
		lineage:  choose(c, &lineage{}, &lineage{Epochs: spans}, &lineage{Founder: directory, Epochs: spans}),
		founding: choose(c, inherited, begunHere, ownClusterBegun)}
	p := &peerHistory{epoch: choose[record.Epoch](c, 2, 3), committedHere: choose(c, present, absent, overwritten),
		lastHere: choose(c, present, absent, overwritten), lostIncarnation: choose(c, false, true),
		sameVoter: choose(c, false, true), wasMember: choose(c, false, true)}
	p.Last = evidence.Point{End: choose[record.Offset](c, 5, 9), Epoch: 2, Time: choose[record.UnixMillis](c, 50, 150)}
	p.Committed, p.OtherVoters = p.Last, choose(c, false, true)
	p.Directory = evidence.Fingerprint(directory) + choose[int16](c, 0, 1)
	return h, p
}

func TestComparisonOfAllHistories(t *testing.T) {
	reached := [verdicts]bool{same: true}
	for n := choices(0); ; n++ {
		rest := n
		h, p := histories(&rest)
		if rest > 0 {
			break
		}
		require := func(holds bool, rule string) {
			if !holds {
				t.Fatalf("violated: %s\nown %+v\npeer %+v", rule, *h, *p)
			}
		}
		leader, follower := h.compareAsLeader(p), h.compareAsFollower(p.Committed, 3)
		voter := append(h.compareOrigins(p, false), h.compareAsVoter(p)...)
		for _, f := range slices.Concat(leader, voter, follower) {
			reached[f.verdict] = true
			usual, _ := consent(0).decide(f)
			require(usual != stop || p.lostIncarnation || p.Last.Time < h.start.time,
				"a node stops only with evidence that its own disk is outdated")
		}
		conflicts := p.committedHere != present || p.lastHere == overwritten
		require(conflicts || p.lostIncarnation || len(leader)+len(voter) == 0, "ordinary Raft states have no finding")
		require(!p.provesLoss() || p.Last.End < h.last.End || len(voter) > 0, "a restored voter notices its loss")
		for c := range fullConsent + 1 {
			a, _ := c.decide(leader...)
			require(!conflicts || a != proceed, "no consent makes a leader ignore a conflict")
			a, _ = c.decide(follower...)
			require(a == keepLog || a == stop, "no consent makes a follower give up committed records")
		}
	}
	if v := slices.Index(reached[:], false); v >= 0 {
		t.Errorf("no pair of histories has the verdict %d", v)
	}
}
