package largecluster

import (
	"slices"
	"sort"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// storedBatch is a batch of the metadata log and its position in its segment.
type storedBatch struct {
	base, next record.Offset
	epoch      record.Epoch
	segment    record.Offset
	pos        stream.Pos
	data       []byte
}

// metadataLog is a node's metadata log in memory. Every write is durable at once.
type metadataLog struct {
	exists  bool
	active  record.Offset // the base offset of the active segment
	batches []storedBatch
}

func (l *metadataLog) end() record.Offset {
	if len(l.batches) == 0 {
		return l.active
	}
	return l.batches[len(l.batches)-1].next
}

func (l *metadataLog) append(b *record.Batch, data []byte) {
	stored := storedBatch{base: b.BaseOffset, next: b.NextOffset(), epoch: b.LeaderEpoch, segment: l.active, data: data}
	if n := len(l.batches); n > 0 && l.batches[n-1].segment == l.active {
		stored.pos = l.batches[n-1].pos + stream.Pos(len(l.batches[n-1].data))
	}
	l.batches = append(l.batches, stored)
}

// search returns the index of the first batch that has offset or a later one.
func (l *metadataLog) search(offset record.Offset) int {
	return sort.Search(len(l.batches), func(i int) bool { return l.batches[i].next > offset })
}

func (l *metadataLog) truncate(op *contract.DiskOp) {
	if op.All {
		l.active, l.batches = op.Base, nil
	} else if i := l.search(op.To); i < len(l.batches) {
		l.active, l.batches = l.batches[i].segment, l.batches[:i]
	}
}

// deleteBelow removes the segments that are entirely below offset.
func (l *metadataLog) deleteBelow(offset record.Offset) {
	keep := l.active
	if i := l.search(offset); i < len(l.batches) {
		keep = l.batches[i].segment
	}
	l.batches = slices.DeleteFunc(l.batches, func(b storedBatch) bool { return b.segment < keep })
}

// read returns the batches from offset up to limit. Their total size is at most maxBytes, except that the first batch
// is always included.
func (l *metadataLog) read(offset, limit record.Offset, maxBytes int) []storedBatch {
	rest := l.batches[l.search(offset):]
	for i := range rest {
		if maxBytes -= len(rest[i].data); rest[i].base >= limit || i > 0 && maxBytes < 0 {
			return rest[:i]
		}
	}
	return rest
}

func (l *metadataLog) locate(ask *contract.LocatePartition) (extents []stream.Extent) {
	for _, b := range l.read(ask.From, ask.Limit, int(ask.MaxBytes)) {
		if n := len(extents); n == 0 || extents[n-1].Base != b.segment {
			extents = append(extents, stream.Extent{Stream: stream.Metadata, Base: b.segment, Pos: b.pos})
		}
		extents[len(extents)-1].Len += int32(len(b.data))
	}
	return extents
}

func (l *metadataLog) appendExtent(dst []byte, x stream.Extent) []byte {
	i := sort.Search(len(l.batches), func(i int) bool {
		b := &l.batches[i]
		return b.segment > x.Base || b.segment == x.Base && b.pos >= x.Pos
	})
	dst = slices.Grow(dst, int(x.Len))
	for end := len(dst) + int(x.Len); len(dst) < end; i++ {
		dst = append(dst, l.batches[i].data...)
	}
	return dst
}

// opened returns the result that recovery would report for this log.
func (l *metadataLog) opened() *contract.Opened {
	o := &contract.Opened{Exists: l.exists, Topic: stream.MetadataName, LogEnd: l.end(), Durable: l.end()}
	for _, b := range l.batches {
		if n := len(o.Epochs); n == 0 || o.Epochs[n-1].Epoch < b.epoch {
			o.Epochs = append(o.Epochs, stream.EpochStart{Epoch: b.epoch, Start: b.base})
		}
		if b.pos == 0 {
			o.Segments = append(o.Segments, stream.Segment{Base: b.segment})
		}
		o.Segments[len(o.Segments)-1].Size += stream.Pos(len(b.data))
	}
	if n := len(o.Segments); n == 0 || o.Segments[n-1].Base != l.active {
		o.Segments = append(o.Segments, stream.Segment{Base: l.active})
	}
	o.LogStart = o.Segments[0].Base
	return o
}
