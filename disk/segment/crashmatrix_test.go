package segment

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/segment/tail"
	"odradek/disk/vfs/osfs"
)

// dirImage holds the files of a log directory, except for the journal's hard link.
type dirImage map[string][]byte

func readImage(t *testing.T, root string) dirImage {
	image := dirImage{}
	check(t, fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && path != journal.Link {
			image[path], err = os.ReadFile(filepath.Join(root, path))
		}
		return err
	}))
	return image
}

func (image dirImage) write(t *testing.T) (root string) {
	root = t.TempDir()
	for path, data := range image { // any order: independent
		check(t, os.MkdirAll(filepath.Dir(filepath.Join(root, path)), 0o700))
		check(t, os.WriteFile(filepath.Join(root, path), data, 0o600))
	}
	if image[journal.File] != nil {
		check(t, os.Link(filepath.Join(root, journal.File), filepath.Join(root, journal.Link)))
	}
	return root
}

const matrixRoll, matrixRecords = 10, 30

func matrixBatch(offset record.Offset) spec { return spec{base: offset, n: 1, pid: -1, pad: 700} }

// crashedImages returns a log directory after a crash, and an earlier state of it. The log has a closed segment, a
// checkpoint in the active one, and ten records that are only in the journal.
func crashedImages(t *testing.T) (older, crashed dirImage) {
	d := &realDir{t: t, root: t.TempDir(), options: Options{IndexInterval: 400, IndexBytes: 8000, JournalStart: 1 << 40,
		Tails: tail.NewPool(tail.Config{Budget: 1 << 20})}}
	_, err := d.restart()
	check(t, err)
	id, state := sid("a"), (&model{batches: []modelBatch{{next: 1, data: stamped(matrixBatch(0))}}}).state()
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: id, Topic: "a"}})
	for offset := range record.Offset(matrixRecords) {
		switch offset {
		case matrixRoll:
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskRoll, Stream: id, Base: offset, State: state}})
		case 15, 20:
			older = readImage(t, d.root)
			d.writeAll([]contract.DiskOp{{Kind: contract.DiskCheckpoint, Stream: id, State: state}})
			d.syncAll()
			for name, at := range map[string]record.Offset{contract.RecoveryPointCheckpoint: offset,
				contract.HighWatermarkCheckpoint: offset, contract.CleanerCheckpoint: 0,
				contract.LogStartCheckpoint: 0} { // any order: independent
				check(t, d.WriteSlot(contract.Store{Slot: contract.Slot{Name: name},
					Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "a", Offset: at}})}))
			}
		}
		d.writeAll([]contract.DiskOp{{Kind: contract.DiskAppend, Stream: id, Sync: true, Deferrable: true,
			Batch: build(matrixBatch(offset))}})
		d.syncAll()
	}
	return older, readImage(t, d.root)
}

// Each acknowledged record must be in the log or be reported as lost, and no intact one may be deleted.
func TestEveryDamagedFileOfACrashedDirectory(t *testing.T) {
	undetectable := []string{"older " + journal.File} // a valid journal whose later commits never began
	older, crashed := crashedImages(t)
	for _, path := range slices.Sorted(maps.Keys(crashed)) {
		data := crashed[path]
		middle, flipped := len(strings.TrimRight(string(data), "\x00"))*3/4, slices.Clone(data)
		if len(data) > 0 {
			flipped[middle] ^= 1
		}
		for damage, content := range map[string][]byte{"missing": nil, "empty": {}, "short": data[:middle],
			"flipped": flipped, "older": older[path]} { // any order: independent
			image := maps.Clone(crashed)
			if image[path] = content; content == nil {
				delete(image, path)
			}
			cell, problem := damage+" "+path, recoverImage(t, image)
			if (problem != "") != slices.Contains(undetectable, cell) {
				t.Errorf("%s: the problem is %q", cell, problem)
			}
		}
	}
}

// has reports whether a file with the given suffix contains a batch.
func (image dirImage) has(offset record.Offset, suffix string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(image)), func(path string) bool {
		return strings.HasSuffix(path, suffix) && bytes.Contains(image[path], stamped(matrixBatch(offset)))
	})
}

// recoverImage describes the first record that a recovery destroys or loses silently, or returns "".
func recoverImage(t *testing.T, before dirImage) string {
	root := before.write(t)
	d := openDir(osfs.New(root))
	preview := PreviewReplay([]*Dir{d})[0]
	if !maps.EqualFunc(before, readImage(t, root), bytes.Equal) {
		return "the preview has changed files"
	}
	logs, err := recoverAll(d)
	check(t, d.CloseFiles())
	if err == nil && (preview.Err != nil || len(preview.Kept) != len(d.KeptJournals())) {
		return fmt.Sprintf("the preview %+v disagrees with the recovery", preview)
	}
	after := readImage(t, root)
	for offset := range record.Offset(matrixRecords) {
		// The entries of a closed segment are obsolete, because compaction may have replaced it.
		existed := before.has(offset, formats.LogSuffix) || offset >= matrixRoll && before.has(offset, journal.File)
		if existed && !after.has(offset, "") {
			return fmt.Sprintf("the intact record %d is deleted", offset)
		}
		if err != nil || len(d.KeptJournals()) > 0 || logs[0].Damage != "" {
			continue
		}
		o, covers := logs[0], func(r contract.OffsetRange) bool { return r.From <= offset && offset < r.To }
		// Recovery does not read below its recovery point. The scrubber and the CRC checks of readers cover that.
		intact := after.has(offset, formats.LogSuffix) || offset < o.RecoveryPoint
		if offset < o.LogStart || offset >= o.LogEnd || !intact && !slices.ContainsFunc(o.Lost, covers) {
			return fmt.Sprintf("record %d is lost silently", offset)
		}
	}
	return ""
}
