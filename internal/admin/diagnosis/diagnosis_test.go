package diagnosis

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/core/evidence"
)

func clusterWith(problems ...Problem) *Cluster {
	return &Cluster{ID: "c", Addresses: map[int32]string{1: "a:9092", 2: "b:9092"}, Problems: problems,
		Partitions: []Partition{{Name: "t-0", Topic: "t", Leader: 1, Replicas: []int32{1}, ISR: []int32{1}}}}
}

func offlineOn(replicas ...int32) *Cluster {
	c := clusterWith()
	c.Partitions = []Partition{{Name: "-t-0", Leader: -1, Replicas: replicas}}
	return c
}

func offlineWith(p Problem) *Cluster {
	c := offlineOn(1, 3)
	c.Problems = []Problem{p}
	return c
}

func voter(change func(*Node)) *Node {
	n := &Node{ID: 1, ClusterID: "c", Controller: true, Voters: []int32{1, 2, 3},
		Dirs: []Dir{{Path: "/d", Formatted: true}}}
	change(n)
	return n
}

func withStore(s Store, p Problem) Facts {
	c := clusterWith(p)
	c.Store = s
	return Facts{Cluster: c}
}

var noController = &Cluster{ID: "c", NoController: true, Partitions: offlineOn(1).Partitions}

// cases lists the kind and the options of each finding. An option that loses data ends with "!".
var cases = []struct {
	facts Facts
	want  string
}{
	{Facts{Cluster: clusterWith()}, ""},
	{Facts{Cluster: offlineOn(3)}, "partitions-offline start"},
	{Facts{Cluster: offlineOn(3, 1)}, "partitions-offline start mount elect!"},
	{Facts{Cluster: noController}, "no-controller start examine"},
	{Facts{Cluster: clusterWith(Problem{Kind: "new"}, Problem{Kind: "dir"})},
		"unforeseen preserve disk-full enlarge move"},
	{Facts{Cluster: clusterWith(Problem{Kind: "dir"})}, "disk-full enlarge move shorten! delete!"},
	{Facts{Cluster: clusterWith(Problem{Kind: "disk-wait", Notice: true})}, "degraded inspect"},
	{Facts{Cluster: clusterWith(Problem{Kind: FailedDisk})}, "disk-failed repair replace!"},
	{Facts{Cluster: offlineWith(Problem{Kind: "lost", Node: 1, Partition: "-t-0", Files: []string{"f"}})},
		"records-lost start restore! accept! delete! partitions-offline start mount elect!"},
	{Facts{Unreachable: "refused", Node: voter(func(n *Node) { n.Running = true })},
		"quorum-lost connect start rebuild! unreachable connect examine"},
	{Facts{Cluster: clusterWith(Problem{Kind: "lost", Node: 1, Partition: "t-0", Directory: "/d/t-0"})},
		"records-lost restore! recreate!"},
	{Facts{Cluster: clusterWith(Problem{Kind: "lost", Node: 2, Partition: "t-0", Files: []string{"f"}})},
		"records-lost wait"},
	{Facts{Cluster: clusterWith(Problem{Kind: "lost", Node: 2, Partition: "t-0", Files: []string{"f"}},
		Problem{Kind: "lost", Node: 1, Partition: "t-0", Files: []string{"f"}})},
		"records-lost restore! accept! delete! records-lost restore! accept! delete!"},
	{Facts{Cluster: clusterWith(Problem{Kind: "clock"})}, "degraded wait"},
	{Facts{Cluster: clusterWith(Problem{Kind: "keeps", Node: 2, Partition: "t-0"})},
		"replicas-diverged follower! leader!"},
	{Facts{Cluster: clusterWith(Problem{Kind: "deletions-paused", Notice: true})}, "deletions-paused resume!"},
	{Facts{Cluster: clusterWith(Problem{Kind: "deletions-paused", Notice: true}, Problem{Kind: "store-conflict"})},
		"store-conflict restored clone"},
	{Facts{Cluster: clusterWith(Problem{Kind: "mirror"})}, "mirror-failing repair failover!"},
	{Facts{Cluster: clusterWith(Problem{Kind: "iceberg-failing"})}, "iceberg-failing repair"},
	{Facts{Cluster: clusterWith(Problem{Kind: "iceberg-bad-records"})}, "iceberg-bad-records repair"},
	{Facts{Cluster: clusterWith(Problem{Kind: "iceberg-stopped"})}, "iceberg-stopped clone! resume!"},
	{withStore(Store{}, Problem{Kind: "store"}), "store-failing repair"},
	{withStore(Store{Blocked: NoOwner}, Problem{Kind: "store"}), "store-ownerless mount moved empty!"},
	{withStore(Store{Blocked: MissingKey}, Problem{Kind: "store"}), "key-missing add-key new-key!"},
	{withStore(Store{HeldPoint: "1", HeldTopic: "t"}, Problem{Kind: "store", Text: "restore point 1"}),
		"point-held verify restore release!"},
	{withStore(Store{Damage: []Damage{{}}}, Problem{Kind: "store-damage"}), "objects-lost verify"},
	{withStore(Store{Damage: []Damage{{End: 2}}}, Problem{Kind: "store-damage"}), "objects-lost verify accept!"},
	{Facts{Cluster: clusterWith(), Backup: &Backup{Topic: "u", Damaged: true}}, "topic-deleted restore!"},
	{Facts{Cluster: noController, Node: voter(func(n *Node) { n.Running = true })}, "quorum-lost start rebuild!"},
	{Facts{Cluster: noController, Node: voter(func(n *Node) { n.Running, n.Voters = true, []int32{1, 2, 3, 4, 5} })},
		"unforeseen preserve quorum-lost start"},
	{Facts{Cluster: offlineOn(1), Node: voter(func(n *Node) { n.ClusterID = "other" })},
		"unforeseen preserve partitions-offline mount"},
	{Facts{Node: voter(func(n *Node) { n.Conflict = evidence.Forked })}, "metadata-outdated mount copy! older!"},
	{Facts{Node: voter(func(n *Node) { n.Metadata, n.Voters = MetadataCorrupt, []int32{1} })},
		"metadata-outdated mount file-backup!"},
	{Facts{Node: voter(func(n *Node) { n.Metadata = MetadataOlder })}, "node-stopped start"},
	{Facts{Node: voter(func(n *Node) { n.Dirs[0].Journal = JournalRemoved })}, "journal-removed restore accept!"},
}

