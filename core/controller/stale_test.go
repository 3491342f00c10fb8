package controller

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
)

// restart describes the state in which a broker with incarnation histories restarts.
type restart struct {
	level    int16
	restored []record.UUID // directories that lack the previous incarnation
	replaced bool          // the broker has new log directories
	lost     bool          // the broker's metadata is older than its logs
}

// reregister registers a new incarnation of a broker, which stays fenced.
func (w *world) reregister(id record.NodeID, r restart) {
	w.t.Helper()
	cfg, dirs := *w.s.Config, []record.UUID{{8, byte(id)}, {9, byte(id)}}
	if cfg.NodeID = id; r.replaced {
		dirs = []record.UUID{{7, byte(id)}}
	}
	req := BrokerRegistration(&cfg, "c", record.UUID{byte(id), byte(w.s.Next), 1}, dirs, -1)
	req.Features = append(req.Features,
		kmsg.BrokerRegistrationRequestFeature{Name: evidence.Feature, MaxSupportedVersion: r.level})
	if r.lost {
		req.Features = append(req.Features, kmsg.BrokerRegistrationRequestFeature{Name: evidence.MetadataLost})
	}
	var histories []evidence.Directory
	for _, dir := range dirs {
		h := evidence.Directory{ID: dir}
		if old, ok := w.img.Broker(id); ok && !slices.Contains(r.restored, dir) {
			h.Incarnations = append(h.Incarnations, old.Incarnation)
		}
		histories = append(histories, h)
	}
	evidence.SetDirectories(req, histories)
	records, resp := w.s.RegisterBroker(w.img, req)
	if w.take(records); resp.ErrorCode != 0 {
		w.t.Fatalf("broker %d: error %d", id, resp.ErrorCode)
	}
}

// offlineCluster returns a cluster in which topic t is assigned to brokers 1, 2 and 3, which have stopped in the order
// 3, 2, 1.
func offlineCluster(t *testing.T, elr bool, minISR int, more ...func(*kmsg.CreateTopicsRequestTopic)) *world {
	w := newWorld(t, elr)
	for _, id := range nodes(1, 2, 3) {
		w.reregister(id, restart{level: evidence.Verified})
		w.heartbeat(id, nil)
	}
	w.topic("t", append(more, on(1, 2, 3), set("min.insync.replicas", fmt.Sprint(minISR)))...)
	for _, id := range nodes(1, 2, 3) {
		w.assign("t", id, record.UUID{8, byte(id)})
	}
	for _, id := range nodes(3, 2, 1) {
		w.silence(id)
	}
	return w
}

// report sends a heartbeat with a replica report for topic t in the partition's current leader epoch.
func (w *world) report(id record.NodeID, r evidence.Report) {
	w.t.Helper()
	t, _ := w.img.Topic("t")
	r.ID, r.LeaderEpoch = stream.ID{Topic: t.ID}, t.Partitions[0].LeaderEpoch
	w.heartbeat(id, evidence.EncodedReports{Bytes: evidence.AppendReport(nil, &r)}.AddTo)
}

func (w *world) electUnclean() {
	req := kmsg.NewPtrElectLeadersRequest()
	req.Version, req.ElectionType = 2, 1
	records, _ := w.s.ElectLeaders(w.img, req)
	w.take(records)
}

// logTo returns the report of a log whose records all have epoch 0.
func logTo(end, hw record.Offset) evidence.Report {
	return evidence.Report{End: end, HighWatermark: hw, Epochs: []stream.EpochStart{{}}}
}

func unverifiedReport(r evidence.Report, witnesses ...record.NodeID) evidence.Report {
	r.Unverified, r.Witnesses = true, witnesses
	return r
}

