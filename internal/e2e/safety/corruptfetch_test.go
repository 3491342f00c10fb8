package safety

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
)

// corruptValue changes the first byte of a value in the segment that contains it.
func (n *node) corruptValue(value string) {
	n.t.Helper()
	path := pathWith(n.Data, ".log", value)
	data, readErr := os.ReadFile(path)
	file, openErr := os.OpenFile(path, os.O_WRONLY, 0)
	_, writeErr := file.WriteAt([]byte("X"), int64(bytes.Index(data, []byte(value))))
	if err := errors.Join(readErr, openErr, writeErr, file.Close()); err != nil {
		n.t.Fatal(err)
	}
}

// TestFetchRepairsACorruptLeader changes a value in the active segment of a running leader, which scrubbing does not
// read.
func TestFetchRepairsACorruptLeader(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2}})
	c.createTopic("orders", 1, 2)
	leader := c.nodes[1]
	var values []string
	for i := range 100 { // more than the recent batches that a broker sends unread
		values = append(values, fmt.Sprintf("order %03d", i))
	}
	c.produce("orders", values...)
	leader.awaitISR("orders", 1, 2)
	const corrupt = 90 // the fetch that follows the intact batches is not verified
	eventually(t, "the segment has all records", func() bool { return pathWith(leader.Data, ".log", values[99]) != "" })
	leader.corruptValue(values[corrupt])
	c.expectValues("orders", values...)
	leader.awaitLog("msg=damaged")
	eventually(t, "the replica is repaired", func() bool {
		return pathWith(leader.Data, ".log", values[corrupt]) != ""
	})
	leader.awaitISR("orders", 1, 2)
}

// TestElectionPrefersACorruptReplicaToALaggingOne loses the leader before a corrupt follower is repaired.
func TestElectionPrefersACorruptReplicaToALaggingOne(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{100}, brokers: []int{1, 2, 3}})
	c.createTopic("orders", 1, 3, 2)
	corrupt := c.nodes[2]
	c.produce("orders", "corrupt order")
	c.stop(3)
	c.produce("orders", "second order", "third order")
	c.nodes[1].awaitISR("orders", 1, 2)
	c.stop(2)
	c.stop(1)
	c.nodes[100].awaitLog("from=1 to=-1")
	corrupt.corruptValue("corrupt order")
	c.start(2, 3)
	eventually(t, "both replicas can be elected", func() bool {
		_, out := corrupt.cli("cluster", "diagnose")
		return strings.Contains(out, "not known to have all records: node 2 and node 3")
	})
	corrupt.mustCLI("cluster", "elect", "--accept-data-loss", "orders-0")
	eventually(t, "the corrupt offset is deleted", func() bool {
		code, _ := corrupt.cli("topic", "delete-records", "orders:0", "--before", "1", "--yes")
		return code == 0
	})
	c.brokers = []int{2, 3}
	corrupt.awaitISR("orders", 2, 3)
	c.expectValues("orders", "second order", "third order")
}
