package metadata

import (
	"slices"

	"odradek/core/cluster/quorum"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/controller/demotion"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// ConfigResource is a resource whose configs a batch changes.
type ConfigResource struct {
	Kind image.ResourceType
	Name string
}

// configured enters what an applied batch configures: the topics named, or what topics get by
// default.
func (tail *TailBatch) configured(topics *topicSet) {
	for i := range tail.Records {
		set, ok := tail.Records[i].Record.(*image.ConfigRecord)
		if !ok {
			continue
		}
		if at := (ConfigResource{set.ResourceType, set.ResourceName}); len(tail.Configs) == 0 ||
			tail.Configs[len(tail.Configs)-1] != at {
			tail.Configs = append(tail.Configs, at)
		}
		switch set.ResourceType {
		case image.ResourceTopic:
			if t, ok := tail.img.Topic(set.ResourceName); ok {
				topics.add(t.ID)
			}
		case image.ResourceBroker:
			// The registry sets its key with each new schema, and no partition depends on it.
			tail.Defaults = tail.Defaults || set.Name != config.RegistryAssignedKey
		}
	}
}

// TailBatch is a batch of the metadata log that is not known to be committed.
//
// A follower applies it when it commits. A leader applies all of the tail when its leadership
// begins, and each batch that it appends at once: that is its working image, which goes when the
// leadership ends.
type TailBatch struct {
	end     record.Offset
	at      image.At           // of its last record
	Records []positionedRecord // none of a control batch
	bytes   int64
	Back    bool         // read back at a start: nobody hears what it changes
	img     *image.Image // after it, once it is applied
	Topics  []record.UUID
	Configs []ConfigResource
	// Defaults says that the batch changes what topics without entries of their own get.
	Defaults bool
	// Brokers says that it changes who may be in sync.
	Brokers bool
	// Levels says that it finalizes other levels of features.
	Levels bool
	// Pointers are the partitions whose tier pointers it changes.
	Pointers []stream.ID
	// Bounds are the partitions whose bounds of deletion it changes.
	Bounds []stream.ID
	// Tier says that it changes other state of the object store: tier.Store, tier.Backup, tombstones or restores.
	Tier bool
	// Mirrored are the topics whose mirror state it changes.
	Mirrored []record.UUID

	controls []image.Control // of a control batch
}

// decodeBatch decodes a batch whose CRC is known to be good, from an offset on.
func (l *Log) decodeBatch(b *record.Batch, from record.Offset) (TailBatch, error) {
	t := TailBatch{end: b.NextOffset(), bytes: int64(b.Size),
		at: image.At{Offset: b.LastOffset(), Epoch: b.LeaderEpoch, Timestamp: b.BaseTimestamp}}
	records := b.Records(nil, nil)
	for records.Next() {
		r := &records.Record
		at := image.At{Offset: b.BaseOffset + record.Offset(r.OffsetDelta), Epoch: b.LeaderEpoch,
			Timestamp: b.BaseTimestamp}
		if at.Offset < from {
			continue
		}
		if b.Control() { // of LeaderChange the epoch cache knows
			control, err := parseControl(r)
			if err == nil {
				t.controls, err = append(t.controls, control), quorum.Check(control)
			}
			if err != nil {
				return t, err
			}
			continue
		}
		decoded, _, err := image.ParseRecord(r.Value)
		if err == nil {
			err = checkLevel(decoded)
		}
		if err != nil {
			return t, err
		}
		l.noteRegistration(decoded)
		t.Records = append(t.Records, positionedRecord{at, decoded})
	}
	return t, records.Err()
}

// holds takes the image after the batch, and notes what the batch changes for those who act on it
// when it is committed.
func (t *TailBatch) holds(img *image.Image) {
	t.img, t.Configs, t.Pointers, t.Bounds, t.Mirrored = img, nil, nil, nil, nil
	var topics topicSet
	for i := range t.Records {
		switch r := t.Records[i].Record.(type) {
		case *image.RegisterBrokerRecord, *image.BrokerRegistrationChangeRecord, *image.FenceBrokerRecord,
			*image.UnfenceBrokerRecord:
			t.Brokers = true
		case *image.FeatureLevelRecord:
			t.Levels = true
		case *image.TierPointerRecord:
			t.Pointers = append(t.Pointers, stream.ID{Topic: r.TopicID, Partition: r.PartitionID})
		case *image.NoOpRecord:
			for _, p := range r.Bounds {
				t.Bounds = append(t.Bounds, p.ID)
			}
		case *image.MirrorTopicRecord:
			t.Mirrored = append(t.Mirrored, r.TopicID)
		case *image.ClearElrRecord:
			topics.addNamed(img, r.TopicName)
		}
		if id, ok := touchedTopic(t.Records[i].Record); ok {
			topics.add(id)
		}
	}
	t.configured(&topics)
	t.Topics = topics.ids
}

// touchedTopic returns the topic that a record makes, changes or removes.
func touchedTopic(r image.Record) (record.UUID, bool) {
	switch r := r.(type) {
	case *image.TopicRecord:
		return r.ID, true
	case *image.PartitionRecord:
		return r.TopicID, true
	case *image.PartitionChangeRecord:
		return r.TopicID, true
	case *image.RemoveTopicRecord:
		return r.TopicID, true
	}
	return record.UUID{}, false
}

// canApply reports whether a batch of the tail is to be applied: all of a leader's, of others what
// is committed. Whose leadership has not begun, as its epoch is not on the disk yet, is another one
// still: it may never begin, and then nothing ends it, and drops the working image.
func (l *Log) canApply() bool {
	return l.Quorum != nil && l.Applied < len(l.Tail) && l.snaps.reading == nil &&
		(l.Quorum.Active() || l.Tail[l.Applied].end <= l.Quorum.HighWatermark())
}

// ApplySlice applies up to n records of the tail, and reports whether there is anything applied that
// may be committed.
func (l *Log) ApplySlice(n int) bool {
	for n > 0 && l.canApply() {
		t := &l.Tail[l.Applied]
		k := min(n, len(t.Records)-l.appliedRecords)
		for i := range t.Records[l.appliedRecords : l.appliedRecords+k] {
			r := &t.Records[l.appliedRecords+i]
			if err := l.Replayer.Apply(r.Record, r.at); err != nil {
				l.Halt("metadata log: " + err.Error())
				return false
			}
		}
		n -= max(k, 1)
		if l.appliedRecords += k; l.appliedRecords == len(t.Records) {
			if len(t.Records) == 0 {
				l.Replayer.Controls(t.controls)
				l.Replayer.Skip(t.at)
			}
			t.holds(l.Working())
			l.Applied, l.appliedRecords = l.Applied+1, 0
		}
	}
	return l.Applied > 0
}

// LeadershipEnded reports whether this node has ceased to lead since that was asked last.
func (l *Log) LeadershipEnded() bool {
	ended := l.leadershipLost
	l.leadershipLost = false
	return ended
}

// BeginWith sets the records that an empty log begins with, unless bootstrap.checkpoint has set them.
func (l *Log) BeginWith(records []image.Record) {
	if l.bootstrap == nil {
		l.bootstrap = records
	}
}

// BootstrapRecords are what an empty log begins with.
func (l *Log) BootstrapRecords() []image.Record {
	return controller.Bootstrap(l.bootstrap, l.users)
}

// CommitNext moves the committed image over the next batch of the tail that the high watermark
// covers, and returns that, with the image before it; nil: there is none.
func (l *Log) CommitNext() (old *image.Image, t *TailBatch) {
	if l.Quorum == nil || l.Halted || l.committed == l.Applied || l.Tail[l.committed].end > l.Quorum.HighWatermark() {
		return nil, nil
	}
	old, t = l.Committed, &l.Tail[l.committed]
	l.committed++
	l.Committed, t.Tier = t.img, !old.SameTier(t.img)
	l.noteOpen(t)
	if t.endsTier() {
		l.snaps.tierEnd = max(l.snaps.tierEnd, t.end)
	}
	if !t.Back {
		l.snaps.bytes += t.bytes
	}
	return old, t
}

// DropCommitted lets go what CommitNext went over, and reports whether there was anything.
func (l *Log) DropCommitted() bool {
	n := l.committed
	l.Applied -= n
	l.Tail = l.Tail[:copy(l.Tail, l.Tail[n:])]
	l.committed = 0
	return n > 0
}

// noteOpen keeps what a committed batch adds to a metadata transaction that is still open: who must
// go back to the committed image needs it.
func (l *Log) noteOpen(t *TailBatch) {
	for _, r := range t.Records {
		switch r.Record.(type) {
		case *image.BeginTransactionRecord:
			l.openTransaction = append(l.openTransaction[:0], r)
		case *image.EndTransactionRecord, *image.AbortTransactionRecord:
			l.openTransaction = nil
		default:
			if len(l.openTransaction) > 0 {
				l.openTransaction = append(l.openTransaction, r)
			}
		}
	}
}

// dropWorking goes back to the committed image.
func (l *Log) dropWorking() {
	l.Replayer = image.NewReplayer(l.Committed)
	for _, r := range l.openTransaction {
		if err := l.Replayer.Apply(r.Record, r.at); err != nil {
			panic("invariant: cannot reapply committed metadata records: " + err.Error())
		}
	}
	for i := range l.Tail[:l.Applied] {
		l.Tail[i].img = nil
	}
	l.Applied, l.appliedRecords, l.Lead = 0, 0, false
}

// MaybeLead begins a leadership when the working image holds all of the log.
func (l *Log) MaybeLead() {
	if l.Lead && !l.Halted && l.Applied == len(l.Tail) && l.Quorum.Active() {
		l.lead()
	}
}

// lead begins this node's leadership of the metadata log: first of all its LeaderChange, whose
// commit commits everything before it.
func (l *Log) lead() {
	l.Lead = false
	l.stale.wroteFirstRecord = l.stale.wroteFirstRecord || l.Quorum.Ends.Log == 0
	l.appendControls(l.Quorum.FirstControls())
}

// Append makes one atomic batch of records, appends it and replays it into the working image. It
// returns the offset whose commit commits it. Records have the versions of the finalized
// metadata.version. The caller has checked that the quorum is active; after that nothing can fail
// but the directory.
func (l *Log) Append(records []image.Record) record.Offset {
	level := l.Working().Feature(image.MetadataVersion)
	l.builder.Reset(record.PlainSpec(0))
	var value []byte
	for _, r := range records {
		value = encode(value[:0], r, level)
		l.builder.Append(l.Now.Wall, nil, value, nil)
	}
	return l.appendMetadataBatch(records)
}

func (l *Log) appendMetadataBatch(records []image.Record) record.Offset {
	if l.Applied < len(l.Tail) {
		panic("invariant: metadata appended before the whole metadata log was applied")
	}
	b, err := l.builder.Build(nil)
	if err != nil {
		panic("invariant: cannot build a metadata batch: " + err.Error())
	}
	b.Data = slices.Clone(b.Data)
	l.Quorum.RollNext = l.Quorum.RollNext || slices.ContainsFunc(records, image.EndsOwnRecords)
	l.storeMetadata(&b, l.Quorum.Append(&b))
	t := TailBatch{end: b.NextOffset(), bytes: int64(b.Size),
		at: image.At{Offset: b.LastOffset(), Epoch: b.LeaderEpoch, Timestamp: b.BaseTimestamp}}
	if records == nil {
		l.Replayer.Skip(t.at)
	}
	for i, r := range records {
		at := image.At{Offset: b.BaseOffset + record.Offset(i), Epoch: b.LeaderEpoch, Timestamp: b.BaseTimestamp}
		if err := l.Replayer.Apply(r, at); err != nil {
			panic("invariant: cannot apply a metadata record that this controller generated: " + err.Error())
		}
		l.noteRegistration(r)
		t.Records = append(t.Records, positionedRecord{at, r})
	}
	t.holds(l.Working())
	l.Tail = append(l.Tail, t)
	l.Applied++
	return t.end
}

// storeMetadata has the disk append a batch whose offsets are assigned.
func (l *Log) storeMetadata(b *record.Batch, rolled bool) {
	if rolled {
		l.Disk(contract.DiskOp{Kind: contract.DiskRoll, Stream: stream.Metadata, Base: b.BaseOffset})
	}
	l.Quorum.Ring.SetAppendTime(l.NowMs())
	l.stale.lineage.add(b)
	l.logdir.Dirs[contract.MetadataDir].Spend(int64(b.Size))
	l.logdir.BeginWait(contract.MetadataDir, stream.Metadata, b.NextOffset(), demotion.Synced)
	l.Effects.Disk = append(l.Effects.Disk, contract.DiskOp{Kind: contract.DiskAppend, Stream: stream.Metadata,
		Generation: l.Quorum.Generation, Batch: *b, Sync: true})
}

// Working is the image that the controller decides by: committed records and the uncommitted tail.
func (l *Log) Working() *image.Image {
	img, err := l.Replayer.Image()
	if err != nil {
		l.Halt("metadata log: " + err.Error())
		return l.Committed
	}
	return img
}

// HasWork reports whether a slice is left to replay or to apply.
func (l *Log) HasWork() bool { return len(l.replay) > 0 || l.canApply() }
