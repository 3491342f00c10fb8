package segment

import (
	"cmp"
	"errors"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/inventory"
	"odradek/disk/vfs"
)

// This file gives package inventory what it needs to know of a partition directory, and makes the repairs.

// recoveringFile is the name of the marker of a graceful shutdown until recovery has ended. While it exists, no
// deletion of a segment has been interrupted, even if a start has.
const recoveringFile = "odradek-recovering"

// allowDeletions durably removes recoveringFile. Recovery must have recreated the missing segments of every log.
func (d *Dir) allowDeletions() error {
	if !d.deletionsFinished {
		return nil
	}
	d.deletionsFinished = false
	return errors.Join(d.removeIfExist(recoveringFile), d.fs.SyncDir(""))
}

// errOverlap means that a batch extends into the next segment, and no label says which of the two is wrong.
var errOverlap = errors.New("two segments overlap")

// checkedFolder is a partition directory that needs no more repairs.
type checkedFolder struct {
	Folder
	names          []string
	findings       map[record.Offset]inventory.Finding
	overlapChecked bool // any overlap that remains is corruption
}

// checkAndRecover repairs a partition directory, and recovers its log.
func (d *Dir) checkAndRecover(id stream.ID, folder Folder, names []string, scratch *Scratch) (*recovery, error) {
	f, distrusts := checkedFolder{Folder: folder, names: names, overlapChecked: id == stream.Metadata}, false
	for {
		if id != stream.Metadata {
			if err := d.repairFolder(&f); err != nil {
				return nil, err
			}
		}
		r, err := d.recoverLog(id, f, scratch, distrusts)
		switch {
		case errors.Is(err, errOverlap):
			f.overlapChecked = true
		case errors.Is(err, errState) && !distrusts:
			distrusts = true
		default:
			return r, err
		}
		f.names, err = d.fs.List(f.Name)
		if err != nil {
			return nil, err
		}
	}
}

// repairFolder makes the repairs of inventory.Check until none remain.
func (d *Dir) repairFolder(f *checkedFolder) error {
	for {
		plan, err := d.checkFolder(f)
		f.findings = plan.Findings
		if len(plan.Repairs) == 0 || err != nil {
			return err
		}
		d.warnOfFindings(f.Name, &plan)
		for _, repair := range plan.Repairs {
			if err := d.makeRepair(f, repair); err != nil {
				return err
			}
		}
		f.names, err = d.fs.List(f.Name)
		if err != nil {
			return err
		}
	}
}

func (d *Dir) checkFolder(f *checkedFolder) (_ inventory.Plan, failed error) {
	read := map[record.Offset]inventory.Contents{}
	plan := inventory.Check(inventory.Directory{Names: f.names, Start: f.start, DurableEnd: max(f.point, f.watermark),
		DeletionsFinished: d.deletionsFinished, HasOverlap: f.overlapChecked,
		Size: func(base record.Offset) (size int64) {
			err := d.onFile(f.Name+"/"+formats.LogName(base), func(file vfs.File) (err error) {
				size, err = file.Size()
				return err
			})
			failed = cmp.Or(failed, err)
			return size
		},
		Read: func(base record.Offset) inventory.Contents {
			if _, isRead := read[base]; !isRead {
				contents, err := d.readContents(f.Name+"/"+formats.LogName(base), base)
				read[base], failed = contents, cmp.Or(failed, err)
			}
			return read[base]
		}})
	return plan, failed
}

// readContents verifies the batches of a segment up to the first corrupt one.
func (d *Dir) readContents(path string, base record.Offset) (inventory.Contents, error) {
	found := inventory.Contents{End: base, LastBase: base, PreviousEnd: base}
	err := d.onFile(path, func(file vfs.File) error {
		size, err := file.Size()
		if err != nil {
			return err
		}
		for sc := batchscan.New(file, path, size, batchscan.ReaderChunk); ; {
			b, err := sc.Batch(found.Bytes)
			if isIntact, err := there(err); !isIntact || b.BaseOffset < found.End {
				return err
			}
			found = inventory.Contents{Bytes: found.Bytes + int64(b.Size), End: b.NextOffset(), LastBase: b.BaseOffset,
				PreviousEnd: found.End}
		}
	})
	return found, err
}

// asideSuffix turns the name of a segment file into that of a corrupt formats.Kept.
const asideSuffix = ".damaged"

// makeRepair makes one repair durably.
func (d *Dir) makeRepair(f *checkedFolder, repair inventory.Repair) (err error) {
	switch path := f.Name + "/" + repair.Name; repair.Action {
	case inventory.Create:
		err = touch(d.fs, path)
	case inventory.Remove:
		err = d.fs.Remove(path)
	case inventory.SetAside:
		err = d.fs.Rename(path, path+asideSuffix)
	case inventory.Rescan:
		err = touch(d.fs, f.Name+"/"+rescanName(repair.Base))
	case inventory.Recompact:
		// Otherwise compaction could remove a tombstone without the revived values of its key. The core stores the
		// lower offset only later, so the file must not survive a crash.
		f.cleaned = min(f.cleaned, repair.Base)
		return errors.Join(d.removeIfExist(contract.CleanerCheckpoint), d.fs.SyncDir(""))
	}
	if err != nil {
		return err
	}
	return d.fs.SyncDir(f.Name)
}

// warnOfFindings logs one warning for each state that recovery does not report as lost offsets, or not with its cause.
func (d *Dir) warnOfFindings(folder string, plan *inventory.Plan) {
	reported := map[inventory.State]bool{}
	for _, repair := range plan.Repairs {
		state, path := plan.Findings[repair.Base].State, folder+"/"+formats.LogName(repair.Base)
		if reported[state] {
			continue
		}
		reported[state] = true
		switch state {
		case inventory.Merged:
			d.warn(Warning{Message: "segment files are left from an earlier copy of the directory", Path: path,
				Hint: "use rsync --delete for a copy in two passes"})
		case inventory.Surplus:
			d.warn(Warning{Message: "segment files overlap an earlier segment", Path: path,
				Hint: "you can delete the *" + asideSuffix + " files if the broker reports no lost offsets"})
		case inventory.Older:
			d.warn(Warning{Message: "segment files were replaced by older ones", Path: path,
				Hint: "the broker reports the offsets that these files lack as lost"})
		case inventory.Foreign:
			d.warn(Warning{Message: "segment files were replaced by older ones that may have deleted records",
				Path: path, Hint: "the broker repairs their offsets from another replica, if there is one"})
		}
	}
}
