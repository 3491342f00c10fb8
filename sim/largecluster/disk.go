package largecluster

import (
	"fmt"
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/stream"
)

// disk is a node's only log directory. It holds the metadata log, the small files and the names of
// the partitions, which have no records. The core learns of each completed operation after diskDelay.
type disk struct {
	log        metadataLog
	files      map[string][]byte
	partitions []storedPartition
}

type storedPartition struct {
	id    stream.ID
	topic string
}

func (d *disk) store(s contract.Store, shared sharedMemory) {
	if s.Remove {
		delete(d.files, s.Slot.Name)
		return
	}
	if _, is := parseSnapshotName(s.Slot.Name); is {
		s.Bytes = shared.intern(s.Bytes)
	}
	d.files[s.Slot.Name] = s.Bytes
}

func parseSnapshotName(name string) (s contract.Snapshot, ok bool) {
	_, err := fmt.Sscanf(name, contract.SnapshotFolder+"/%020d-%010d.checkpoint", &s.End, &s.Epoch)
	return s, err == nil
}

// recover fills in what a starting node finds on its disk, and returns an event for each partition.
func (d *disk) recover(boot *contract.Boot) (opened []contract.Event) {
	dir := contract.Dir{ID: record.UUID{2, byte(boot.NodeID >> 8), byte(boot.NodeID)}, Free: 1 << 50,
		History: d.files[evidence.HistoryFile]}
	_, err := fmt.Sscanf(string(d.files[contract.CleanMark]), `{"version":0,"brokerEpoch":%d}`, &dir.Epoch)
	dir.Clean = err == nil
	delete(d.files, contract.CleanMark)
	boot.Dirs, boot.Streams = []contract.Dir{dir}, len(d.partitions)
	boot.QuorumState, boot.Metadata = d.files[contract.QuorumStateSlot.Name], *d.log.opened()
	for name, data := range d.files { // any order: sorted below
		if s, is := parseSnapshotName(name); is {
			s.Bytes = int64(len(data))
			boot.Snapshots = append(boot.Snapshots, s)
		}
	}
	slices.SortFunc(boot.Snapshots, func(a, b contract.Snapshot) int { return int(a.End - b.End) })
	for _, p := range d.partitions {
		opened = append(opened, contract.Event{Kind: contract.EvOpened, Stream: p.id,
			Opened: &contract.Opened{Exists: true, Topic: p.topic, Segments: []stream.Segment{{}}}})
	}
	return opened
}

func (p *process) executeDiskOp(op *contract.DiskOp) {
	log, isMetadata := &p.disk.log, op.Stream == stream.Metadata
	complete := func(kind contract.EventKind) {
		ev := contract.Event{Kind: kind, Stream: op.Stream, Generation: op.Generation}
		if isMetadata {
			ev.UpTo = log.end()
		}
		if kind == contract.EvTruncated {
			ev.Opened = log.opened()
		}
		p.deliver(diskDelay, ev)
	}
	switch {
	case op.Kind == contract.DiskSync:
		complete(contract.EvDurable)
	case op.Kind == contract.DiskCheckpoint:
		complete(contract.EvDurable)
		complete(contract.EvCheckpointed)
	case op.Kind == contract.DiskCreate && !isMetadata:
		p.disk.partitions = append(p.disk.partitions, storedPartition{op.Stream, op.Topic})
	case !isMetadata:
		p.fail("the disk model does not support operation %d on the empty partition %v", op.Kind, op.Stream)
	case op.Kind == contract.DiskCreate:
		log.exists = true
	case op.Kind == contract.DiskAppend:
		op.Batch.Stamp()
		log.append(&op.Batch, p.cluster.shared.intern(op.Batch.Data))
		if p.core.Active {
			p.cluster.counts.addBatch(&op.Batch)
		}
		if complete(contract.EvWritten); op.Sync {
			complete(contract.EvDurable)
		}
	case op.Kind == contract.DiskRoll:
		log.active = op.Base
	case op.Kind == contract.DiskTruncate:
		log.truncate(op)
		complete(contract.EvTruncated)
	case op.Kind == contract.DiskDelete:
		log.deleteBelow(op.To)
	default:
		p.fail("the disk model does not support operation %d on the metadata log", op.Kind)
	}
}

func (p *process) executeJob(job *contract.Job) {
	ev := contract.Event{Kind: contract.EvLoaded, Job: job.ID, Loaded: &contract.Loaded{}}
	switch {
	case job.Kind == contract.JobLoad && job.Slot.Name != "":
		rest := p.disk.files[job.Slot.Name][job.Pos:]
		size := 0
		for it := record.Batches(rest); it.Next() && (size == 0 || size+int(it.Batch.Size) <= contract.LoadBytes); {
			size += int(it.Batch.Size)
		}
		ev.Loaded.Bytes = slices.Clone(rest[:size])
	case job.Kind == contract.JobLoad && job.Stream == stream.Metadata:
		for _, b := range p.disk.log.read(job.From, math.MaxInt64, contract.LoadBytes) {
			ev.Loaded.Bytes = append(ev.Loaded.Bytes, b.data...)
		}
	case job.Kind == contract.JobLocate && job.Locate[0].Stream == stream.Metadata:
		found := contract.LocatedPartition{Extents: p.disk.log.locate(&job.Locate[0])}
		ev = contract.Event{Kind: contract.EvLocated, Job: job.ID,
			Located: &contract.Located{Partitions: []contract.LocatedPartition{found}}}
	default:
		p.fail("the disk model does not support job %d on %v", job.Kind, job.Stream)
		return
	}
	p.deliver(diskDelay, ev)
}
