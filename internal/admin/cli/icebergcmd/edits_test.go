package icebergcmd

import (
	"testing"

	"odradek/internal/services/iceberg/manage"
)

func TestEditedRowsMustBeAccountedFor(t *testing.T) {
	partitions := []manage.Comparison{{Edited: 2}, {}, {Edited: 1}}
	for expected, passes := range []bool{false, false, false, true, true} {
		if err := checkEdits(partitions, uint64(expected)); (err == nil) != passes {
			t.Errorf("3 edited rows with --edited %d: got the error %v", expected, err)
		}
	}
}
