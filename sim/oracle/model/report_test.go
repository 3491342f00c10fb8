package model

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// batchAt returns a batch with one record.
func batchAt(offset int64) []byte {
	b := kmsg.RecordBatch{FirstOffset: offset, Length: record.HeaderSize - 12, Magic: 2, NumRecords: 1, ProducerID: -1}
	b.CRC = int32(record.Checksum(b.AppendTo(nil)[21:]))
	return b.AppendTo(nil)
}

func TestWhichDifferencesMisleadAClient(t *testing.T) {
	type partition = kmsg.FetchResponseTopicPartition
	of := func(p partition) *kmsg.FetchResponse {
		return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: []partition{p}}}}
	}
	good := partition{HighWatermark: 9, RecordBatches: batchAt(7)}
	failed := func(code errcode.Code) partition { return partition{ErrorCode: int16(code), HighWatermark: -1} }
	throttled, hinted, both := of(good), of(good), of(partition{HighWatermark: 8, RecordBatches: batchAt(7)})
	throttled.ThrottleMillis, both.ThrottleMillis, hinted.Brokers = 5, 5, []kmsg.FetchResponseBroker{{}}
	for _, c := range []struct {
		want, got kmsg.Response
		found     string
		misleads  bool
	}{
		{of(good), of(partition{HighWatermark: 9, RecordBatches: batchAt(8)}),
			`RecordBatches is "offsets [8..8 e=0 n=1`, true},
		{of(good), of(partition{HighWatermark: 9}), `RecordBatches is null, expected "offsets [7..7 `, false},
		{of(good), of(failed(errcode.OffsetOutOfRange)), "ErrorCode is 1,", true},
		{of(good), of(failed(errcode.NotLeaderOrFollower)), "ErrorCode is 6,", false},
		{of(failed(errcode.NotLeaderOrFollower)), of(good), "ErrorCode is 0,", true},
		{of(good), &kmsg.FetchResponse{}, "Topics[] is missing", true},
		{of(good), throttled, "ThrottleMillis is 5", false},
		{of(good), hinted, "Brokers[0] is", false},
		{of(good), both, "HighWatermark is 8", true},
	} {
		err := fmt.Errorf("Fetch: %w", Difference(c.want, c.got))
		if !strings.Contains(err.Error(), c.found) || Misleads(err) != c.misleads {
			t.Errorf("got %v (misleads: %t), want %s (%t)", err, Misleads(err), c.found, c.misleads)
		}
	}
}

func TestRequestsShowBatchesAsOffsets(t *testing.T) {
	var records []byte
	for offset := range int64(7) {
		records = append(records, batchAt(offset)...)
	}
	records[len(records)-5]++
	got := format(&kmsg.ProduceRequestTopicPartition{Records: slices.Concat(records, []byte{1, 2})})
	for _, want := range []string{`"Records":"offsets [0..0 `, "] (3 more) [4..4 ",
		"with a wrong CRC and 2 bytes that are no batch"} {
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %s", got, want)
		}
	}
	if got := format([]byte{0, 0xff}); got != `"00ff"` {
		t.Errorf("other bytes: %s", got)
	}
}

func TestBrokenPromiseReplacesAnInternalFinding(t *testing.T) {
	var s GroupState
	s.require(false, "g", "internal")
	s.promise(true, "g", "kept")
	if Misleads(s.err) {
		t.Errorf("an internal finding misleads: %v", s.err)
	}
	s.promise(false, "g", "broken")
	if !Misleads(s.err) || s.err.Error() != `group "g": broken` {
		t.Errorf("got %v", s.err)
	}
}
