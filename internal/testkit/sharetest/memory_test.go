package sharetest

import (
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/share"
)

// shareHeap returns the live bytes that the code of share partitions has allocated.
func shareHeap() (bytes int64) {
	runtime.GC()
	runtime.GC() // the profile lags by one collection
	n, _ := runtime.MemProfile(nil, false)
	records := make([]runtime.MemProfileRecord, 2*n+1000)
	n, _ = runtime.MemProfile(records, false)
	prefix := strings.TrimSuffix(reflect.TypeFor[share.Partition]().PkgPath(), "e") // also sharing and sharestate
	for _, r := range records[:n] {
		for frames, more := runtime.CallersFrames(r.Stack()), true; more; {
			var f runtime.Frame
			f, more = frames.Next()
			if strings.HasPrefix(f.Function, prefix) || strings.Contains(f.Function, "/sharejobs.") {
				bytes += r.InUseBytes()
				break
			}
		}
	}
	return bytes
}

// The worst case for memory: one record is never finished, and the records behind it alternate
// between two final states, so that Kafka's merge rule cannot join them.
func TestMemoryIsBoundedByWindow(t *testing.T) {
	const backlog, limit = 200_000, 1 << 20
	r := newFixture(t, 1, "log.flush.interval.messages=1000000", "group.share.max.record.lock.duration.ms=3600000")
	r.configure("odradek.share.window=unfinished", "share.record.lock.duration.ms=3600000")
	for range backlog / 4000 {
		r.produceBatches(1000, 4, 0)
	}
	defer func(rate int) { runtime.MemProfileRate = rate }(runtime.MemProfileRate)
	runtime.MemProfileRate = 1
	before := shareHeap()
	r.equal(r.member("slow").fetch(1), "0-0#1")
	a := r.member("a")
	var first, last, measured int64
	for last < backlog-1 {
		ranges := strings.Fields(a.fetch(2000))
		next := last + 1
		_, err := fmt.Sscanf(ranges[len(ranges)-1], "%d-%d#1", &first, &last)
		r.must(err)
		types := make([]int8, last-next+1)
		for i := range types {
			types[i] = int8([]share.AckType{share.AckAccept, share.AckReject}[i%2])
		}
		req := a.request(0)
		req.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: r.topicID,
			Partitions: []kmsg.ShareFetchRequestTopicPartition{{
				AcknowledgementBatches: []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
					{FirstOffset: next, LastOffset: last, AcknowledgeTypes: types}}}}}}
		a.send(req)
		if r.equal(a.formatFetch(), ""); last < 3*measured && last < backlog-1 {
			continue
		}
		bytes := shareHeap() - before
		t.Logf("%6d of %d records finished: %d KiB", last, backlog, bytes>>10)
		if measured = last; bytes <= 0 || bytes > limit {
			t.Fatalf("the leader and the coordinator use %d bytes for one share partition, want 1 to %d", bytes, limit)
		}
	}
	d := r.detail()
	r.equal([]any{d.StartOffset, d.Lag, d.OldestHolder}, "[0 1 slow]")
}
