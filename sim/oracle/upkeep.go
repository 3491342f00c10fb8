package oracle

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// Moves between the directories of a node (M6), and ranges that are mended (M7). That a start finds
// all that was durable, in one folder, is S1 and S5 as ever.

// checkHandovers: a copy takes over only where the committed metadata name its directory. Else the
// loss of that directory would look like a partition that is still to be made.
func (l *Logs) checkHandovers(s *Step) {
	if s.Event.Kind == contract.EvBoot {
		l.dirs = s.Event.Boot.Dirs
	}
	for i := range s.Effects.Disk {
		op := &s.Effects.Disk[i]
		if op.Kind != contract.DiskMove {
			continue
		}
		p := partitionIn(s.image(), op.Stream)
		if to := l.dirs[op.Move.Dir].ID; p == nil || p.DirectoryOf(s.Node) != to {
			l.broken("M6", "%s-%d: %s switched to its copy of the replica in log directory %s before the controller "+
				"had assigned the replica to that directory; partition state: %+v", op.Move.Topic,
				op.Stream.Partition, l.node.Name, to, p)
		}
	}
}

// HandedOver: the new folder has all that the old one had, byte for byte, and a power loss takes
// nothing of it.
func (l *Logs) HandedOver(m *contract.Move, to *Directory) {
	o, disk := l.log(m.Stream), l.node.Disk
	name := fmt.Sprintf("%s-%d", m.Topic, m.Stream.Partition)
	old := fmt.Sprintf("%s%s.%x-moved", disk.Root(int(m.From)), name, m.Name[:])
	o.root, o.pointed = to.Root, -1 // its recovery point comes later
	names, _ := disk.Names(old)
	for _, file := range names {
		disk.Rotten[to.Root+name+"/"+file] = disk.Rotten[disk.Root(int(m.From))+name+"/"+file]
		if !disk.Rotten[to.Root+name+"/"+file] {
			delete(disk.Rotten, to.Root+name+"/"+file)
		}
	}
	if to.Files.Err() != nil || l.damaged(o) {
		return
	}
	kept, _ := disk.DurableNames(to.Root + name)
	was, is := LogFiles(old, names), LogFiles(to.Root+name, kept)
	if !slices.EqualFunc(was, is, func(a, b string) bool {
		had, _ := disk.Peek(a)
		has, _ := disk.DurableData(b)
		rest, begins := bytes.CutPrefix(had, has)
		return BaseOffset(a) == BaseOffset(b) && begins && len(bytes.Trim(rest, "\x00")) == 0
	}) {
		l.broken("M6", "%s: after %s moved the replica to another log directory, the copied files on disk %v differ "+
			"from the original files %v", name, l.node.Name, is, was)
	}
}

// PromisedNothing reports whether nobody counts on what the node has had of a log.
func (l *Logs) PromisedNothing(id stream.ID) bool {
	o := l.logs[id]
	return o == nil || o.deleted || o.promised == 0
}

// Misplaced tells of replicas that have not exactly one folder, in the directory that the metadata
// name, and of what moves have left; "": there is none.
func (l *Logs) Misplaced(img *image.Image) (text string) {
	disk := l.node.Disk
	for dir := range l.dirs {
		names, _ := disk.Names(strings.TrimSuffix(disk.Root(dir), "/"))
		for _, name := range names {
			if strings.HasSuffix(name, "-future") {
				text += fmt.Sprintf("%s should have finished or removed the future replica %s%s (a copy made for a "+
					"move between log directories); ", l.node.Name, disk.Root(dir), name)
			}
		}
		for t := range img.Topics() {
			for i, p := range t.Partitions {
				name := fmt.Sprintf("%s-%d", t.Name, i)
				named := p.DirectoryOf(l.node.ID)
				if has := slices.Contains(names, name); slices.Contains(p.Replicas, l.node.ID) &&
					named != image.DirLost && has != (named == l.dirs[dir].ID) {
					text += fmt.Sprintf("%s: replica %s should exist only in its assigned log directory, but "+
						"directory %s has the replica=%t and the metadata assigns directory %s; ", l.node.Name, name,
						l.dirs[dir].ID, has, named)
				}
			}
		}
	}
	return text
}

