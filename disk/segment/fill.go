package segment

import (
	"errors"
	"fmt"
	"math"

	"odradek/core/stream"
	"odradek/disk/vfs"
)

// A durable log's last segment that grows by small appends is made longer in steps of zeros, synced with the append that makes them (decision 11). The appends behind
// change bytes that the file has already, and a sync of these is cheaper than one of a length.
//
// Invariant: behind the last batch of a segment its file holds zeros or ends; only the last segment's file holds any, since a roll cuts them off before the next file
// is made, and none after a clean stop. Recovery leaves them to the appends that come. So whoever goes by the lengths of files meets them after a crash alone.

// A step is a quarter of what the segment holds, so that a partition of little use takes little room, from fillStep/fillLeast up to fillStep. An append of more than
// fillStep/fillLarge makes none: it pays for its bytes, not for the length, and the zeros would be as many bytes again.
const (
	fillLeast = stream.ZerosLeastPart
	fillLarge = 4
)

// step is how many zeros go behind the last batch of a segment that has grown to size bytes by an append of wrote.
func (o *Options) step(size, wrote int64) int64 {
	n := min(o.FillStep, size/stream.ZerosPart)
	if n < o.FillStep/fillLeast || wrote > o.FillStep/fillLarge || size+n > math.MaxInt32 { // no more than Kafka reads
		return 0
	}
	return n
}

// fill puts a step of zeros behind the last batch of s, if the append just made, of wrote bytes, has used up the step before.
func (d *Dir) fill(l *Log, s *segment, wrote int64) error {
	size := int64(s.size)
	step := d.options.step(size, wrote)
	if size < s.filled || step == 0 || d.scarce {
		return nil
	}
	if int64(len(d.zeros)) < step {
		d.zeros = make([]byte, d.options.FillStep)
	}
	n, err := s.file.WriteAt([][]byte{d.zeros[:step]}, size)
	s.filled = size + n
	l.files.beside += n
	d.beside += n
	if errors.Is(err, vfs.ErrNoSpace) {
		return nil // the append is in the file: only one that does not fit is refused
	}
	if err == nil && n != step {
		err = fmt.Errorf("%s at byte %d: short write while preallocating, %d of %d bytes written: %w",
			l.files.path(s.base), size, n, step, vfs.ErrIO)
	}
	return err
}

// keepZeros leaves the step of zeros with which the last segment's file ends to the appends that come. Zeros that are none a power loss has left, and they are cut off: of
// the metadata log, and more than a step. The next recovery does the same if they come back.
func (r *recovery) keepZeros(end int64) error {
	s := r.log.last()
	s.filled = end
	if size := int64(s.size); r.log.id != stream.Metadata && end-size <= r.writer.options.step(size, 0) {
		return nil
	}
	return r.log.trim()
}

// trim cuts the zeros off the last segment's file, and gives back the room behind them. The next sync of the file makes that durable.
func (l *logFiles) trim() error {
	s := l.last()
	if s == nil || max(s.filled, s.room) <= int64(s.size) {
		return nil
	}
	l.markDirty(s.file)
	if err := s.file.Truncate(int64(s.size)); err != nil {
		return err
	}
	s.filled, s.room = 0, 0
	return nil
}