func TestRestoredBrokerNeverLeadsFirst(t *testing.T) {
	for _, c := range []struct {
		name     string
		elr      bool
		minISR   int
		restored record.UUID
		first    record.NodeID // the leader after broker 1 has restarted
		then     record.NodeID // the leader after broker 2 has restarted too
	}{
		{"another replica is eligible", true, 2, record.UUID{8, 1}, record.NoNode, 2},
		{"no other is eligible", true, 1, record.UUID{8, 1}, record.NoNode, record.NoNode},
		{"without ELR", false, 2, record.UUID{8, 1}, record.NoNode, record.NoNode},
		{"another directory was restored", true, 1, record.UUID{9, 1}, 1, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := offlineCluster(t, c.elr, c.minISR)
			w.reregister(1, restart{level: evidence.Verified, restored: []record.UUID{c.restored}})
			if w.report(1, logTo(5, 5)); w.partition("t").Leader != c.first {
				t.Fatalf("with the restored broker alone, %d leads", w.partition("t").Leader)
			}
			w.silence(1) // the replica stays stale after another restart, although its directory then looks current
			w.reregister(1, restart{level: evidence.Verified})
			w.report(1, logTo(5, 5))
			w.reregister(2, restart{level: evidence.Verified})
			if w.report(2, logTo(10, 10)); w.partition("t").Leader != c.then {
				t.Fatalf("with both brokers, %d leads", w.partition("t").Leader)
			}
			if w.electUnclean(); c.then == record.NoNode && w.partition("t").Leader != 2 {
				t.Fatalf("an unclean election chooses %d, not the most complete log", w.partition("t").Leader)
			}
		})
	}
}

// Broker 1 is the only eligible replica and restarts after a crash. Its witnesses are the replicas with which the
// controller compares its log. An expected leader of 0 means that the partition stays offline.
func TestUnverifiedReplicaWaitsForWitnesses(t *testing.T) {
	diverged := evidence.Report{End: 9, Epochs: []stream.EpochStart{{}, {Epoch: 1, Start: 3}}}
	damaged, withoutFsync, trimmed := logTo(5, 5), logTo(5, 5), logTo(5, 5)
	damaged.Damaged, withoutFsync.Relaxed, trimmed.Start = true, true, 2
	longerTrimmed := logTo(7, 5)
	longerTrimmed.Start = 2
	shortened := damaged
	shortened.Shortened, shortened.LostFrom = true, 3
	type reports = map[record.NodeID]evidence.Report
	for _, c := range []struct {
		name          string
		own           evidence.Report
		others        reports
		atOnce, later record.NodeID
	}{
		{"verified", logTo(5, 5), nil, 1, 1},
		{"no witness is back", unverifiedReport(logTo(5, 5), 2, 3), nil, 0, 0},
		{"another replica is no witness", unverifiedReport(logTo(5, 5), 2), reports{3: logTo(5, 5)}, 0, 0},
		{"a majority is back", unverifiedReport(logTo(5, 5), 2, 3), reports{2: logTo(4, 4)}, 0, 1},
		{"all are back", unverifiedReport(logTo(5, 5), 2, 3), reports{2: logTo(5, 5), 3: logTo(4, 4)}, 1, 1},
		{"a witness has more", unverifiedReport(logTo(5, 5), 2, 3), reports{2: logTo(7, 5), 3: logTo(9, 4)}, 3, 3},
		{"a witness has other records", unverifiedReport(logTo(5, 5), 2), reports{2: diverged}, 1, 1},
		{"the second of two diverged witnesses has a later epoch", unverifiedReport(logTo(2, 2), 2, 3),
			reports{2: logTo(12, 0), 3: diverged}, 3, 3},
		{"the first of two diverged witnesses has a later epoch", unverifiedReport(logTo(2, 2), 2, 3),
			reports{2: diverged, 3: logTo(12, 0)}, 2, 2},
		{"a witness has more, but an earlier log start", unverifiedReport(trimmed, 2), reports{2: logTo(9, 5)}, 2, 2},
		{"a witness has no more, and an earlier log start", unverifiedReport(trimmed, 2), reports{2: logTo(5, 5)}, 1,
			1},
		{"another replica has more, but also deleted records", unverifiedReport(trimmed, 2),
			reports{2: logTo(5, 5), 3: logTo(9, 5)}, 1, 1},
		{"the longest witness has an earlier log start", unverifiedReport(trimmed, 2, 3),
			reports{2: longerTrimmed, 3: logTo(9, 5)}, 3, 3},
		{"a witness proves a loss", unverifiedReport(logTo(5, 5), 2), reports{2: logTo(9, 9)}, 0, 0},
		{"a loss without fsync", unverifiedReport(withoutFsync, 2), reports{2: logTo(9, 9)}, 2, 2},
		{"a witness has the damaged records", unverifiedReport(damaged, 2), reports{2: logTo(5, 5)}, 2, 2},
		{"a witness has committed the missing end", unverifiedReport(shortened, 2), reports{2: logTo(5, 5)}, 2, 2},
		{"a witness may have the missing end", unverifiedReport(shortened, 2), reports{2: logTo(5, 3)}, 0, 0},
		{"a witness may have it in a later epoch", unverifiedReport(shortened, 2), reports{2: diverged}, 0, 0},
		{"a witness has a part of the missing end", unverifiedReport(shortened, 2), reports{2: logTo(4, 3)}, 0, 0},
		{"no witness has the missing end", unverifiedReport(shortened, 2), reports{2: logTo(3, 3)}, 1, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := offlineCluster(t, true, 1)
			for _, id := range nodes(1, 2, 3) {
				w.reregister(id, restart{level: evidence.Unverified})
			}
			for _, want := range nodes(c.atOnce, c.later) {
				w.report(1, c.own)
				for _, id := range nodes(2, 3) {
					if r, back := c.others[id]; back {
						w.report(id, r)
					}
				}
				if leader := max(w.partition("t").Leader, 0); leader != want {
					t.Fatalf("at %d ns, %d leads, want %d", w.s.Now, leader, want)
				}
				w.s.Now += witnessWaitMs * 1_000_000
			}
		})
	}
}