func TestFindings(t *testing.T) {
	text, err := os.ReadFile("../../../" + page)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		var words []string
		for _, f := range Diagnose(&c.facts).Findings {
			words = append(words, f.Kind)
			for _, o := range f.Options {
				words = append(words, o.Name+"!"[:min(len(o.Loses), 1)])
			}
			heading := strings.ReplaceAll(strings.TrimPrefix(f.Manual, page+"#"), "-", " ")
			if !strings.Contains(strings.ToLower(string(text)), "# "+heading+"\n") {
				t.Errorf("%s is no heading", f.Manual)
			}
		}
		if got := strings.Join(words, " "); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func commandsOf(f *Facts) (commands []string) {
	for _, finding := range Diagnose(f).Findings {
		for _, o := range finding.Options {
			for _, s := range o.Steps {
				commands = append(commands, s.Command)
			}
		}
	}
	return commands
}

func TestUnforeseenStateRecommendsNothingDestructive(t *testing.T) {
	destructive := regexp.MustCompile(`^(rm|mv|touch) |accept-|discard|( |--)delete|release|--yes|--allow-empty`)
	for _, c := range cases {
		c.facts.Unreadable = []string{"an error"}
		for _, command := range commandsOf(&c.facts) {
			if destructive.MatchString(command) {
				t.Errorf("%s: %s", c.want, command)
			}
		}
	}
}

func TestCommandsRepeatTheConnection(t *testing.T) {
	got := commandsOf(&Facts{Cluster: offlineOn(1), Bootstrap: "[::1]:9092", Connection: "--profile p"})
	if !slices.Contains(got, "odradek cluster elect --accept-data-loss --bootstrap '[::1]:9092' --profile p -- -t-0") {
		t.Errorf("the commands are %q", got)
	}
}

func TestRunningNodeAloneProvesNoRecovery(t *testing.T) {
	if Diagnose(&Facts{Node: voter(func(n *Node) { n.Running = true })}).Problems() == 0 {
		t.Error("the diagnosis succeeds without having examined the cluster")
	}
}

func TestLargeElectionFitsInShellCommands(t *testing.T) {
	c, name := clusterWith(), strings.Repeat("t", 249)+"-1000"
	c.Partitions = slices.Repeat([]Partition{{Name: name, Leader: -1, Replicas: []int32{1}}}, 3000)
	named := 0
	for _, command := range commandsOf(&Facts{Cluster: c}) {
		if named += strings.Count(command, name); len(command) >= 128<<10 {
			t.Errorf("a command has %d bytes", len(command))
		}
	}
	if named != len(c.Partitions) {
		t.Errorf("the commands name %d partitions", named)
	}
}
