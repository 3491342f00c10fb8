package segment

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/statefile"
	"odradek/disk/vfs"
)

// slotBytesMax bounds what ReadSlot takes into memory: slots are small files.
const slotBytesMax = 64 << 20

// Store replaces the file of a slot so that a crash leaves the old or the new one whole: written aside, synced, renamed, name synced. A folder
// on the way is made if it is missing. Or it removes the file. It returns Stored or IOFailed; ok is false for a fenced directory, which says nothing.
func (d *Dir) Store(s contract.Store) (ev contract.Event, ok bool) {
	if d.fenced != nil {
		return ev, false
	}
	return d.EndStore(s, d.WriteSlot(s))
}

// EndStore is the second half of Store: it tells what WriteSlot came to, and fences the directory after a failure.
func (d *Dir) EndStore(s contract.Store, err error) (ev contract.Event, ok bool) {
	switch {
	case d.fenced != nil:
		return ev, false
	case err != nil:
		return d.fence(stream.ID{}, err, nil)[0], true
	}
	return contract.Event{Kind: contract.EvStored, Slot: s.Slot, Version: s.Version}, true
}

// WriteSlot is the first half of Store: the file operations. It touches nothing of the Dir, so whatever else is done with it goes on beside; but for one
// WriteSlot at a time.
func (d *Dir) WriteSlot(s contract.Store) error {
	if slices.Contains(checkpointFiles, s.Slot.Name) && !s.Remove {
		s.Bytes = contract.WithChecksum(s.Bytes)
	}
	if s.Slot.Name == contract.QuorumStateSlot.Name && !s.Remove {
		s.Bytes = image.QuorumStateWithChecksum(s.Bytes)
	}
	if err := d.storeFile(s); err != nil || s.Remove || s.Slot.Name != contract.LogStartCheckpoint {
		return err
	}
	return d.updateStartFiles(s.Bytes)
}

// storeFile durably replaces or removes the file of a slot.
func (d *dirFiles) storeFile(s contract.Store) error {
	name := s.Slot.Name
	if name == "" || path.Clean(name) != name || name[0] == '/' || name[0] == '.' && len(name) > 1 && name[1] == '.' {
		return fmt.Errorf("state file name %q is not a relative path inside log directory %d", name, d.id)
	}
	folder := folderOf(name)
	if s.Remove {
		if err := d.fs.Remove(name); err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
		return d.fs.SyncDir(folder)
	}
	if folder == "" {
		// the root is there
	} else if err := d.fs.Mkdir(folder); err == nil {
		if err := d.fs.SyncDir(""); err != nil {
			return err
		}
	} else if !errors.Is(err, vfs.ErrExist) {
		return err
	}
	if err := d.fs.Remove(name + formats.TmpSuffix); err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	if err := retryIfRemoved(func() error {
		if err := d.writeMetadata(name+formats.TmpSuffix, s.Bytes); err != nil {
			return err
		}
		return d.fs.Rename(name+formats.TmpSuffix, name)
	}); err != nil {
		return err
	}
	return d.fs.SyncDir(folder)
}

// ReadSlot returns the bytes of a slot's file, the caller's to keep; vfs.ErrNotExist if there is none. What it returns is durable: a process that
// ended inside Store may have left it in the page cache only.
func (d *Dir) ReadSlot(name string) ([]byte, error) {
	text, err := readSmall(d.fs, name, true)
	if err != nil {
		return nil, err
	}
	return text, d.fs.SyncDir(folderOf(name))
}

func folderOf(name string) string {
	if folder := path.Dir(name); folder != "." {
		return folder
	}
	return ""
}

func readSmall(fs vfs.FS, name string, sync bool) ([]byte, error) {
	return statefile.Read(fs, name, slotBytesMax, sync)
}
