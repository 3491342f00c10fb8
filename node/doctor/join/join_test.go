package join

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/node/doctor"
	"odradek/node/settings"
)

const (
	offsetsPartitions = "offsets.topic.num.partitions"
	txnPartitions     = "transaction.state.log.num.partitions"
)

// fixture is a cluster of three combined brokers and controllers, whose node 1 is about to be migrated.
type fixture struct {
	r      *Running
	lines  map[string]string // the entries of server.properties
	meta   string            // meta.properties
	client Client
}

const clusterID = "MkU3OEVBNTcwNTJENDM2Qg"

func newFixture(t *testing.T) *fixture {
	t.Helper()
	w := &fixture{client: Client{Timeout: 5 * time.Second}, meta: "cluster.id=" + clusterID + "\nnode.id=1\n"}
	w.r = &Running{Address: "127.0.0.1:1", ID: clusterID, Leader: 2, Levels: map[string]int16{"metadata.version": 30, "group.version": 1}}
	var voters []string
	for id := range int32(3) {
		l, err := net.Listen("tcp", "127.0.0.1:0") // The controllers must be reachable.
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		at := l.Addr().String()
		w.r.Voters = append(w.r.Voters, Voter{ID: id + 1, Address: at})
		voters = append(voters, string(rune('1'+id))+"@"+at)
		w.r.Brokers = append(w.r.Brokers, Broker{ID: id + 1, Address: "127.0.0.1:909" + string(rune('1'+id)),
			Settings: map[string]string{offsetsPartitions: "50", txnPartitions: "50", interBrokerProtocol: "PLAINTEXT"}})
	}
	for i := range int32(50) {
		w.r.Partitions = append(w.r.Partitions, Partition{"__consumer_offsets", i, 1 + i%3, []int32{1, 2, 3}, []int32{3, 2, 1}})
	}
	w.lines = map[string]string{"node.id": "1", "process.roles": "broker,controller", votersKey: strings.Join(voters, ","),
		"controller.listener.names": "CONTROLLER", "listeners": "PLAINTEXT://127.0.0.1:9091,CONTROLLER://" + w.r.Voters[0].Address}
	return w
}

