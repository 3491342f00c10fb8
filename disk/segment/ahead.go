package segment

import (
	"errors"
	"slices"
	"sync/atomic"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// To make or remove a partition durably takes several syncs, which would hold up who writes to other streams. So a part of it may be done ahead of the Create or Delete, beside the use
// of the Dir.

// Ahead is what can be done for Creates and Deletes to come: the folders of the first are made and listed, and the streams of the others leave the list, with one sync. What an interruption leaves
// of a Delete is found as a stream that the metadata do not know. And the batches of replicas that catch up
// are written (catchup.go).
type Ahead struct {
	dir     *Dir // of which its list and file system are used
	list    []madeFolder
	deletes []contract.DiskOp
	placed  []placing
	err     error
	steps   atomic.Int32 // that are made
}

type madeFolder struct {
	folder string
	id     stream.ID
	made   int32
	topic  string
	listed bool
	err    error
}

// Ahead returns what can be done for ops, or nil. Who does it sees to it that nobody else makes or removes folders meanwhile.
func (d *Dir) Ahead(ops []contract.DiskOp) *Ahead {
	if d.fenced != nil {
		return nil
	}
	a := &Ahead{dir: d, placed: d.placings(ops)}
	named := map[string]bool{}
	for i := range ops {
		op := &ops[i]
		if op.Kind == contract.DiskDelete && op.All && !op.Stray {
			a.deletes = append(a.deletes, *op)
		}
		if op.Kind == contract.DiskCreate && d.logs[op.Stream] == nil {
			folder := formats.FolderName(op.Topic, op.Stream.Partition)
			_, tried := d.ahead[op.Stream] // its Create had to wait: an error is not forgotten because a second try succeeds
			if !tried && d.folders[folder] == nil && !named[folder] {
				a.list = append(a.list, madeFolder{folder: folder, id: op.Stream, made: op.Made, topic: op.Topic})
			}
			named[folder] = true
		}
	}
	if len(a.list) == 0 && len(a.deletes) < 2 { // a Delete alone syncs no less
		a.deletes = nil
	}
	if a.Steps() == 0 {
		return nil
	}
	return a
}

// Steps returns how many steps that takes. They are made once each, in any order, or beside one another.
func (a *Ahead) Steps() int {
	return len(a.list) + min(len(a.deletes), 1) + min(len(a.placed), 1)
}

// Step makes one of them. It touches nothing of the Dir.
func (a *Ahead) Step(i int) {
	switch {
	case i < len(a.list):
		a.make(&a.list[i])
	case i == len(a.list) && len(a.deletes) > 0:
		a.strike()
	default:
		for j := range a.placed {
			a.placed[j].write(a.dir)
		}
	}
	if int(a.steps.Add(1)) == a.Steps() && a.err == nil {
		a.syncNames()
		a.enlist()
	}
}

// syncNames makes the names of all new folders durable, with one sync.
func (a *Ahead) syncNames() {
	isNew := func(f madeFolder) bool { return f.folder != "" && f.err == nil }
	if !slices.ContainsFunc(a.list, isNew) {
		return
	}
	err := a.dir.fs.SyncDir("")
	for i := range a.list {
		if isNew(a.list[i]) {
			a.list[i].err = err
		}
	}
}

// enlist enters the streams whose folders are durable in the list, all with one sync. Each Create
// would else make one, while nobody can write to the directory.
func (a *Ahead) enlist() {
	l := a.dir.list
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.known || slices.ContainsFunc(a.list, func(f madeFolder) bool { return f.err != nil }) {
		return
	}
	var lines []byte
	var made []*madeFolder
	for i := range a.list {
		if f := &a.list[i]; f.folder != "" {
			l.streams[f.id] = f.topic
			lines, made = formats.AppendStreamLine(lines, "+", f.id, f.topic), append(made, f)
		}
	}
	if len(made) == 0 {
		return
	}
	err := a.dir.enlist(lines, len(made))
	for _, f := range made {
		f.listed, f.err = true, err
	}
}

// make makes a folder. One that is there already is left to its Create.
func (a *Ahead) make(f *madeFolder) {
	if f.err = a.dir.fs.Mkdir(f.folder); errors.Is(f.err, vfs.ErrExist) {
		f.folder, f.err = "", nil
		return
	}
	for _, step := range []func() error{
		func() error {
			return a.dir.writeMetadata(f.folder+"/"+formats.MetadataFile, formats.PartitionMetadata(f.id.Topic))
		},
		func() error { return a.dir.markMade(f.folder, f.made) },
		func() error { return a.dir.fs.SyncDir(f.folder) },
	} {
		if f.err == nil {
			f.err = step()
		}
	}
}

// Take has the operations find what was made. A list that could not be synced fences the directory, and
// so do batches that could not be written.
func (d *Dir) Take(a *Ahead, events []contract.Event) []contract.Event {
	if d.ahead == nil {
		d.ahead = map[stream.ID]madeFolder{}
	}
	for _, f := range a.list {
		if f.folder != "" {
			d.ahead[f.id] = f
		}
	}
	if a.err != nil {
		return d.fence(a.deletes[0].Stream, a.err, events)
	}
	for i := range a.placed {
		p := &a.placed[i]
		if p.Err != nil {
			return d.fence(p.log.id, p.Err, events)
		}
		p.take(d)
	}
	return events
}

// createAhead carries out a Create whose folder is made; false: it is not. One that could not be made fails as if it had been tried now: a failed sync is never asked for again.
func (d *Dir) createAhead(op *contract.DiskOp) (bool, error) {
	f, ok := d.ahead[op.Stream]
	if !ok {
		return false, nil
	}
	delete(d.ahead, op.Stream)
	if f.err != nil {
		return true, f.err
	}
	l := &Log{id: op.Stream, topic: op.Topic, folder: f.folder}
	d.logs[l.id], d.folders[l.folder] = l, l
	if f.listed {
		return true, nil
	}
	return true, d.listNew(l)
}

// strike takes the streams of the Deletes out of the list.
func (a *Ahead) strike() {
	l := a.dir.list
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.known {
		return
	}
	var lines []byte
	n := 0
	for i := range a.deletes {
		id := a.deletes[i].Stream
		if topic, ok := l.streams[id]; ok {
			delete(l.streams, id)
			lines = formats.AppendStreamLine(lines, "-", id, topic)
			n++
		}
	}
	if n > 0 {
		a.err = a.dir.enlist(lines, n)
	}
}

// RemoveLater has the folders of streams that are deleted from here on wait for Remove. They have names by then that recovery knows.
func (d *Dir) RemoveLater() { d.later = true }

// Doomed returns the folders that wait, once.
func (d *Dir) Doomed() []string {
	names := d.doomed
	d.doomed = nil
	return names
}

// Remove removes a folder that Doomed returned, durably. It touches nothing of the Dir.
func (d *Dir) Remove(name string) error { return d.removeFolder(name) }

// GiveUp fences the directory for an error that was met beside it.
func (d *Dir) GiveUp(id stream.ID, err error, events []contract.Event) []contract.Event {
	return d.fence(id, err, events)
}
