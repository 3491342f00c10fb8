package safety

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// newNodeWithDirs prepares a combined node whose directories are below its data directory.
func newNodeWithDirs(t *testing.T, metadata string, dirs ...string) (*cluster, *node) {
	c := newCluster(t, layout{controllers: []int{1}, brokers: []int{1}})
	c.nodes[1].setDirs(metadata, dirs...)
	return c, c.nodes[1]
}

func (n *node) setDirs(metadata string, dirs ...string) {
	n.set("metadata.log.dir="+n.Data+"/"+metadata, "log.dirs="+n.Data+"/"+strings.Join(dirs, ","+n.Data+"/"))
}

// dirsContaining returns the node's directories that contain an entry matching pattern.
func (n *node) dirsContaining(pattern string) (dirs []string) {
	found, _ := filepath.Glob(filepath.Join(n.Data, "*", pattern))
	for _, path := range found {
		dirs = append(dirs, filepath.Base(filepath.Dir(path)))
	}
	return slices.Compact(dirs)
}

// doctor returns the output of odradek doctor for the node's settings.
func (n *node) doctor() string {
	args := n.Args()
	args = args[:len(args)-len(n.Flags)]
	out, _ := exec.Command(binary, append([]string{"doctor"}, args[1:]...)...).CombinedOutput()
	return string(out)
}

// registeredDirs returns the directories whose ids are in the broker's registration.
func (n *node) registeredDirs(metadata string) (dirs []string) {
	dump, err := exec.Command(binary, "dump", "--records", filepath.Join(n.Data, metadata)).Output()
	if err != nil {
		n.t.Fatal(err)
	}
	registration := regexp.MustCompile(`(?i).*register_?broker.*`).Find(dump)
	for _, dir := range n.dirsContaining("meta.properties") {
		text, _ := os.ReadFile(filepath.Join(n.Data, dir, "meta.properties"))
		_, id, _ := strings.Cut(string(text), "directory.id=")
		if strings.Contains(string(registration), strings.TrimSpace(id)) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

func TestMetadataLogDir(t *testing.T) {
	t.Parallel()
	for _, metadata := range []string{"a", "b", "m"} {
		t.Run(metadata, func(t *testing.T) {
			t.Parallel()
			c, n := newNodeWithDirs(t, metadata, "a", "b")
			n.startAndAwaitReady()
			n.mustCLI("topic", "create", "orders", "-p", "6")
			c.produce("orders", "x")
			n.kill()
			n.startAndAwaitReady()
			c.expectValues("orders", "x")
			resp, err := n.request(kmsg.NewPtrDescribeLogDirsRequest())
			if err != nil {
				t.Fatal(err)
			}
			var described []string
			for _, d := range resp.(*kmsg.DescribeLogDirsResponse).Dirs {
				described = append(described, filepath.Base(d.Dir))
			}
			slices.Sort(described)
			move := kmsg.NewPtrAlterReplicaLogDirsRequest()
			move.Dirs = []kmsg.AlterReplicaLogDirsRequestDir{{Dir: n.Data + "/m",
				Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: "orders", Partitions: []int32{0}}}}}
			const logDirNotFound = 57
			if resp, err = n.request(move); err != nil ||
				resp.(*kmsg.AlterReplicaLogDirsResponse).Topics[0].Partitions[0].ErrorCode != logDirNotFound {
				t.Errorf("a move to m: %+v, %v", resp, err)
			}
			n.stop()
			for what, dirs := range map[string][]string{"with partitions": n.dirsContaining("orders-*"),
				"described": described, "registered": n.registeredDirs(metadata)} {
				if !slices.Equal(dirs, []string{"a", "b"}) {
					t.Errorf("directories %s: %v", what, dirs)
				}
			}
			if dirs := n.dirsContaining("__cluster_metadata-0"); !slices.Equal(dirs, []string{metadata}) {
				t.Errorf("the metadata log is in %v", dirs)
			}
			if out := n.doctor(); !strings.Contains(out, n.Data+"/"+metadata+" has") {
				t.Errorf("doctor does not check the metadata directory:\n%s", out)
			}
		})
	}
}

// TestMetadataLogDirChanged checks that a node does not silently ignore existing logs after metadata.log.dir or
// log.dirs changes. The node must fail to start and log the cause, and must start again after the files are moved.
func TestMetadataLogDirChanged(t *testing.T) {
	t.Parallel()
	c, n := newNodeWithDirs(t, "a", "a")
	n.startAndAwaitReady()
	c.createTopic("orders", 1)
	c.produce("orders", "x")
	for _, step := range []struct{ metadata, dir, wantError, fix string }{
		{"a", "b", "the directory contains partitions (orders-0)", "mkdir -p b; mv a/orders-0 b/"},
		{"m", "b", "the metadata log is empty", "rm -r m/*; mv a/* m/"},
		{"n", "m", "the directory contains the metadata log", ""},
	} {
		n.stop()
		n.setDirs(step.metadata, step.dir)
		out := n.doctor()
		if strings.HasPrefix(step.wantError, "the directory contains") && !strings.Contains(out, step.wantError) {
			t.Errorf("doctor does not report %q:\n%s", step.wantError, out)
		}
		n.start()
		n.awaitLog(step.wantError)
		if n.awaitExit(""); step.fix != "" {
			n.runInDataDir(step.fix)
			n.startAndAwaitReady()
			c.expectValues("orders", "x")
		}
	}
}

// TestDirectoryAddedInFront checks that a node without metadata.log.dir still finds its metadata log after a new
// directory is prepended to log.dirs.
func TestDirectoryAddedInFront(t *testing.T) {
	t.Parallel()
	c, n := newNodeWithDirs(t, "a", "a")
	n.startAndAwaitReady()
	c.createTopic("orders", 1)
	c.produce("orders", "x")
	n.stop()
	n.setDirs("b", "b", "a")
	n.set("metadata.log.dir=")
	n.startAndAwaitReady()
	n.awaitLog("the metadata log is not in the first of log.dirs")
	n.stop()
	n.runInDataDir("cd a/__cluster_metadata-0; rm quorum-state; mv ./* ../../b/__cluster_metadata-0; rmdir $PWD")
	n.startAndAwaitReady()
	c.expectValues("orders", "x")
	if strings.Contains(n.log(), "not in the first") {
		t.Error("the node still warns")
	}
}

// TestOnlyMetadataLogDirLeft checks that a broker halts, as Kafka does, when all directories in log.dirs have failed
// and only the metadata directory works. It must also fail to start in that state.
func TestOnlyMetadataLogDirLeft(t *testing.T) {
	t.Parallel()
	c, n := newNodeWithDirs(t, "m", "a")
	n.startAndAwaitReady()
	c.createTopic("orders", 1)
	c.produce("orders", "x")
	n.runInDataDir("mv a gone; touch a")
	n.awaitLog("all directories in log.dirs have failed")
	n.awaitExit("")
	n.start()
	n.awaitLog("no directory in log.dirs is usable")
	n.awaitExit("")
	n.runInDataDir("rm a; mv gone a")
	n.startAndAwaitReady()
	c.expectValues("orders", "x")
}
