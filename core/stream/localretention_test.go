package stream

import (
	"testing"

	"odradek/core/record"
)

func TestLocalRetentionIgnoresFutureTimestamps(t *testing.T) {
	const written, limit = 1000, 100
	for _, c := range []struct {
		timestamp, now record.UnixMillis
		local, total   bool // whether each retention deletes the segment
	}{
		{timestamp: 9000, now: 1100},
		{timestamp: 9000, now: 1101, local: true},
		{timestamp: 9000, now: 9001, local: true},
		{timestamp: 9000, now: 9101, local: true, total: true},
		{timestamp: 500, now: 1000, local: true, total: true},
	} {
		l := NewLog(ID{}, 0, 0, 0, 0, nil, nil)
		l.Append(&record.Batch{Count: 1, Size: 100, MaxTimestamp: c.timestamp}, 0, RollLimits{Bytes: 300}, written)
		if active := l.Expired(Retention{Ms: limit, Bytes: -1, Local: true}, c.now, 1) == 1; active != c.total {
			t.Errorf("%+v: local retention closes the active segment: %t", c, active)
		}
		l.Rest(written, IndexLimits{})
		local := l.Expired(Retention{Ms: limit, Bytes: -1, Local: true}, c.now, 1) == 1
		total := l.Expired(Retention{Ms: limit, Bytes: -1}, c.now, 1) == 1
		if local != c.local || total != c.total {
			t.Errorf("%+v: local retention deletes: %t, total retention deletes: %t", c, local, total)
		}
	}
}