func TestUncleanElectionStopsWaitingForAFencedCandidate(t *testing.T) {
	w := offlineCluster(t, true, 1, set("unclean.leader.election.enable", "true"))
	w.reregister(1, restart{level: evidence.Unverified})
	w.report(1, unverifiedReport(logTo(5, 5), 2, 3))
	w.reregister(2, restart{level: evidence.Verified})
	w.report(2, logTo(4, 4))
	if leader := w.partition("t").Leader; leader != record.NoNode {
		t.Fatalf("%d leads while the eligible replica waits for a witness", leader)
	}
	if w.silence(1); w.partition("t").Leader != 2 {
		t.Errorf("%d leads after the eligible replica was fenced, want 2", w.partition("t").Leader)
	}
}

// Even a broker that has shut down cleanly can have unverified replicas, because a partition directory may have been
// restored.
func TestNewControllerWaitsForReports(t *testing.T) {
	for _, start := range []restart{{level: evidence.Unverified}, {level: evidence.Verified}} {
		w := offlineCluster(t, true, 1)
		w.reregister(1, start)
		w.report(1, unverifiedReport(logTo(5, 5), 2))
		w.s.Sessions.Begin(w.img, w.s.Now)
		if w.take(w.s.Elect(w.img)); w.partition("t").Leader != record.NoNode {
			t.Errorf("level %d: a controller that has no report elects an unverified replica", start.level)
		}
		if w.report(1, logTo(5, 5)); w.partition("t").Leader != 1 {
			t.Errorf("level %d: the replica does not lead after it has reported a verified log", start.level)
		}
	}
}

func TestBrokerWithOtherDisksIsUnverified(t *testing.T) {
	w := offlineCluster(t, true, 1)
	w.reregister(1, restart{level: evidence.Verified, replaced: true})
	if b, _ := w.img.Broker(1); evidence.Level(b.Features) != evidence.Unverified {
		t.Errorf("the registration has the features %v", b.Features)
	}
}

// After older metadata has been restored, no leader epoch or producer ID may be reused.
func TestLogsNewerThanMetadata(t *testing.T) {
	w := offlineCluster(t, true, 1)
	next := w.img.NextProducerID()
	w.reregister(1, restart{level: evidence.Unverified, lost: true})
	newer := unverifiedReport(evidence.Report{End: 5, Epochs: []stream.EpochStart{{Epoch: 40}}})
	w.report(1, newer)
	w.report(1, newer)
	if p := w.partition("t"); p.Leader != 1 || p.LeaderEpoch <= 40 || w.img.NextProducerID() < next+lostProducerIDs {
		t.Errorf("leader %d in epoch %d, next producer id %d", p.Leader, p.LeaderEpoch, w.img.NextProducerID())
	}
}

