package segment

import (
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"strings"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// This file recovers interrupted moves between log directories at startup. The directory that has the partition's name
// is authoritative. A copy is renamed to that name only if the old directory was already renamed with the -moved suffix
// and the ID of this copy.

// listMoveDirs lists the move directories that have the given suffix. The topic ID is zero if a directory does not
// record it.
func (d *Dir) listMoveDirs(suffix string) (list []contract.Future, err error) {
	names, err := d.fs.List("")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		rest, is := strings.CutSuffix(name, suffix)
		if !is || !formats.IsDeletedName(rest+formats.DeleteSuffix) {
			continue
		}
		f, dot := contract.Future{Dir: d.id}, strings.LastIndexByte(rest, '.')
		f.Topic, f.Stream.Partition, _ = formats.ParseFolder(rest[:dot])
		for half := range 2 {
			n, _ := strconv.ParseUint(rest[dot+1+16*half:][:16], 16, 64) // The name has 32 valid hex digits.
			binary.BigEndian.PutUint64(f.Name[8*half:], n)
		}
		if _, err := d.fs.List(name); errors.Is(err, vfs.ErrNotDir) {
			continue
		}
		if f.Stream, err = d.streamIn(name, f.Stream.Partition); err != nil {
			return nil, err
		}
		list = append(list, f)
	}
	return list, nil
}

// streamIn identifies the log that a directory's partition.metadata names. The topic ID is zero if that file is missing
// or invalid, or if the path is not a directory.
func (d *dirFiles) streamIn(dir string, partition int32) (stream.ID, error) {
	id := stream.ID{Partition: partition}
	text, err := readSmall(d.fs, dir+"/"+formats.MetadataFile, false)
	if errors.Is(err, vfs.ErrNotExist) || errors.Is(err, vfs.ErrNotDir) {
		return id, nil
	}
	if topic, bad := formats.ParsePartitionMetadata(text); bad == nil {
		id.Topic = topic
	}
	return id, err
}

// finishMoves completes the handovers that started in this log directory. Its errors are DirErrors.
func (d *Dir) finishMoves(dirs []*Dir) error {
	moved, err := d.listMoveDirs(movedSuffix)
	if err == nil && len(moved) > 0 {
		err = d.fs.SyncDir("") // The previous process may have ended before this sync.
	}
	if err != nil {
		return &DirError{d.id, err}
	}
	for i := range moved {
		f, arrived := &moved[i], false
		for _, to := range dirs {
			has, err := to.finishMove(f)
			if err != nil {
				return &DirError{to.id, err}
			}
			arrived = arrived || has
		}
		if !arrived {
			d.recordUnused(copyName(f, movedSuffix), "the partition was moved to a log directory that is now "+
				"missing: if that log directory is permanently lost and no other broker has the records, "+
				"rename this directory to "+
				formats.FolderName(f.Topic, f.Stream.Partition)+"; otherwise delete it")
		} else if err := d.discard(f, movedSuffix); err != nil {
			return &DirError{d.id, err}
		}
	}
	return nil
}

// finishMove renames the copy to the partition's name if the copy is in this log directory. It reports whether this log
// directory has the log.
func (d *Dir) finishMove(f *contract.Future) (bool, error) {
	name := formats.FolderName(f.Topic, f.Stream.Partition)
	_, err := d.fs.List(name)
	if errors.Is(err, vfs.ErrNotExist) {
		err = d.fs.Rename(copyName(f, futureSuffix), name)
	}
	if err != nil && !errors.Is(err, vfs.ErrNotExist) && !errors.Is(err, vfs.ErrNotDir) {
		return false, err
	}
	id, err := d.streamIn(name, f.Stream.Partition)
	if err != nil || id != f.Stream || id.Topic.IsZero() {
		return false, err
	}
	d.marks.movedIn = append(d.marks.movedIn, name)
	return true, d.fs.SyncDir("")
}

// Futures returns the copies that unfinished moves have left. Call it after Moved and before the first Enlist.
//
// If no log directory contains or lists the original log of a copy, the copy is the only evidence that the log existed.
// The metadata may already assign the partition to the copy's log directory, where it would be recreated as an empty
// in-sync replica. That log directory therefore treats the log as one whose directory is lost.
func Futures(dirs []*Dir) (all []contract.Future, err error) {
	for _, d := range dirs {
		list, err := d.listMoveDirs(futureSuffix)
		if err != nil {
			return nil, &DirError{d.id, err}
		}
		for _, f := range list {
			if f.Stream.Topic.IsZero() { // The creation of the copy was interrupted.
				if err := d.discard(&f, futureSuffix); err != nil {
					return nil, &DirError{d.id, err}
				}
				continue
			}
			knows := func(d *Dir) bool { return d.logs[f.Stream] != nil || d.list.streams[f.Stream] != "" }
			if all = append(all, f); !slices.ContainsFunc(dirs, knows) {
				d.list.streams[f.Stream], d.list.torn = f.Topic, true
				d.recordUnused(copyName(&f, futureSuffix), "this is an incomplete copy from an interrupted move, "+
					"and the log directory with the complete partition is missing: restore that log directory, "+
					"or let other brokers lead the partition")
			}
		}
	}
	return all, nil
}
