package icebergcmd_test

import (
	"testing"
	"time"

	"odradek/node/runtime"
)

// Iceberg's Java library rejects a snapshot whose time is more than a minute off.
func TestWriterWithAWrongClockUsesTheClustersTime(t *testing.T) {
	const right = 24 * time.Hour // a test can only advance a clock
	l := startAdjusted(t, 3, func(id int, o *runtime.Options) {
		if id != 2 {
			o.Surroundings.Ahead = right
		}
	})
	l.await("cluster health", 10, "behind the other nodes")
	l.run("topic create t --replica-assignment 2" + raw)
	l.run("produce t", "a")
	through := time.UnixMilli(*l.expectRows(1).CompleteThrough)
	if (time.Until(through) - right).Abs() > time.Hour {
		t.Errorf("the table is complete through %v", through)
	}
	l.run("topic delete t")
}
