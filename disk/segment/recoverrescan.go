package segment

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/vfs"
)

// A recovery that finds a loss below the recovery point rebuilds the transaction index without the lost batches. The
// core lowers the recovery point only later. After a crash in between, the next recovery would trust that index and
// miss the loss, so an empty file makes it scan the lost offsets again.

const rescanPrefix = "odradek-rescan-from-"

func rescanName(from record.Offset) string { return rescanPrefix + strconv.FormatInt(int64(from), 10) }

// rescanMarks has the files of one log that lower its recovery point.
type rescanMarks struct {
	storedPoint record.Offset // the recovery point of the checkpoint file
	found       []string
	needed      string
}

// readRescanMarks lowers the recovery point to the earliest loss that an earlier recovery has marked.
func (r *recovery) readRescanMarks() {
	r.rescan.storedPoint = r.point
	for _, name := range r.names {
		digits, isMark := strings.CutPrefix(name, rescanPrefix)
		if offset, err := strconv.ParseUint(digits, 10, 63); isMark && err == nil {
			r.point, r.rescan.found = min(r.point, record.Offset(offset)), append(r.rescan.found, name)
		}
	}
}

// markForRescan durably records the first loss, if the stored recovery point would hide it.
func (r *recovery) markForRescan(from record.Offset) error {
	if r.rescan.needed != "" || from >= r.rescan.storedPoint {
		return nil
	}
	r.rescan.needed = rescanName(from)
	if err := touchDurably(r.writer.fs, r.log.folder, r.rescan.needed); !errors.Is(err, vfs.ErrNoSpace) {
		return err
	}
	return nil
}

// losesProofOfSync reports whether the lower recovery point would no longer show that records of the active segment
// are durable. Corruption of those records would then look like an interrupted write, unless the segment is closed.
func (r *recovery) losesProofOfSync() bool {
	last := r.log.last()
	if last == nil || last.size == 0 || last.base >= r.rescan.storedPoint {
		return false
	}
	return slices.ContainsFunc(r.lost, func(x contract.OffsetRange) bool { return !x.Gap })
}

// dropRescanMarks removes the marks of losses that are repaired, or that the stored recovery point no longer hides.
func (r *recovery) dropRescanMarks() (err error) {
	for _, name := range r.rescan.found {
		if name != r.rescan.needed {
			err = errors.Join(err, r.writer.removeIfExist(r.log.folder+"/"+name))
		}
	}
	return err
}
