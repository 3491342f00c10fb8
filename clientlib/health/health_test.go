package health

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/group/progress"
)

// healthyCluster returns the state of a healthy cluster with three brokers and 100 partitions.
func healthyCluster() *State {
	s := &State{At: time.Unix(1000, 0), Silent: map[int32]error{}, Quorum: &clientlib.Quorum{Leader: 1},
		MinInSync: map[string]int{"orders": 2}}
	for id := int32(1); id <= 3; id++ {
		s.Brokers = append(s.Brokers, clientlib.Registered{Broker: clientlib.Broker{ID: id, Address: fmt.Sprint("h", id)}})
		s.Quorum.Voters = append(s.Quorum.Voters, clientlib.QuorumReplica{ID: id, LastFetch: 900_000})
		s.Dirs = append(s.Dirs, clientlib.LogDir{Broker: id, Path: "/data", TotalBytes: 1 << 40, FreeBytes: 1 << 39})
	}
	orders := clientlib.Topic{Name: "orders"}
	for p := range int32(99) {
		orders.Partitions = append(orders.Partitions, clientlib.Partition{Partition: p, Leader: 1 + p%3,
			Replicas: []int32{1, 2, 3}, ISR: []int32{1, 2, 3}})
	}
	s.Topics = []clientlib.Topic{orders, {Name: "events", Partitions: []clientlib.Partition{{Leader: 3,
		Replicas: []int32{3}, ISR: []int32{3}}}}}
	return s
}

// fenceBroker fences a broker, and updates leaders and ISRs as the controller would.
func fenceBroker(s *State, id int32) {
	s.Brokers[id-1].Fenced = true
	for i := range s.Topics {
		for j := range s.Topics[i].Partitions {
			p := &s.Topics[i].Partitions[j]
			var left []int32
			for _, r := range p.ISR {
				if r != id {
					left = append(left, r)
				}
			}
			if len(left) == 0 {
				p.Leader = -1
				continue
			}
			if p.ISR = left; p.Leader == id {
				p.Leader = left[0]
			}
		}
	}
}

