package testcluster

import (
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

func TestArgs(t *testing.T) {
	two := []Place{{1, "a:1", "a:2", "a:3"}, {2, "b:1", "b:2", "b:3"}}
	const member = "--cluster-id " + ClusterID + " --set admin.listener=b:3 --set node.id=2 "
	for _, c := range []struct {
		name   string
		config Config
		want   string // of the last node
	}{
		{"own settings come last", Config{Places: two[:1], Dir: "dir", Settings: []string{"admin.listener="}},
			"serve --data dir --set admin.listener=a:3 --set listeners=PLAINTEXT://a:1 --set admin.listener="},
		{"voter", Config{Places: two, Dir: "dir"},
			"serve --data dir/n2 " + member + "--set controller.quorum.voters=1@a:2,2@b:2 " +
				"--set controller.listener.names=CONTROLLER --set listeners=PLAINTEXT://b:1,CONTROLLER://b:2"},
		{"broker with two disks", Config{Places: two, Dir: "dir", Voters: []int{1}, Directories: 2},
			"serve " + member + "--set controller.quorum.voters=1@a:2 --set controller.listener.names=CONTROLLER " +
				"--set process.roles=broker --set log.dirs=dir/n2/disk1,dir/n2/disk2 --set listeners=PLAINTEXT://b:1"},
	} {
		nodes, err := Processes("odradek", c.config)
		if err != nil {
			t.Fatal(err)
		}
		if got := filepath.ToSlash(strings.Join(nodes[len(nodes)-1].Args(), " ")); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestInvalidConfig(t *testing.T) {
	for want, c := range map[string]Config{
		"voter 3 is not one of the 2 nodes": {Nodes: 2, Voters: []int{3}},
		"2 nodes, but 1 places":             {Nodes: 2, Places: []Place{{ID: 1}}},
		"has 2 nodes, expected 1":           {Nodes: 2},
	} {
		if _, err := Process("odradek", c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// The nodes use the configured directories, and stop listening at Stop or when their test ends.
func TestInProcess(t *testing.T) {
	listens := func(address string) bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	}
	dir := t.TempDir()
	var first string
	t.Run("cluster", func(t *testing.T) {
		c := InProcess(t, Config{Nodes: 2, Voters: []int{1}, Dir: dir, Directories: 2})
		if voter := c.Node(1); voter.Address() != voter.spec.Clients {
			t.Errorf("the address of the voter is %s, want %s", voter.Address(), voter.spec.Clients)
		}
		second := c.Node(2).Address()
		if first = c.Node(1).Address(); !listens(first) || !listens(second) {
			t.Fatal("a node does not listen")
		}
		if err := c.Node(2).Stop(); err != nil || listens(second) {
			t.Errorf("node 2 has not stopped: %v", err)
		}
	})
	if listens(first) {
		t.Error("node 1 still listens after its test")
	}
	meta, err := os.ReadFile(filepath.Join(dir, "n2", "disk2", "meta.properties"))
	if !strings.Contains(string(meta), "node.id=2") || !strings.Contains(string(meta), ClusterID) {
		t.Errorf("meta.properties of node 2: %q, %v", meta, err)
	}
}

func TestPaths(t *testing.T) {
	for _, c := range []struct {
		config Config
		want   []Path
	}{
		{Config{}, []Path{Parallel}},
		{Config{Nodes: 3}, []Path{Parallel, Parallel, Inline}},
		{Config{Nodes: 2, Path: Inline}, []Path{Inline, Inline}},
		{Config{Nodes: 2, Path: ByCores}, []Path{ByCores, ByCores}},
	} {
		specs, err := c.config.specs()
		if err != nil || !slices.EqualFunc(specs, c.want, func(s Spec, p Path) bool { return s.Path == p }) {
			t.Errorf("%+v: nodes %+v, error %v; want the paths %v", c.config, specs, err, c.want)
		}
	}
}

// A node chooses the parallel path if its GOMAXPROCS is at least 4.
func TestPathOfAProcess(t *testing.T) {
	shell := need.Tool(t, "sh")
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	for _, c := range []struct {
		path            Path
		inherited, want string
	}{{Parallel, "", "4"}, {Inline, "", "2"}, {ByCores, "", ""}, {Inline, "16", "16"}} {
		t.Setenv("GOMAXPROCS", c.inherited)
		n := &Node{Spec: Spec{Path: c.path}, Prefix: []string{shell, "-c", `printf %s "$GOMAXPROCS"`}}
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
		need.Eventually(t, "the process exits", func() bool { return !n.Running() })
		if got := n.Said(); got != c.want {
			t.Errorf("%+v: the process has GOMAXPROCS=%s", c, got)
		}
	}
}
