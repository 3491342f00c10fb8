package repair

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// batchAt returns a batch of two records in leader epoch 3.
func batchAt(t *testing.T, base record.Offset, change func(*record.Spec)) record.Batch {
	var b record.Builder
	spec := record.PlainSpec(0)
	if spec.BaseOffset, spec.LeaderEpoch = base, 3; change != nil {
		change(&spec)
	}
	b.Reset(spec)
	b.Append(1, nil, []byte("a"), nil)
	b.Append(1, nil, []byte("b"), nil)
	built, err := b.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	return built
}

func fetchResponse(code errcode.Code, hw int64, batches ...record.Batch) kmsg.Response {
	p := kmsg.FetchResponseTopicPartition{ErrorCode: int16(code), HighWatermark: hw}
	for _, b := range batches {
		p.RecordBatches = append(p.RecordBatches, b.Data...)
	}
	return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{p}}}}
}

func TestTakeValidatesRepairResponse(t *testing.T) {
	at := func(base record.Offset) record.Batch { return batchAt(t, base, nil) }
	of := func(id record.ProducerID, attributes record.Attributes) func(*record.Spec) {
		return func(s *record.Spec) {
			s.ProducerID, s.ProducerEpoch, s.BaseSequence, s.Attributes = id, 0, 0, attributes
		}
	}
	corrupt := at(10)
	corrupt.Data[len(corrupt.Data)-2] ^= 1
	var producers producer.State
	for i := range producer.Window { // producer 7 has since filled its sequence window; producer 8 has one later batch
		b := batchAt(t, record.Offset(20+2*i), of(7, 0))
		producers.Appended(&b, 1)
	}
	later := batchAt(t, 40, of(8, 0))
	producers.Appended(&later, 1)
	epochs := stream.NewEpochs([]stream.EpochStart{{Epoch: 3, Start: 0}})
	for name, x := range map[string]struct {
		resp         kmsg.Response
		cleaned      record.Offset
		lostBytes    int32
		incomplete   bool
		wantBatches  int    // the number of accepted batches
		wantRetryErr error  // the error that causes a retry
		wantErrText  string // part of the error if the range cannot be repaired
	}{
		"the range, and no more": {resp: fetchResponse(0, 99, at(10), at(12), at(14)), wantBatches: 2},
		"above compaction":       {resp: fetchResponse(0, 14, at(10)), cleaned: 10, wantBatches: 1},
		"its beginning":          {resp: fetchResponse(0, 14, at(10)), wantBatches: 1},
		"no answer":              {wantRetryErr: ErrNoAnswer},
		"damaged there, too":     {resp: fetchResponse(errcode.CorruptMessage, -1), wantRetryErr: ErrNoAnswer},
		"a bad CRC":              {resp: fetchResponse(0, 99, corrupt, at(12)), wantRetryErr: ErrNoAnswer},
		"not committed":          {resp: fetchResponse(0, 13, at(10), at(12)), wantRetryErr: ErrNotCommitted},
		"deleted there":          {resp: fetchResponse(errcode.OffsetOutOfRange, -1), wantErrText: "does not contain"},
		"no right": {resp: fetchResponse(errcode.TopicAuthorizationFailed, -1),
			wantErrText: "super.users"},
		"another beginning": {resp: fetchResponse(0, 99, at(9)), wantErrText: "within"},
		"compacted here":    {resp: fetchResponse(0, 99, at(10)), cleaned: 11, wantErrText: "compacted"},
		"unchanged by compaction": {resp: fetchResponse(0, 99, at(10), at(12)), cleaned: 20,
			lostBytes: 2 * corrupt.Size, wantBatches: 2},
		"its beginning is unchanged": {resp: fetchResponse(0, 99, at(10)), cleaned: 20, lostBytes: 2 * corrupt.Size,
			wantBatches: 1},
		"smaller here": {resp: fetchResponse(0, 99, at(10), at(12)), cleaned: 20, lostBytes: 2*corrupt.Size - 1,
			wantErrText: "another size"},
		"larger here": {resp: fetchResponse(0, 99, at(10), at(12)), cleaned: 20, lostBytes: 2*corrupt.Size + 1,
			wantErrText: "another size"},
		"a batch is removed here": {resp: fetchResponse(0, 99, at(10)), cleaned: 20, lostBytes: corrupt.Size,
			wantErrText: "another size"},
		"compacted there": {resp: fetchResponse(0, 99, at(12)), wantErrText: "compacted"},
		"emptied there":   {resp: fetchResponse(0, 99, record.Gap(10, 14, 3)), wantErrText: "compacted"},
		"another epoch": {resp: fetchResponse(0, 99, batchAt(t, 10, func(s *record.Spec) { s.LeaderEpoch = 4 })),
			wantErrText: "epoch 4"},
		"a transaction": {resp: fetchResponse(0, 99, batchAt(t, 10, of(7, record.AttrTransactional))), wantBatches: 1},
		"a transaction that a start has not seen": {
			resp:       fetchResponse(0, 99, batchAt(t, 10, of(7, record.AttrTransactional))),
			incomplete: true, wantErrText: "at startup"},
		"forgotten anyway": {resp: fetchResponse(0, 99, batchAt(t, 10, of(7, 0))), incomplete: true, wantBatches: 1},
		"not to be forgotten": {resp: fetchResponse(0, 99, batchAt(t, 10, of(8, 0))), incomplete: true,
			wantErrText: "at startup"},
		"of nobody known": {resp: fetchResponse(0, 99, batchAt(t, 10, of(9, 0))), incomplete: true,
			wantErrText: "at startup"},
	} {
		log := Log{Epochs: &epochs, Producers: &producers, Cleaned: x.cleaned, Incomplete: x.incomplete,
			LostBytes: int64(x.lostBytes)}
		got, err := log.Take(x.resp, contract.OffsetRange{From: 10, To: 14})
		switch {
		case x.wantRetryErr != nil && !errors.Is(err, x.wantRetryErr),
			x.wantErrText != "" && (err == nil || !strings.Contains(err.Error(), x.wantErrText)):
			t.Errorf("%s: %v", name, err)
		case x.wantBatches > 0 && (err != nil || len(got) != x.wantBatches*int(corrupt.Size) ||
			!bytes.HasPrefix(x.resp.(*kmsg.FetchResponse).Topics[0].Partitions[0].RecordBatches, got)):
			t.Errorf("%s: %d bytes are accepted, want %d batches: %v", name, len(got), x.wantBatches, err)
		}
	}
}