// TestAssess checks that each cause is reported once, with its effects, and the most severe first.
func TestAssess(t *testing.T) {
	const lacking = "99 of 100 partitions are under-replicated. "
	const behindBroker1 = " is out of sync with its leaders: 1 of 100 partitions is under-replicated; broker 1 leads " +
		"all of them, so check its network if this persists\n"
	rebalance := clientlib.DescribedGroup{ID: "fraud", Progress: &progress.Progress{Now: 700_000, Since: 280_000,
		Until: 900_000, Awaited: []progress.Wait{{Who: progress.Client{ClientID: "fraud-1", Member: "m"}}}}}
	for _, c := range []struct {
		name    string
		change  func(*State)
		summary string
		want    string // one line per problem
	}{
		{"nothing", func(*State) {}, "The cluster is healthy.", ""},
		{"one broker offline", func(s *State) { fenceBroker(s, 2); s.Quorum.Voters[1].LastFetch = 804_000 },
			"1 problem: FIRST. " + lacking + "No partition is offline.",
			"soon: broker 2 at h2 is offline (fenced); 99 of 100 partitions are under-replicated, since 904\n"},
		{"the only replica offline", func(s *State) { fenceBroker(s, 3) },
			"2 problems. " + lacking + "1 of 100 partitions is offline.",
			"now: no leader for events-0, so reads and writes fail: the records are on offline broker 3\n" +
				"soon: broker 3 at h3 is offline (fenced); 99 of 100 partitions are under-replicated\n"},
		{"two brokers offline", func(s *State) { fenceBroker(s, 1); fenceBroker(s, 2) },
			"3 problems. " + lacking + "No partition is offline.",
			"now: writes with acks=all to 99 partitions (orders-0, orders-1, orders-2, …) fail: there are too few " +
				"in-sync replicas without brokers 1 and 2\n" +
				"soon: broker 1 at h1 is offline (fenced); 99 of 100 partitions are under-replicated\n" +
				"soon: broker 2 at h2 is offline (fenced); 99 of 100 partitions are under-replicated\n"},
		{"a full disk is why a broker is behind", func(s *State) {
			fenceBroker(s, 2)
			s.Brokers[1].Fenced, s.Dirs[1].FreeBytes, s.Dirs[1].TotalBytes = false, 7<<20, 256<<20
		}, "1 problem: FIRST. " + lacking + "No partition is offline.",
			"now: broker 2 rejects writes: /data is full, 7.0 MiB of 256 MiB are free (97 % used); 99 of 100 " +
				"partitions are under-replicated\n"},
		{"only behind", func(s *State) { fenceBroker(s, 2); s.Brokers[1].Fenced = false },
			"1 problem: FIRST. " + lacking + "No partition is offline.",
			"soon: broker 2 is out of sync with its leaders: 99 of 100 partitions are under-replicated\n"},
		{"slow leader", func(s *State) { s.Topics[0].Partitions[0].ISR, s.MinInSync = []int32{1}, nil },
			"2 problems. 1 of 100 partitions is under-replicated. No partition is offline.",
			"soon: broker 2" + behindBroker1 + "soon: broker 3" + behindBroker1},
		{"disks", func(s *State) {
			s.Dirs[0].Err = &proto.Error{Partition: -1, Code: errcode.KafkaStorageError}
			s.Dirs[1].FreeBytes, s.Dirs[2].FreeBytes = 17<<20, 100<<30
		}, "2 problems. No partition is offline.", "now: broker 1 cannot use /data: KAFKA_STORAGE_ERROR\n" +
			"now: broker 2 rejects large batches: /data is nearly full, 17 MiB of 1.0 TiB are free (99 % used)\n" +
			"watch: the disk of broker 3 is filling up: in /data, 100 GiB of 1.0 TiB are free (90 % used)\n"},
		{"no controller", func(s *State) { s.Leaderless, s.Quorum = true, nil },
			"1 problem: FIRST. No partition is offline. " +
				"Without a controller, leaders and in-sync replicas may be outdated.",
			"now: there is no controller: a majority of the controller quorum does not respond; topic creation, " +
				"leader elections and configuration changes are unavailable, and retention deletes nothing\n"},
		{"dedicated controllers", func(s *State) {
			s.Quorum.Voters = append(s.Quorum.Voters, clientlib.QuorumReplica{ID: 8, LastFetch: 880_000},
				clientlib.QuorumReplica{ID: 9, LastFetch: -1})
		}, "2 problems. No partition is offline.", "soon: controller 8 is offline; " +
			"it is stopped or unreachable, or its disk hangs, since 980\n" +
			"soon: controller 9 is not fetching from the active controller, 1\n"},
		{"a broker that hangs", func(s *State) { s.Silent[3] = errors.New("no answer in time") },
			"1 problem: FIRST. 34 of 100 partitions are offline.",
			"now: broker 3 at h3 is not responding; clients cannot " +
				"produce to or consume from the 34 partitions that the broker leads\n"},
		{"a broker that rejects the request", func(s *State) {
			s.Silent[3] = &proto.Error{Partition: -1, Code: errcode.InvalidRequest}
		}, "1 problem: FIRST. No partition is offline.",
			"soon: broker 3 rejected the request to describe its log directories: INVALID_REQUEST\n"},
		{"no permission on the cluster", func(s *State) {
			s.QuorumDenied = &proto.Error{Partition: -1, Code: errcode.ClusterAuthorizationFailed}
			s.Quorum, s.Silent[3] = nil, s.QuorumDenied
		}, "The health check is incomplete because you lack permissions.",
			"soon: the controller quorum and the log directories could not be checked: this user needs the " +
				"DESCRIBE permission on the cluster\n"},
		{"a stuck rebalance", func(s *State) { s.Groups = []clientlib.DescribedGroup{rebalance} },
			"The cluster is healthy.",
			"watch: group fraud is stuck in a rebalance and is not consuming: it is waiting for fraud-1 to join, " +
				"since 580\n"},
		{"transactions", func(s *State) {
			s.Transactions = []clientlib.DescribedTransaction{
				{ID: "t", State: "Ongoing", Timeout: time.Minute, Begun: time.Unix(900, 0), Partitions: make([]clientlib.TopicPartition, 2)},
				{ID: "u", State: "Ongoing", Timeout: time.Minute, Begun: time.Unix(950, 0)}}
		}, "The cluster is healthy.",
			"watch: transaction t is stuck and blocks read_committed consumers in 2 partitions, since 900\n"},
		{"hidden topics", func(s *State) { s.Unseen = 2 },
			"The health check is incomplete because you lack permissions.",
			"soon: 2 topics could not be checked: this user needs the DESCRIBE permission on all topics\n"},
	} {
		s := healthyCluster()
		c.change(s)
		r := s.Assess()
		var got strings.Builder
		for _, trouble := range r.Troubles {
			fmt.Fprintf(&got, "%s: %s", trouble.Urgency, trouble.Text)
			if trouble.Effect != "" {
				fmt.Fprintf(&got, "; %s", trouble.Effect)
			}
			if !trouble.Since.IsZero() {
				fmt.Fprintf(&got, ", since %d", trouble.Since.Unix())
			}
			got.WriteByte('\n')
		}
		if len(r.Troubles) > 0 {
			c.summary = strings.Replace(c.summary, "FIRST", r.Troubles[0].Text, 1)
		}
		if got.String() != c.want || r.Summary() != c.summary {
			t.Errorf("%s: %s\n%swant %s\n%s", c.name, r.Summary(), got.String(), c.summary, c.want)
		}
	}
}

