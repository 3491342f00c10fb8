// Package imagefile reads the files that hold snapshots of the metadata log. Start reading at Load.
package imagefile

import (
	"io"
	"strconv"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/disk/vfs"
)

// Suffix ends the name of a snapshot file.
const Suffix = ".checkpoint"

// ParseName reads <20-digit end offset>-<10-digit epoch>.checkpoint.
func ParseName(name string) (s contract.Snapshot, ok bool) {
	digits, found := strings.CutSuffix(name, Suffix)
	if !found || len(digits) != 31 || digits[20] != '-' {
		return s, false
	}
	end, err1 := strconv.ParseInt(digits[:20], 10, 64)
	epoch, err2 := strconv.ParseInt(digits[21:], 10, 32)
	s = contract.Snapshot{End: record.Offset(end), Epoch: record.Epoch(epoch)}
	return s, err1 == nil && err2 == nil && end >= 0 && epoch >= 0
}

// Settle syncs a snapshot file, and returns its size and the timestamp in its header. The timestamp is NoTimestamp if
// the header cannot be read; the core reports the cause when it loads the snapshot.
func Settle(fs vfs.FS, path string) (size int64, last record.UnixMillis, err error) {
	file, err := fs.Open(path)
	if err != nil {
		return 0, 0, err
	}
	defer file.Close()
	if size, err = file.Size(); err == nil {
		err = file.SyncData()
	}
	if err != nil {
		return 0, 0, err
	}
	last = record.NoTimestamp
	buf := make([]byte, min(size, 4<<10))
	if n, err := file.ReadAt(buf, 0); err != nil && !(err == io.EOF && n == len(buf)) {
		return size, last, nil
	}
	if first, err := record.ParseHeader(buf); err == nil && int(first.Size) > len(buf) { // it lists many epochs
		if buf, err = Load(fs, path, 0, int64(first.Size)); err != nil {
			return size, last, nil
		}
	}
	it := record.Batches(buf)
	if !it.Next() || it.Batch.CheckCRC() != nil || !it.Batch.Control() {
		return size, last, nil
	}
	if records := it.Batch.Records(nil, nil); records.Next() {
		if header, err := image.ParseControl(record.ControlSnapshotHeader, records.Record.Value); err == nil {
			last = header.(*image.SnapshotHeader).LastContainedTimestamp
		}
	}
	return size, last, nil
}

// Load returns whole batches of a file from pos on: at most limit bytes, unless the first batch is larger.
func Load(fs vfs.FS, name string, pos, limit int64) ([]byte, error) {
	file, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	size, err := file.Size()
	if err != nil {
		return nil, err
	}
	read := func(n int64) ([]byte, error) {
		buf := make([]byte, min(n, max(size-pos, 0)))
		if len(buf) == 0 {
			return nil, nil
		}
		if n, err := file.ReadAt(buf, pos); err != nil && !(err == io.EOF && n == len(buf)) {
			return nil, err
		}
		return buf, nil
	}
	bytes, err := read(limit)
	if err != nil || int64(len(bytes)) == size-pos {
		return bytes, err
	}
	whole := 0
	it := record.Batches(bytes)
	for it.Next() {
		whole += int(it.Batch.Size)
	}
	if whole > 0 {
		return bytes[:whole], nil
	}
	first, err := record.ParseHeader(bytes)
	if err != nil || int64(first.Size) > size-pos {
		return bytes, nil
	}
	return read(int64(first.Size))
}
