package safety

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/testkit/need"
)

// TestSurvivorWithOlderMetadataPausesDeletions recovers a quorum from a voter that has missed the latest change. That
// voter leads without any flag, and no other node needs to have the newer metadata.
func TestSurvivorWithOlderMetadataPausesDeletions(t *testing.T) {
	need.Long(t)
	t.Parallel()
	for name, brokers := range map[string][]int{"a broker has the change": {4}, "the change is lost": {2, 3}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			recoverFromLaggingVoter(t, brokers)
		})
	}
}

func recoverFromLaggingVoter(t *testing.T, brokers []int) {
	c := startCluster(t, layout{controllers: threeNodes, brokers: brokers})
	survivor, broker := c.nodes[1], c.nodes[brokers[0]]
	c.createTopic("extended", int32(brokers[0]))
	survivor.awaitLog("topic=extended")
	if err := survivor.Hold(); err != nil {
		t.Fatal(err)
	}
	for _, retention := range []string{"retention.ms=100000000000", "retention.ms=-1"} { // one may be in its socket
		eventually(t, "the other voters commit a change", func() bool {
			code, _ := broker.cli("topic", "alter", "extended", "-c", retention)
			return code == 0
		})
		broker.awaitLog(retention)
	}
	c.kill(2, 3)
	c.nodes[2].wipe()
	if err := survivor.Release(); err != nil {
		t.Fatal(err)
	}
	c.nodes[2].startOnceWith("--accept-data-loss")
	survivor.awaitLog(`set="log.deletion.paused=true"`)
}

// TestVoterKeepsTruncatedMetadata makes a quorum leader append a record that the other voters never receive.
func TestVoterKeepsTruncatedMetadata(t *testing.T) {
	need.Long(t)
	t.Parallel()
	c := startCluster(t, layout{controllers: threeNodes, brokers: threeNodes,
		settings: []string{"controller.quorum.fetch.timeout.ms=8000"}})
	resp, err := c.nodes[1].request(&kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{
		{Topic: "__cluster_metadata", Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}})
	if err != nil {
		t.Fatal(err)
	}
	leader := c.nodes[int(resp.(*kmsg.DescribeQuorumResponse).Topics[0].Partitions[0].LeaderID)]
	others := slices.DeleteFunc(slices.Clone(threeNodes), func(id int) bool { return id == leader.ID })
	c.kill(others...)
	leader.cli("topic", "create", "uncommitted", "-r", "1", "--timeout", "2s")
	eventually(t, "the leader has appended the record", func() bool {
		for _, data := range filesBelow(".log", leader.Data) {
			if bytes.Contains(data, []byte("uncommitted")) {
				return true
			}
		}
		return false
	})
	leader.kill()
	c.start(others...)
	c.awaitReady(others...)
	leader.start()
	leader.awaitReady()
	copies, _ := filepath.Glob(filepath.Join(leader.Data, "__cluster_metadata-0", "*.truncated"))
	if len(copies) != 1 {
		t.Fatalf("the copies of the truncated metadata are %q", copies)
	}
	out, err := exec.Command(binary, "dump", "--records", copies[0]).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "uncommitted") {
		t.Errorf("dump does not print the truncated record: %v\n%s", err, out)
	}
}
