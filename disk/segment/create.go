package segment

import (
	"errors"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// create makes a stream's folder with its partition.metadata, durable when it returns. A stream that is there already
// is left as it is. A folder of that name which belongs to another topic is moved aside: the Delete of that stream, not
// ordered against this, finds it there.
func (d *Dir) create(op *contract.DiskOp) error {
	if d.logs[op.Stream] != nil {
		return nil
	}
	if old := d.folders[formats.FolderName(op.Topic, op.Stream.Partition)]; old != nil {
		if err := d.change(old, (*fileWriter).moveAside); err != nil {
			return err
		}
	}
	l := &Log{}
	err := d.change(l, func(w *fileWriter, files *logFiles) error { return w.create(files, op) })
	if l.files.exists() {
		d.put(l)
	}
	return err
}

// create durably creates the directory of a log and adds it to the list. It sets l once the directory is durable.
func (w *fileWriter) create(l *logFiles, op *contract.DiskOp) error {
	folder := formats.FolderName(op.Topic, op.Stream.Partition)
	err := w.fs.Mkdir(folder)
	if errors.Is(err, vfs.ErrExist) && op.Stream != stream.Metadata { // its folder held small files before
		if err = w.setAsideConflicting(folder, op); err == nil {
			err = w.fs.Mkdir(folder)
		}
	}
	if err != nil && !errors.Is(err, vfs.ErrExist) {
		return err
	}
	if err := w.writeMetadata(folder+"/"+formats.MetadataFile, formats.PartitionMetadata(op.Stream.Topic)); err != nil {
		return err
	}
	if err := setStartFile(w.fs, folder, nil, op.Stream, 0); err != nil {
		return err
	}
	if err := w.markCreationEpoch(folder, op.Made); err != nil {
		return err
	}
	if err := w.fs.SyncDir(folder); err != nil {
		return err
	}
	if err := w.fs.SyncDir(""); err != nil {
		return err
	}
	*l = logFiles{id: op.Stream, topic: op.Topic, folder: folder}
	return w.listNew(l)
}

// listNew enters a stream in the list, durably.
func (d *dirFiles) listNew(l *logFiles) error {
	d.list.mu.Lock()
	defer d.list.mu.Unlock()
	d.list.add(l)
	return d.enlist(formats.AppendStreamLine(nil, "+", l.id, l.topic), 1)
}

// writeMetadata makes a small file and syncs it, not its name.
func (d *dirFiles) writeMetadata(path string, text []byte) error {
	file, err := d.fs.Create(path)
	if err != nil {
		return err
	}
	if _, err = file.WriteAt([][]byte{text}, 0); err == nil {
		err = file.SyncData()
	}
	return errors.Join(err, file.Close())
}