// The heartbeat that disqualifies a stale replica does not raise the leader epoch yet.
func TestUncleanElectionWaitsForAHigherEpoch(t *testing.T) {
	w := offlineCluster(t, true, 1)
	w.reregister(1, restart{level: evidence.Unverified, lost: true})
	newer := unverifiedReport(evidence.Report{End: 5, Epochs: []stream.EpochStart{{Epoch: 40}}, Stale: true})
	for range 2 {
		w.report(1, newer)
		w.electUnclean()
	}
	if p := w.partition("t"); p.Leader != 1 || p.LeaderEpoch <= 40 {
		t.Errorf("leader %d in epoch %d", p.Leader, p.LeaderEpoch)
	}
}

// A new controller does not know the epochs of a log before the broker's first heartbeat.
func TestUncleanElectionWaitsForTheFirstReport(t *testing.T) {
	w := offlineCluster(t, true, 1)
	w.reregister(2, restart{level: evidence.Unverified, lost: true})
	w.report(2, unverifiedReport(logTo(5, 5)))
	w.s.Sessions.Begin(w.img, w.s.Now)
	if w.electUnclean(); w.partition("t").Leader != record.NoNode {
		t.Fatalf("broker %d leads before it has reported its log", w.partition("t").Leader)
	}
	w.report(2, unverifiedReport(evidence.Report{End: 5, Epochs: []stream.EpochStart{{Epoch: 40}}}))
	w.report(2, unverifiedReport(evidence.Report{End: 5, Epochs: []stream.EpochStart{{Epoch: 40}}}))
	if w.electUnclean(); w.partition("t").Leader != 2 || w.partition("t").LeaderEpoch <= 40 {
		t.Errorf("got %+v", w.partition("t"))
	}
}

func TestWipedReplicaIsRecreatedOnlyOnRequest(t *testing.T) {
	w := offlineCluster(t, true, 1)
	w.reregister(1, restart{level: evidence.Unverified, replaced: true})
	w.report(1, evidence.Report{Gone: true})
	w.want("t", record.NoNode, nil, nodes(1))
	w.electUnclean()
	if p := w.partition("t"); p.Leader != 1 || p.DirectoryOf(1) != image.DirUnassigned {
		t.Errorf("leader %d, directories %v", p.Leader, p.Directories)
	}
}

func TestRestoredControllerRegistersOnlyWhenCaughtUp(t *testing.T) {
	before, now := record.UUID{1}, record.UUID{2}
	for _, c := range []struct {
		name    string
		level   int16         // the level in the previous registration, or 0 for a release without histories
		history []record.UUID // nil if the controller has caught up
		want    errcode.Code
	}{
		{"restarted", 7, []record.UUID{before, now}, errcode.None},
		{"restored", 7, []record.UUID{now}, errcode.StaleBrokerEpoch},
		{"restored and caught up", 7, nil, errcode.None},
		{"upgraded", 0, []record.UUID{now}, errcode.None},
	} {
		w := newWorld(t, true)
		first := ControllerRegistration(w.s.Config, before)
		first.Features = append(first.Features,
			kmsg.ControllerRegistrationRequestFeature{Name: evidence.Feature, MaxSupportedVersion: c.level})
		records, _ := w.s.RegisterController(w.img, first)
		w.take(records)

		req := ControllerRegistration(w.s.Config, now)
		if c.history != nil {
			evidence.SetMetadataDirectory(req, evidence.Directory{Incarnations: c.history})
		}
		records, resp := w.s.RegisterController(w.img, req)
		if errcode.Code(resp.ErrorCode) != c.want || (len(records) == 1) != (c.want == errcode.None) {
			t.Errorf("%s: error %d and %d records, want %v", c.name, resp.ErrorCode, len(records), c.want)
		}
	}
}