// Each closed segment is scrubbed once per period, evenly spread, and at least once despite frequent restarts and
// downtime.
func TestEverySegmentIsScrubbed(t *testing.T) {
	const period, hour = 14 * 24 * 3600_000, 3600_000
	segments := make([]stream.Segment, 1401)
	for i := range segments {
		segments[i].Base = record.Offset(i * 1000)
	}
	for _, restarts := range []bool{false, true} {
		var s Scrubber
		read, perDay := map[record.Offset]int{}, map[int64]int{}
		const begin = 1_800_000_000_000
		s.BeginScan(begin, period)
		for passed := int64(hour); passed <= period; passed += hour {
			if restarts && passed%(7*hour) == 0 {
				s = Scrubber{}
				continue
			}
			s.BeginScan(record.UnixMillis(begin+passed), period)
			s.Offer(stream.ID{Partition: 3}, segments, period)
			for due, ok := s.First(); ok; due, ok = s.First() {
				read[due.Base]++
				perDay[(passed-1)/(24*hour)]++
				s.Skip()
			}
		}
		for i, x := range segments {
			if n, sealed := read[x.Base], i < 1400; !restarts && (n > 1 || (n == 1) != sealed) || n > 2 {
				t.Fatalf("restarts: %t; segment %d is read %d times", restarts, i, n)
			}
		}
		if len(read) < 1390 { // the node is down during the last hour
			t.Errorf("restarts: %t; %d segments are read", restarts, len(read))
		}
		for day, n := range perDay {
			if !restarts && (n < 60 || n > 140) {
				t.Errorf("%d of 1400 segments are read on day %d", n, day)
			}
		}
	}
}

// A terabyte is scrubbed in four fifths of the period under load, and eight times as fast when idle.
func TestScrubPace(t *testing.T) {
	const period = 100_000_000
	var s Scrubber
	s.BeginScan(1, period)
	s.Offer(stream.ID{}, []stream.Segment{{Size: 1_000_000_000_000}, {Base: 1}}, period)
	piece := &contract.Scrubbed{Read: 1_000_000}
	if busy, idle := s.Done(piece, period, true), s.Done(piece, period, false); busy != 80 || idle != 10 {
		t.Errorf("after 1 MB the scrubber waits %d ms under load and %d ms when idle", busy, idle)
	}
}
