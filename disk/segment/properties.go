package segment

import (
	"errors"
	"fmt"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// Lock takes the directory's .lock; vfs.ErrLocked if another process has it. It is held until the file closes.
func (d *Dir) Lock() (vfs.File, error) { return d.fs.Lock(formats.LockFile) }

// ReadProperties reads meta.properties; vfs.ErrNotExist if the directory was never formatted.
func (d *Dir) ReadProperties() (formats.Properties, error) {
	text, err := d.ReadSlot(formats.PropertiesFile)
	if err != nil {
		return formats.Properties{}, err
	}
	p, err := formats.ParseProperties(text)
	if err != nil {
		return p, fmt.Errorf("%s: %w", formats.PropertiesFile, err)
	}
	return p, nil
}

// WriteProperties replaces meta.properties, durably.
func (d *Dir) WriteProperties(p formats.Properties) error {
	return d.WriteSlot(contract.Store{Slot: contract.Slot{Dir: d.id, Name: formats.PropertiesFile}, Bytes: p.Format()})
}

// TakeUpClean says that the mark of a clean stop was there: a directory that Kafka left is taken up at its recovery points then, and read whole otherwise.
func (d *Dir) TakeUpClean() { d.clean = true }

// DropCleanMark removes the mark of a clean stop, durably, before anything is written: were it to stay, Kafka would trust indexes that it did not write. It
// reports whether the mark was there, and the broker epoch that it names; -1: it names none.
func (d *Dir) DropCleanMark() (clean bool, epoch int64, err error) {
	text, err := d.ReadSlot(contract.CleanMark)
	if err == nil {
		err = d.fs.Rename(contract.CleanMark, recoveringFile)
	}
	if errors.Is(err, vfs.ErrNotExist) {
		return false, -1, nil
	} else if err != nil {
		return false, -1, err
	}
	d.TakeUpClean()
	return true, formats.BrokerEpoch(text), d.fs.SyncDir("")
}
