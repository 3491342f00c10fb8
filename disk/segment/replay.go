package segment

import (
	"errors"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/segment/internal/startup"
	"odradek/disk/vfs"
)

// replay applies the plans for the journals of one log directory (design record 96). After a crash at any point, the
// next start makes a new plan that completes the work.
type replay struct {
	dirs  []*Dir // the first one has the journals
	names []string
	plans []startup.Plan
}

// planReplay changes no file.
func planReplay(d *Dir, others []*Dir) (*replay, error) {
	names, err := d.fs.List("")
	if err != nil {
		return nil, err
	}
	r := &replay{dirs: []*Dir{d}, names: names}
	site := startup.Site{Dirs: []vfs.FS{d.fs}, Names: names, PartSize: d.journal.size, FileLimit: slotBytesMax,
		Clean: d.clean}
	if site.PartSize <= 0 { // this process writes no journal
		site.PartSize = DefaultOptions().JournalPart
	}
	for _, other := range others {
		if other != d {
			r.dirs, site.Dirs = append(r.dirs, other), append(site.Dirs, other.fs)
		}
	}
	journals, err := startup.TakeInventory(site)
	for _, j := range journals {
		r.plans = append(r.plans, startup.Decide(j))
	}
	return r, err
}

// Replay writes the journal's data back into the logs, and returns the number of bytes written. It then removes the
// journal, or keeps it under another name if it is damaged or has entries that are not applied. Call Replay before
// reading anything else in the log directory. Repeated calls are safe.
//
// others are the node's log directories, to which partitions may have been moved in the meantime.
func (d *Dir) Replay(others []*Dir) (bytes int64, _ error) {
	r, err := planReplay(d, others)
	if err == nil {
		err = r.refusal()
	}
	if err != nil {
		return 0, err
	}
	d.clearErrors(r.names)
	for i := range r.plans {
		p := &r.plans[i]
		n, err := restoreSegments(r.dirs, p)
		bytes += n
		if err == nil {
			err = r.settle(p)
		}
		if err != nil {
			return bytes, err
		}
		for _, w := range warningsOf(p) {
			d.warn(w)
		}
	}
	err = r.removeTraces()
	d.replayed, d.kept = err == nil, r.keptJournals()
	return bytes, err
}

// settle keeps or deletes a journal whose entries are durable wherever the plan restores them. It leaves the deletion
// of the current journal to removeTraces.
func (r *replay) settle(p *startup.Plan) error {
	d := r.dirs[0]
	if err := r.updateMarks(p); err != nil {
		return err
	}
	if p.Fate != startup.Delete {
		if err := writeKeptList(d, p); err != nil {
			return err
		}
	}
	switch {
	case p.Fate == startup.Delete:
		return r.remove(p.Run.Kept(), p.Run.Saved(), p.Run.List())
	case p.Fate == startup.KeepList:
		return r.remove(p.Run.Kept(), p.Run.Saved())
	case p.Origin == startup.Kept || p.Path == "":
		return nil
	}
	if err := d.fs.Rename(p.Path, p.Run.Kept()); err != nil {
		return err
	}
	return d.fs.SyncDir("")
}

func writeKeptList(d *Dir, p *startup.Plan) error {
	old, err := d.ReadOptional(p.Run.List())
	if list := p.List(); err == nil && !slices.Equal(old, list) {
		err = d.WriteSlot(contract.Store{Slot: contract.Slot{Dir: d.id, Name: p.Run.List()}, Bytes: list})
	}
	return err
}

// remove durably removes those of the files that existed at the inventory, one after another.
func (r *replay) remove(names ...string) (err error) {
	for _, name := range names {
		if err == nil && slices.Contains(r.names, name) {
			err = r.dirs[0].WriteSlot(contract.Store{Slot: contract.Slot{Name: name}, Remove: true})
		}
	}
	return err
}

// released returns the partition directories in dirs[dir] that no longer depend on a journal once its plan is applied.
func (r *replay) released(p *startup.Plan, dir int) (folders []string) {
	waits := map[string]bool{}
	for _, s := range p.Steps {
		if s.Action.Waits() {
			waits[s.Folder] = true
		} else if s.Copy != nil && s.Copy.Dir == dir {
			folders = append(folders, s.Folder)
		}
	}
	if dir == 0 && slices.Contains(r.names, p.Run.Marker()) { // The others have no entries.
		return slices.DeleteFunc(slices.Clone(r.names), func(name string) bool { return waits[name] })
	}
	return folders
}

// updateMarks durably removes the markers and claims of the released directories, and creates new claims.
func (r *replay) updateMarks(p *startup.Plan) (err error) {
	for i, d := range r.dirs {
		folders := r.released(p, i)
		for _, run := range p.Marks {
			if err == nil {
				err = d.removeMarkers(run.Marker(), folders)
			}
		}
		if err == nil && p.Origin == startup.Kept {
			err = d.removeMarkers(p.Run.Claim(), folders)
		}
	}
	for _, s := range p.Steps {
		if err == nil && s.Action == startup.Claim {
			err = touchDurably(r.dirs[0].fs, s.Folder, p.Run.Claim())
		}
	}
	return err
}

func touchDurably(fs vfs.FS, folder, name string) error {
	return errors.Join(touch(fs, folder+"/"+name), fs.SyncDir(folder))
}

// removeTraces removes the journal of the last process, its guards and its run file, and unfinished lists.
func (r *replay) removeTraces() (err error) {
	has := func(name string) bool { return slices.Contains(r.names, name) }
	hasCurrent := len(r.plans) > 0 && r.plans[0].Origin != startup.Kept
	guarded := has(JournalGuard) || hasCurrent && r.plans[0].Guarded
	if !guarded && has(journal.Folder) && hasCurrent && r.plans[0].Path == "" {
		r.dirs[0].warnIfJournalLost() // The sentinel is about to be removed.
	}
	if guarded || has(journal.Folder) || has(journal.Link) {
		err = r.dirs[0].removeJournal(has(journal.Link) || has(journal.Sentinel), guarded)
	}
	for _, name := range r.names {
		_, isKept := journal.KeptRun(r.dirs[0].fs, name)
		if err == nil && (IsMarker(name) || isKept && strings.HasSuffix(name, formats.TmpSuffix)) {
			err = r.remove(name)
		}
	}
	return err
}
