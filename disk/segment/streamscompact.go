package segment

import (
	"bytes"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
)

// listGrowth is the number of bytes by which StreamsFile grows between two compactions.
const listGrowth = 1 << 20

// compactList keeps StreamsFile from growing with each created and deleted partition. The lines since the previous
// compaction stay unchanged, because recovery needs the recent removals. The caller holds list.writing.
func (d *dirFiles) compactList() error {
	l := d.list
	if l.size-l.compacted < listGrowth {
		return nil
	}
	older := l.compacted
	l.compacted = l.size
	text, err := readSmall(d.fs, formats.StreamsFile, false)
	if err != nil || older == 0 {
		return err
	}
	if _, _, size, err := formats.ParseStreamMap(text); err != nil || size != l.size {
		return nil // The next start reports the corruption.
	}
	streams, _, _, err := formats.ParseStreamMap(text[:older])
	if err != nil {
		return err
	}
	next := bytes.Clone(text[:bytes.IndexByte(text, '\n')+1]) // The header may guard the journal.
	for _, id := range formats.SortedStreams(streams) {
		next = formats.AppendStreamLine(next, "+", id, streams[id])
	}
	next = append(next, text[older:l.size]...)
	l.size, l.compacted = int64(len(next)), int64(len(next))
	return d.storeFile(contract.Store{Slot: contract.Slot{Dir: d.id, Name: formats.StreamsFile}, Bytes: next})
}