// compare writes the node's files and returns the findings.
func (w *fixture) compare(t *testing.T) []doctor.Finding {
	t.Helper()
	dir := t.TempDir()
	var text string
	for key, value := range w.lines { // any order: the keys are distinct
		text += key + "=" + value + "\n"
	}
	data, file := filepath.Join(dir, "data"), filepath.Join(dir, "server.properties")
	if err := os.Mkdir(data, 0o755); err != nil {
		t.Fatal(err)
	}
	if w.meta != "" {
		if err := os.WriteFile(filepath.Join(data, "meta.properties"), []byte(w.meta), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(file, []byte(text+"log.dirs="+data+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	given, err := settings.Gather(settings.Sources{File: file})
	if err != nil {
		t.Fatal(err)
	}
	n, err := ReadNode(given, "", w.r)
	if err != nil {
		t.Fatal(err)
	}
	return w.client.Compare(t.Context(), w.r, n)
}

func failures(list []doctor.Finding) (out []doctor.Finding) {
	for _, f := range list {
		if !f.Well {
			out = append(out, f)
		}
	}
	return out
}

// Each problem yields exactly one finding, which names both sides of the mismatch and has a fix.
func TestProblems(t *testing.T) {
	for name, c := range map[string]struct {
		introduceProblem  func(w *fixture)
		check, found, fix string
	}{
		"metadata": {func(w *fixture) { w.r.Levels["metadata.version"] = 99 }, "features",
			"metadata.version at version 99, but this release supports",
			"downgrade --feature metadata.version="},
		"feature": {func(w *fixture) { w.r.Levels["queue.version"] = 1 }, "features",
			"queue.version 1, but this release does not support", "queue.version=0"},
		"old": {func(w *fixture) { w.r.Levels["metadata.version"] = 1 }, "features", "needs at least",
			"upgrade --feature metadata.version="},
		"dynamic": {func(w *fixture) { // a new broker with no controllers configured
			w.r.Levels[kraftVersion], w.lines["node.id"] = 1, "4"
			w.lines["process.roles"], w.lines["listeners"], w.meta = "broker", "PLAINTEXT://127.0.0.1:9094", ""
			delete(w.lines, votersKey)
		}, "quorum", "lists none of the quorum's voters", serversKey + "=127.0.0.1:"},
		"state": {func(w *fixture) {
			w.r.Levels["share.version"] = 1
			w.r.Partitions = append(w.r.Partitions, Partition{"__share_group_state", 0, 1, []int32{1, 2}, []int32{1, 2}})
		}, "coordinators", "__share_group_state", "share.coordinator.state.topic.num.partitions=1"},
		"tiered": {func(w *fixture) {
			w.r.Partitions[0].Topic = "__remote_log_metadata"
			w.lines[offsetsPartitions] = "49"
		}, "tiered", "tiered storage", "remote.storage.enable=false"},
		"cluster": {func(w *fixture) { w.meta = "cluster.id=other\nnode.id=1\n" }, "directories",
			"belongs to cluster other, but the broker at 127.0.0.1:1 belongs to cluster " + clusterID,
			"meta.properties"},
		"node": {func(w *fixture) { w.meta = "cluster.id=" + clusterID + "\nnode.id=3\n" }, "directories",
			"belongs to node 3, but node.id is 1", "meta.properties"},
		"empty": {func(w *fixture) { w.meta = "" }, "directories", "log directories here are empty", "log.dir"},
		"port": {func(w *fixture) { w.r.Brokers[0].Address = "127.0.0.1:5" }, "node.id", "has no such listener",
			"listeners"},
		"voters": {func(w *fixture) { w.r.Voters[2].ID = 4 }, "voters", "lists the nodes [1 2 3], but the quorum has",
			"--set " + votersKey + "=1@"},
		"address": {func(w *fixture) { w.r.Voters[1].Address = "127.0.0.1:7" }, "voters",
			"but the quorum has it at 127.0.0.1:7", ",3@"},
		"offsets": {func(w *fixture) { w.lines[offsetsPartitions] = "7" }, "coordinators",
			"__consumer_offsets has 50 partitions, but offsets.topic.num.partitions is 7 on this node",
			offsetsPartitions + "=50"},
		"transactions": {func(w *fixture) { w.r.Brokers[1].Settings[txnPartitions] = "5" }, "coordinators",
			"broker 2 would create the topic __transaction_state with 5 partitions",
			txnPartitions + "=5"},
		"moves": {func(w *fixture) { w.r.Moving = []string{"a-0"} }, "moves", "1 partition is being reassigned (a-0)",
			"kafka-reassign-partitions.sh --bootstrap-server 127.0.0.1:1 --list"},
		"replica": {func(w *fixture) { w.r.Partitions[3].InSync = []int32{1, 2} }, "replicas", "__consumer_offsets-3",
			"cluster health --wait"},
		"leader": {func(w *fixture) { w.r.Partitions[3].Leader = -1 }, "replicas", "__consumer_offsets-3",
			"cluster health --wait"},
		"follower": {func(w *fixture) { w.r.Voters[0].BehindMs = 60_000 }, "replicas",
			"controller 1 has not replicated",
			"cluster health --wait"},
		"fenced": {func(w *fixture) { w.r.Brokers[2].Fenced = true }, "brokers",
			"broker 3 at 127.0.0.1:9093 is registered but offline (fenced)", "unregister"},
		"silent": {func(w *fixture) { w.r.Brokers[2].Silent = "timed out waiting for a response" }, "brokers",
			"cannot query broker 3: timed out waiting for a response", "cluster status"},
		"names": {func(w *fixture) { w.r.Brokers[1].Settings[interBrokerName] = "INTERNAL" }, "listeners",
			"broker 2 connects to other brokers through listener INTERNAL", "listeners"},
		"loopback": {func(w *fixture) { w.r.Brokers[1].Address = "kafka-2:9092" }, "listeners",
			"which other machines cannot reach", "advertised.listeners=PLAINTEXT://HOST:PORT"},
		"plug-in": {func(w *fixture) { w.lines["create.topic.policy.class.name"] = "com.example.Policy" }, "settings",
			"create.topic.policy.class.name can only be", "sed -n "},
		"unknown": {func(w *fixture) { w.r.Unknown = []string{"the quorum: CLUSTER_AUTHORIZATION_FAILED"} },
			"not known",
			"CLUSTER_AUTHORIZATION_FAILED", "client.properties"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			if list := failures(w.compare(t)); len(list) > 0 {
				t.Fatalf("findings for a healthy cluster: %+v", list)
			}
			c.introduceProblem(w)
			list := failures(w.compare(t))
			if len(list) != 1 || list[0].Check != c.check || !strings.Contains(list[0].Found, c.found) ||
				!strings.Contains(list[0].Do, c.fix) {
				t.Errorf("got %+v", list)
			}
		})
	}
}

// A node that is already stopped causes no finding. Partitions that are missing only its replica recover when it
// starts.
func TestStoppedAlready(t *testing.T) {
	w := newFixture(t)
	w.r.Brokers[0].Fenced, w.r.Voters[0].BehindMs = true, 60_000
	for i := range w.r.Partitions {
		w.r.Partitions[i].InSync, w.r.Partitions[i].Leader = []int32{2, 3}, 2
	}
	if list := failures(w.compare(t)); len(list) > 0 {
		t.Errorf("got %+v", list)
	}
	w.r.Partitions[7].InSync = []int32{2}
	if list := failures(w.compare(t)); len(list) != 1 || !strings.Contains(list[0].Found,
		"1 partition is offline or under-replicated (__consumer_offsets-7)") {
		t.Errorf("got %+v", list)
	}
}

// All rejected properties are reported in one run.
func TestAllRejectedKeysAreReported(t *testing.T) {
	w := newFixture(t)
	w.lines["authorizer.class.name"], w.lines["client.quota.callback.class"] = "com.example.A", "com.example.B"
	w.lines["num.partitions"], w.lines["metric.reporters"] = "many", "com.example.C"
	list := w.compare(t)
	if rejected := failures(list); len(rejected) != 3 {
		t.Errorf("got %+v", rejected)
	}
	if !slices.ContainsFunc(list, func(f doctor.Finding) bool { return f.Well && strings.Contains(f.Found, "metric.reporters") }) {
		t.Errorf("no finding mentions metric.reporters: %+v", list)
	}
}

// A finding names an unreachable controller. A finalized feature that the release supports causes no finding. For a
// broker-only node without configured controllers, the suggested fix lists the voters.
func TestControllerFindings(t *testing.T) {
	w := newFixture(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	gone := l.Addr().String()
	l.Close()
	w.lines[votersKey] = strings.Replace(w.lines[votersKey], w.r.Voters[2].Address, gone, 1)
	w.r.Voters[2].Address = gone
	if list := failures(w.compare(t)); len(list) != 1 || !strings.Contains(list[0].Found, "controller 3 at "+gone+
		" cannot be reached from here: connection refused") {
		t.Errorf("got %+v", list)
	}
	w = newFixture(t)
	w.r.Levels["share.version"], w.r.Levels["streams.version"] = 2, 1
	if list := failures(w.compare(t)); len(list) > 0 {
		t.Errorf("got %+v", list)
	}
	w = newFixture(t)
	delete(w.lines, votersKey)
	w.lines["node.id"], w.lines["process.roles"], w.lines["listeners"], w.meta = "4", "broker", "PLAINTEXT://127.0.0.1:9094", ""
	if list := failures(w.compare(t)); len(list) != 1 ||
		!strings.Contains(list[0].Do, votersKey+"=1@"+w.r.Voters[0].Address) {
		t.Errorf("got %+v", list)
	}
	w.lines["node.id"] = "3" // Node 3 is a voter.
	if list := failures(w.compare(t)); len(list) != 1 || !strings.Contains(list[0].Found,
		"process.roles does not include controller") {
		t.Errorf("got %+v", list)
	}
}

// A dynamic quorum causes no finding for a voter whose log directory is formatted, or for a broker whose configuration
// lists one of the voters.
func TestDynamicQuorum(t *testing.T) {
	w := newFixture(t)
	w.r.Levels[kraftVersion] = 1
	delete(w.lines, votersKey)
	if list := failures(w.compare(t)); len(list) > 0 {
		t.Errorf("findings for a voter: %+v", list)
	}
	w.lines["node.id"], w.lines["process.roles"], w.lines["listeners"], w.meta = "4", "broker", "PLAINTEXT://127.0.0.1:9094", ""
	w.lines[serversKey] = w.r.Voters[1].Address
	if list := failures(w.compare(t)); len(list) > 0 {
		t.Errorf("findings for a broker: %+v", list)
	}
}
