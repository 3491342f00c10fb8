package safety

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"testing"
)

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
	path := pathWith(leader.Data, ".log", values[corrupt])
	data, readErr := os.ReadFile(path)
	file, openErr := os.OpenFile(path, os.O_WRONLY, 0)
	_, writeErr := file.WriteAt([]byte("X"), int64(bytes.Index(data, []byte(values[corrupt]))))
	if err := errors.Join(readErr, openErr, writeErr, file.Close()); err != nil {
		t.Fatal(err)
	}
	c.expectValues("orders", values...)
	leader.awaitLog("msg=damaged")
	eventually(t, "the replica is repaired", func() bool {
		return pathWith(leader.Data, ".log", values[corrupt]) != ""
	})
	leader.awaitISR("orders", 1, 2)
}