// handingOver returns the copy of a partition to which its old folder has handed over; "": none.
func (d *Disk) handingOver(partition string) string {
	for from := range d.dirs {
		names, _ := d.DurableNames(strings.TrimSuffix(d.Root(from), "/"))
		for _, name := range names {
			stem, is := strings.CutSuffix(name, "-moved")
			for to := 0; is && strings.HasPrefix(name, partition+".") && to < d.dirs; to++ {
				if _, there := d.DurableNames(d.Root(to) + stem + "-future"); there {
					return d.Root(to) + stem + "-future"
				}
			}
		}
	}
	return ""
}

// checkMends: what takes the place of a lost batch is committed, so it is the one that was lost.
func (r *Replicas) checkMends(n *replicaNode, s *Step) {
	for i := range s.Effects.Jobs {
		job := &s.Effects.Jobs[i]
		if job.Kind != contract.JobMend {
			continue
		}
		p := r.part(job.Stream)
		for it := record.Batches(job.Mend.Batches); p != nil && p.topic.Durable && it.Next(); {
			if b := BatchOf(&it.Batch); !p.has(b) {
				r.broken("M7", "%s: %s repaired its corrupt log with the uncommitted batch %+v, but may use only "+
					"committed batches", p.name, n.Name, b)
			}
		}
	}
	for i := range s.Effects.Notes {
		if s.Effects.Notes[i].Kind == contract.NoteMended {
			r.checkMended(n, s.Event.Stream, s.Event.Swapped.Segment.Base)
		}
	}
}

// checkMended: a mended segment has every batch that the replica is known to have had in it, and no
// offset is missing between them. Those that it had lost count from now on.
func (r *Replicas) checkMended(n *replicaNode, id stream.ID, base record.Offset) {
	p, l := r.part(id), n.log(id)
	if p == nil {
		return
	}
	folder := n.Disk.FolderOf(p.name)
	names, _ := n.Disk.DurableNames(folder)
	files := LogFiles(folder, names)
	at := slices.IndexFunc(files, func(path string) bool { return BaseOffset(path) == base })
	if at < 0 || at == len(files)-1 {
		return // deleted since
	}
	data, _ := n.Disk.DurableData(files[at])
	next := base
	for it := record.Batches(data); it.Next() && it.Batch.CheckCRC() == nil && it.Batch.BaseOffset == next; {
		b := BatchOf(&it.Batch)
		if i, had := findBatch(l.batches, b.Base); !had {
			l.batches = append(l.batches, b)
			slices.SortFunc(l.batches, func(a, b Batch) int { return cmp.Compare(a.Base, b.Base) })
			l.checked = min(l.checked, i)
		} else if l.batches[i] != b {
			r.broken("M7", "partition %s: node %s repaired the corrupt segment %s with batch %+v, expected batch %+v",
				p.name, n.Name, files[at], b,
				l.batches[i])
		}
		next = b.Next
	}
	if end := BaseOffset(files[at+1]); next != end && !Compacts(r.newest, p.topic.Name) {
		r.broken("M7",
			"partition %s: node %s repaired segment %s, but the segment is intact only up to offset %d, expected %d",
			p.name, n.Name, files[at], next, end)
	}
}

// cameToBeLost reports whether a replica was written down as damaged between two states of its
// partition: what it has claimed ends with the leader epoch.
func cameToBeLost(was, is *image.Partition) bool {
	return slices.ContainsFunc(is.Replicas, func(id record.NodeID) bool {
		return is.DirectoryOf(id) == image.DirLost && was.DirectoryOf(id) != image.DirLost
	})
}
