package controller

import (
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/controller/fitness"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// tagFullDirs is a tagged field of BrokerHeartbeat. The request lists the sender's full log
// directories, and the response lists those of all brokers. An entry is a broker id (int32) and a
// directory id. Apache Kafka and earlier releases ignore the field. If absent, the list is empty.
const tagFullDirs uint32 = 10_010

const fullDirBytes = 4 + len(record.UUID{})

// FullDir identifies a full log directory. The id image.DirUnassigned means that all of the
// broker's directories are full, so a replica is in a full one even if its directory is unknown.
type FullDir struct {
	Broker record.NodeID
	Dir    record.UUID
}

// FullDirs is a list of full log directories. It is not stored in the metadata log, where it would become stale under a
// controller that does not maintain it. Instead, every heartbeat repeats it. See design record 39.
type FullDirs []FullDir

// ReadFullDirs returns the list in the tagged fields of a heartbeat or of its response.
func ReadFullDirs(tags *kmsg.Tags) (dirs FullDirs) {
	tags.Each(func(tag uint32, b []byte) {
		if tag != tagFullDirs || len(b)%fullDirBytes != 0 {
			return
		}
		for entry := range slices.Chunk(b, fullDirBytes) {
			dirs = append(dirs, FullDir{record.NodeID(binary.BigEndian.Uint32(entry)), record.UUID(entry[4:])})
		}
	})
	return dirs
}

// Tag adds the list to tagged fields, unless it is empty.
func (f FullDirs) Tag(tags *kmsg.Tags) {
	var b []byte
	for _, d := range f {
		b = append(binary.BigEndian.AppendUint32(b, uint32(d.Broker)), d.Dir[:]...)
	}
	if b != nil {
		tags.Set(tagFullDirs, b)
	}
}

// Contains reports whether a broker's directory is full.
func (f FullDirs) Contains(broker record.NodeID, dir record.UUID) bool {
	if dir == image.DirMigrating {
		dir = image.DirUnassigned
	}
	return slices.Contains(f, FullDir{broker, dir})
}

// brokerFull reports whether all directories of a broker are full.
func (f FullDirs) brokerFull(broker record.NodeID) bool {
	return f.Contains(broker, image.DirUnassigned)
}

// FullDirs returns the full directories that brokers have reported to this controller.
func (v *Sessions) FullDirs() FullDirs {
	if v == nil {
		return nil
	}
	return v.full
}

// applyFullDirs processes the full directories in a heartbeat, and lists the full directories of all brokers in the
// response. If the broker's list has changed, it returns the records that move leadership and shrink ISRs, and the
// metadata image with these records applied.
func (s *State) applyFullDirs(img *image.Image, req *kmsg.BrokerHeartbeatRequest,
	response *kmsg.BrokerHeartbeatResponse) ([]image.Record, *image.Image) {
	id := record.NodeID(req.BrokerID)
	reported := slices.DeleteFunc(ReadFullDirs(&req.UnknownTags), func(d FullDir) bool { return d.Broker != id })
	var previous, others FullDirs
	for _, d := range s.Sessions.full {
		if d.Broker == id {
			previous = append(previous, d)
		} else if _, registered := img.Broker(d.Broker); registered {
			others = append(others, d)
		}
	}
	if slices.Equal(previous, reported) {
		s.Sessions.full.Tag(&response.UnknownTags)
		return nil, img
	}
	s.Sessions.full = append(others, reported...)
	s.Sessions.full.Tag(&response.UnknownTags)
	records := s.AvoidUnfit(img)
	return records, s.newElection(img, records...).img
}

// isFull reports whether a replica of the partition d is in a full log directory.
func (e *election) isFull(d *draft, id record.NodeID) bool { return e.full.Contains(id, d.dirOf(id)) }

// removeFullFromISR removes the replicas in full log directories from the ISR if the other replicas satisfy
// min.insync.replicas. Otherwise they stay in the ISR. Removing them would not make the partition writable, and would
// block offset commits and transaction markers, for which they still have space. A full disk therefore never moves a
// replica to the ELR.
//
// It reports whether the leader epoch must be raised to redirect consumers away from a removed follower.
func (e *election) removeFullFromISR(t *image.Topic, d *draft) (redirect bool) {
	if len(e.full) == 0 || d.leader == record.NoNode || e.isFull(d, d.leader) {
		return false
	}
	rest := slices.DeleteFunc(slices.Clone(d.isr), func(id record.NodeID) bool { return e.isFull(d, id) })
	if len(rest) < e.minISR(t, len(d.replicas)-len(d.adding)) {
		return false
	}
	for _, id := range except(d.isr, rest) {
		redirect = redirect || e.mustRedirectConsumers(t, d.p, ask{leaves: &id})
	}
	d.isr = rest
	return redirect
}

// checkSpace rejects a reassignment that adds a replica on a broker without free space. Such a
// reassignment could not finish.
func (e *election) checkSpace(p *image.Partition, target []record.NodeID) *Problem {
	for _, id := range except(target, p.Replicas) {
		if e.full.brokerFull(id) {
			return problem(errcode.InvalidReplicaAssignment, "The manual partition assignment includes broker %d, "+
				"but all its log directories are full. Free disk space there, or choose another broker.", id)
		}
	}
	return nil
}

// avoidUnfit changes the placement of partitions with the given replication factor. It uses only as many ranks as it
// needs for enough replicas and racks. It treats the brokers below the best rank like fenced ones: they come last in
// their rack, and are not preferred leaders.
func (w *placer) avoidUnfit(rank func(record.NodeID) fitness.Rank, factor int) {
	best := fitness.Healthy
	for best < fitness.Full && !w.suffices(rank, best, 1) {
		best++
	}
	worst := best
	for worst < fitness.Offline && !w.suffices(rank, worst, factor) {
		worst++
	}
	w.able = 0
	for _, r := range w.racks {
		if best < worst && worst < fitness.Full { // a broker that works is better than a fenced one
			r.fenced.ids = nil
		}
		for _, id := range r.unfenced.ids {
			if best < rank(id) && rank(id) <= worst {
				r.fenced.ids = append(r.fenced.ids, id)
			}
		}
		r.unfenced.ids = slices.DeleteFunc(r.unfenced.ids, func(id record.NodeID) bool { return rank(id) > best })
		w.able += len(r.unfenced.ids)
	}
}

// suffices reports whether the unfenced brokers up to a rank provide enough replicas and racks.
func (w *placer) suffices(rank func(record.NodeID) fitness.Rank, worst fitness.Rank, factor int) bool {
	brokers, racks := 0, 0
	isWorse := func(id record.NodeID) bool { return rank(id) > worst }
	for _, r := range w.racks {
		n := len(slices.DeleteFunc(slices.Clone(r.unfenced.ids), isWorse))
		brokers, racks = brokers+n, racks+min(n, 1)
	}
	return brokers >= factor && racks >= min(factor, len(w.racks))
}

// avoidUnfitInNewPartitions moves the leadership and the ISR of new partitions away from unfit replicas. It
// modifies the partition records in place, before they are written.
func (s *State) avoidUnfitInNewPartitions(img *image.Image, records []image.Record) {
	if !s.newElection(img).anyUnfit() {
		return
	}
	e := s.newElection(img, records...)
	for _, r := range records {
		p, ok := r.(*image.PartitionRecord)
		if !ok {
			continue
		}
		t, _ := e.img.TopicByID(p.TopicID)
		d := newDraft(t.Partitions[p.PartitionID])
		e.elect(t, d, ask{})
		e.removeFullFromISR(t, d)
		e.removeDemotedFromISR(t, d)
		p.Leader, p.Isr = d.leader, d.isr
	}
}