// TestMemory checks that repeated checks record when a problem appeared, unless it predates the first check.
func TestMemory(t *testing.T) {
	var m Memory
	check := func(at int64, offline ...int32) *Report {
		s := healthyCluster()
		s.At, s.Quorum = time.Unix(at, 0), nil
		for _, id := range offline {
			fenceBroker(s, id)
		}
		r := s.Assess()
		m.Note(r)
		return r
	}
	check(10, 1)
	check(20, 1, 2)
	for i, want := range []int64{time.Time{}.Unix(), 20} {
		if got := check(30, 1, 2).Troubles[i+1].Since.Unix(); got != want {
			t.Errorf("broker %d: since %d, want %d", i+1, got, want)
		}
	}
	check(40, 1)
	if got := check(50, 1, 2).Troubles[2].Since.Unix(); got != 50 {
		t.Errorf("offline for the second time: since %d", got)
	}
}

// A replica that a reassignment is still adding does not make its partition under-replicated. An existing replica does.
func TestMoves(t *testing.T) {
	s := healthyCluster()
	p := &s.Topics[1].Partitions[0]
	p.Replicas, p.Adding, s.Dirs[2].Cordoned, s.Throttled = []int32{1, 3}, []int32{1}, true, true
	texts := func() (out []string) {
		for _, found := range s.Assess().Troubles {
			out = append(out, found.Urgency.String()+" "+found.Text)
		}
		return out
	}
	want := "[watch 1 reassignment in progress watch broker 3 is cordoned (replicas remaining: 100)]"
	if got := fmt.Sprint(texts()); got != want || !s.Assess().Healthy() || len(s.Singly()) > 0 {
		t.Errorf("%s, %q", got, s.Singly())
	}
	p.Adding, s.Dirs[2].Cordoned = nil, false
	want = "[soon broker 1 is out of sync with its leaders: 1 of 100 partitions is under-replicated " +
		"watch replication throttles are still set for completed reassignments]"
	if got := fmt.Sprint(texts()); got != want {
		t.Error(got)
	}
}
