package metadata

import "odradek/core/evidence"

// verdict is the relation of this node's metadata history to a peer's.
type verdict uint8

const (
	same   verdict = iota
	behind         // this voter has lost records that it had confirmed
	ahead          // this node has committed records that its leader lacks

	forked               // both logs have records that the other lacks, and this node started from the older one
	peerForked           // the same, but nothing shows that this node's disk was outdated
	builtOnLoss          // this process has written to a log that was restored or wiped
	foundedSecondCluster // this node has begun a log on an empty disk, although it belongs to another quorum
	leadsSecondCluster   // it is also the active leader of that log

	unknown         // the logs belong to two quorums, and nothing shows which is the original
	possiblyDeposed // a peer in a later epoch has committed records that this leader lacks
	verdicts
)

// finding is a verdict, and the point of the peer's log that proves it.
type finding struct {
	verdict verdict
	at      evidence.Point
}

// consent is the set of permissions that the operator has given with --accept-data-loss.
type consent uint8

const (
	toVote         consent = 1 << iota // the flag is set
	toKeepMetadata                     // the flag is set, and the metadata was not discarded
	toKeepCluster                      // this start or an earlier one on the same log had toKeepMetadata
)

func (c consent) has(permission consent) bool { return c&permission != 0 }

// action is a node's response to a verdict.
type action uint8

const (
	proceed        action = iota // the next finding decides, if there is one
	abstain                      // do not vote until the log has caught up
	voteAfterLoss                // vote, and make the leader pause deletions
	keepLog                      // do not follow the leader
	stop                         // stop permanently
	rejectPeer                   // do not let the peer continue its log with this one
	rejectAndPause               // also pause deletions, because the peer's metadata may be the newer one
	probe                        // append a record: if it commits, this leader is not deposed and the logs have forked
)

// actions lists the usual action for each verdict, and the one that a permission selects instead.
var actions = [verdicts]struct {
	usual      action
	permission consent
	permitted  action
}{
	same:                 {usual: proceed},
	behind:               {abstain, toVote, voteAfterLoss},
	ahead:                {usual: keepLog},
	forked:               {stop, toKeepMetadata, rejectAndPause},
	peerForked:           {usual: rejectAndPause},
	builtOnLoss:          {stop, toKeepMetadata, proceed},
	foundedSecondCluster: {stop, toKeepCluster, proceed},
	leadsSecondCluster:   {stop, toKeepCluster, rejectPeer},
	unknown:              {usual: rejectPeer},
	possiblyDeposed:      {usual: probe},
}

// decide returns the action for the first finding that requires one, and the point of that finding.
func (c consent) decide(found ...finding) (action, evidence.Point) {
	for _, f := range found {
		row := actions[f.verdict]
		chosen := row.usual
		if c.has(row.permission) {
			chosen = row.permitted
		}
		if chosen != proceed {
			return chosen, f.at
		}
	}
	return proceed, evidence.Point{}
}
