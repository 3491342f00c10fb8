package segment

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
)

// Left is an entry of the root that stays as it is although it looks like something of ours, and why.
type Left struct{ Name, Why string }

// leftAlone is what recovery leaves to whoever put it there.
type leftAlone struct {
	mu   sync.Mutex // folders are recovered beside one another
	list []Left
}

func (d *Dir) leave(name, why string) {
	d.left.mu.Lock()
	defer d.left.mu.Unlock()
	d.left.list = append(d.left.list, Left{name, why})
}

// LeftAlone returns, sorted, what operators are to be told of: entries of the directory that are no stream's and were not touched, or were given another name.
func (d *Dir) LeftAlone() []Left {
	d.left.mu.Lock()
	defer d.left.mu.Unlock()
	slices.SortFunc(d.left.list, func(a, b Left) int { return strings.Compare(a.Name, b.Name) })
	return d.left.list
}

// nobodys sets a folder aside that has segments and does not say whose they are. It may be all that is left of them.
func (d *Dir) nobodys(folder Folder, why error) error {
	name, err := d.strayName(folder.topic, stream.ID{Partition: folder.partition})
	if err != nil {
		return err
	}
	d.leave(name, fmt.Sprintf("the directory was renamed from %s, because it contains segments but their topic ID is "+
		"unknown (%v): restore %s and the original name, or delete the directory", folder.Name, why,
		formats.MetadataFile))
	return errors.Join(d.fs.Rename(folder.Name, name), d.fs.SyncDir(""))
}

// makeWay sets aside what somebody else has put where a new partition's folder is to be.
func (d *Dir) makeWay(folder string, op *contract.DiskOp) error {
	name, err := d.strayName(op.Topic, op.Stream)
	if err != nil {
		return err
	}
	return errors.Join(d.fs.Rename(folder, name), d.fs.SyncDir(""))
}

// putStray takes a stream out whose folder stays, whole and under a name that nobody opens, as Kafka names it.
func (d *Dir) putStray(l *Log) error {
	name, err := d.strayName(l.topic, l.id)
	if err != nil {
		return err
	}
	if err := d.strike(l); err != nil {
		return err
	}
	if l.missing {
		err = d.setAside(l, name)
	} else if err = d.closeLog(l); err == nil {
		err = d.rename(l, name)
	}
	if err == nil {
		d.forget(l)
	}
	return err
}

// closeLog makes a log whole that nobody will append to: without zeros or room at its end, with its last index entries, and durable.
func (d *Dir) closeLog(l *Log) error {
	if err := l.trim(); err != nil {
		return err
	}
	if err := d.seal(l); err != nil {
		return err
	}
	if s := l.last(); s != nil {
		return d.closeIndex(l, s)
	}
	return nil
}

// strayName returns a name that is free: a folder that was put back may be a stray once more, beside what is left of the first time.
func (d *Dir) strayName(topic string, id stream.ID) (string, error) {
	names, err := d.fs.List("")
	if err != nil {
		return "", err
	}
	for {
		name := formats.AsideName(topic, id, formats.StraySuffix)
		if _, taken := slices.BinarySearch(names, name); !taken {
			return name, nil
		}
		id.Topic[len(id.Topic)-1]++
	}
}
