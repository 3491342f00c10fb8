package modeltest

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// compareOpened compares the result of a recovery or a truncation with the history.
func (l *log) compareOpened(o *contract.Opened) error {
	err := cmp.Or(l.compareEpochs(o.Epochs), l.compareProducers(o.Producers), l.compareSegments(o.Segments))
	if err != nil {
		return fmt.Errorf("%v: %w", l, err)
	}
	return nil
}

func (l *log) compareEpochs(entries []stream.EpochStart) error {
	epochs := stream.NewEpochs(entries)
	for _, b := range l.within(l.start, l.end) {
		at := max(b.BaseOffset, l.start)
		if got := epochs.At(at); got != b.LeaderEpoch && !l.isLost(at, at+1) && !l.mayLackEpoch(b) {
			return fmt.Errorf("offset %d has epoch %d, but the epochs are %v", at, b.LeaderEpoch, entries)
		}
	}
	for i, e := range entries {
		if e.Start > l.end || i > 0 && (e.Start <= entries[i-1].Start || e.Epoch <= entries[i-1].Epoch) {
			return fmt.Errorf("the epochs %v do not increase within the log", entries)
		}
	}
	return nil
}

func (l *log) compareSegments(segments []stream.Segment) error {
	for i, s := range segments {
		end := l.end
		if i+1 < len(segments) {
			end = segments[i+1].Base
		}
		size, newest, exact := stream.Pos(0), record.NoTimestamp, !l.harm.touches(s.Base, end)
		for _, b := range l.within(s.Base, end) {
			size, newest, exact = size+stream.Pos(b.Size), max(newest, b.MaxTimestamp), exact && !b.cleaned
		}
		if exact && (s.Size != size || s.MaxTimestamp != newest) {
			return fmt.Errorf("segment %d has size %d and timestamp %d, want %d and %d", s.Base, s.Size,
				s.MaxTimestamp, size, newest)
		}
	}
	return nil
}

// compareProducers requires exactly the state that results from the history, apart from the batches that it may lack.
func (l *log) compareProducers(entries []producer.Entry) error {
	want := l.producers()
	for _, got := range entries {
		if !slices.ContainsFunc(want, func(e producer.Entry) bool { return e.ID == got.ID }) && l.mayForget == 0 {
			return fmt.Errorf("producer %d has never written", got.ID)
		}
	}
	for _, e := range want {
		got := producer.Entry{}
		if i := slices.IndexFunc(entries, func(got producer.Entry) bool { return got.ID == e.ID }); i >= 0 {
			got = entries[i]
		}
		if got != e && !l.explains(got, e) {
			return fmt.Errorf("producer %d is %s, want %s", e.ID, describe(got), describe(e))
		}
	}
	return nil
}

// explains reports whether batches that the state may lack explain the difference between two states of a producer.
func (l *log) explains(got, want producer.Entry) bool {
	complete := l.mayForget == 0 && !l.harm.blursProducers()
	for _, b := range l.batches {
		complete = complete && (b.ProducerID != want.ID || !b.cleaned)
	}
	if complete {
		return false
	}
	remembered := got.Batches[:got.Count]
	for _, a := range want.Batches[:want.Count] {
		if !l.mayLackInState(a.BaseOffset) && (got.Epoch != want.Epoch || !slices.ContainsFunc(remembered,
			func(r producer.Appended) bool {
				return r.LastOffset == a.LastOffset && r.LastSequence == a.LastSequence
			})) {
			return false
		}
	}
	for _, a := range remembered {
		if b := l.within(a.LastOffset, a.LastOffset+1); a.LastOffset >= l.origin && !l.isLost(a.BaseOffset, l.end) &&
			(len(b) == 0 || b[0].ProducerID != want.ID || b[0].LastSequence() != a.LastSequence) {
			return false
		}
	}
	if want.Open && l.mayLackInState(want.TxnFirst) || got.Open && got.TxnFirst < min(l.origin, l.mayForget) {
		return true
	}
	isSameTxn := got.Open == want.Open && got.TxnFirst == want.TxnFirst
	return isSameTxn || l.maySplitTransaction(got, want) || l.harm.touches(max(got.TxnFirst, want.TxnFirst), l.end)
}