// The request of a dead process can arrive after its successor has registered and stopped. Its history lacks the
// successor, like that of a restored disk.
func TestDelayedRegistrationIsNotTreatedAsRestore(t *testing.T) {
	w := newWorld(t, true)
	cfg, dirs := *w.s.Config, []record.UUID{{8, 1}}
	cfg.NodeID = 1
	register := func(history ...record.UUID) errcode.Code {
		req := BrokerRegistration(&cfg, "c", history[len(history)-1], dirs, -1)
		req.Features = append(req.Features,
			kmsg.BrokerRegistrationRequestFeature{Name: evidence.Feature, MaxSupportedVersion: evidence.Verified})
		evidence.SetDirectories(req, []evidence.Directory{{ID: dirs[0], Incarnations: history}})
		records, resp := w.s.RegisterBroker(w.img, req)
		w.take(records)
		return errcode.Code(resp.ErrorCode)
	}
	dead, successor, next := record.UUID{1}, record.UUID{2}, record.UUID{3}
	register(dead, successor)
	w.heartbeat(1, nil)
	w.topic("t", on(1))
	w.silence(1)
	if code := register(dead); code != errcode.DuplicateBrokerRegistration {
		t.Errorf("the late registration returns %v", code)
	}
	if code := register(dead, successor, next); code != errcode.None || !electable(w.partition("t"), 1) {
		t.Errorf("the next process gets %v, and its partition is %+v", code, w.partition("t"))
	}
}

// The candidate's disk may be an earlier snapshot, so the longer log must win. The local start offsets must not affect
// the result, because replicas delete their local copies of tiered records at different times.
func TestLongerTieredLogLeadsWhereverItsLocalSegmentsBegin(t *testing.T) {
	for _, starts := range [][2]record.Offset{{5, 2}, {2, 5}, {5, 5}} {
		w := offlineCluster(t, true, 1)
		topic, _ := w.img.Topic("t")
		w.take([]image.Record{&image.TierPointerRecord{TopicID: topic.ID,
			Pointer: tier.Pointer{Sequence: 1, Tiered: true, End: 5}}})
		for _, id := range nodes(1, 2) {
			w.reregister(id, restart{level: evidence.Unverified})
		}
		candidate, witness := unverifiedReport(logTo(5, 5), 2), logTo(9, 5)
		candidate.Start, witness.Start = starts[0], starts[1]
		w.report(1, candidate)
		w.report(2, witness)
		if leader := w.partition("t").Leader; leader != 2 {
			t.Errorf("with the local starts %v, %d leads, want 2", starts, leader)
		}
	}
}

// The witness no longer has the leader epoch of the candidate's last record, and its high watermark is outdated.
func TestWitnessLeadsIfTheCandidateEndsBelowTheTierEnd(t *testing.T) {
	for _, end := range []record.Offset{3, 5, 6} {
		w := offlineCluster(t, true, 1)
		topic, _ := w.img.Topic("t")
		w.take([]image.Record{&image.TierPointerRecord{TopicID: topic.ID,
			Pointer: tier.Pointer{Sequence: 1, Tiered: true, LogStart: 5, End: 7}}})
		for _, id := range nodes(1, 2) {
			w.reregister(id, restart{level: evidence.Unverified})
		}
		w.report(1, unverifiedReport(logTo(end, end), 2))
		w.report(2, evidence.Report{End: 9, HighWatermark: 7, Epochs: []stream.EpochStart{{Start: 5}}})
		if leader := w.partition("t").Leader; leader != 2 {
			t.Errorf("with the candidate's end at %d, %d leads, want 2", end, leader)
		}
	}
}

func TestReplicaIsNotStaleForRecordsInTheStore(t *testing.T) {
	for end, leads := range map[record.Offset]bool{5: false, 6: true} {
		w := offlineCluster(t, true, 1)
		topic, _ := w.img.Topic("t")
		w.take([]image.Record{&image.TierPointerRecord{TopicID: topic.ID,
			Pointer: tier.Pointer{Sequence: 1, Tiered: true, End: end}}})
		for _, id := range nodes(1, 2) {
			w.reregister(id, restart{level: evidence.Unverified})
		}
		for range 2 {
			w.report(1, unverifiedReport(logTo(0, 0), 2))
			w.report(2, logTo(10, 6))
		}
		if leader := w.partition("t").Leader; (leader != record.NoNode) != leads {
			t.Errorf("with the tier end at %d, %d leads", end, leader)
		}
	}
}
