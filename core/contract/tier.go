package contract

import (
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
)

// TierKind determines which fields of a TierJob and of its TierDone apply. The comment of each kind lists the input
// fields and then, after "Result:", the output fields. Every job sets Store. A job that sets Pointer also sets Stream.
type TierKind uint8

// These are the jobs that use the object store or the read cache. Recordings store the numbers, so add new kinds at the
// end.
//
// A job that returns a Pointer has written a manifest, and the result is the job's Pointer with the next Sequence. Such
// a job derives the names of its objects from Epoch and Random, and drops the objects that are entirely below
// Pointer.LogStart. The new manifest lists the objects that it supersedes, including the previous manifest, as pending
// deletions. For each partition, the core runs at most one job that writes or deletes, and none while a proposed
// pointer is uncommitted.
//
// In these comments, a point is a restore point, and a borrowed object belongs to the backup that a topic was restored
// from.
const (
	// TierCheck reads the owner object and the conflict object. Result: Token (zero if there is no owner object),
	// Conflict, and Keys (the configured encryption keys). If All is set, it also returns Point, the highest point
	// number in the store that is not below the job's Point.
	TierCheck TierKind = iota + 1
	// TierOwn writes Token to the owner object. With All, it then removes the conflict object.
	TierOwn
	// TierConflict writes the conflict object.
	TierConflict

	// TierUpload stores each of Ranges as one object, and adds them to the manifest with Epochs. Now is their time if
	// they have no timestamps. With All, they replace all earlier objects, and the first range begins the log. Offsets
	// between Pointer.End and the first range count as damaged. With Alone, the producer state omits corrupt batches.
	// Result: Pointer, Bytes.
	TierUpload
	// TierExpire drops the first object repeatedly, as long as it is older than Before or the dropped sizes add up to
	// at most Excess. The log start moves to the end of the last dropped object. If All is set, it drops all objects.
	// A positive Offset keeps the objects that end above both it and the log start. Result: Pointer.
	TierExpire
	// TierPurge deletes the pending deletions of a manifest and of all its predecessors, oldest first. That manifest is
	// Pointer's or, if Point is not 0, the one that this restore point has for the partition. It does nothing if the
	// point lacks the partition or cannot be read, or if the Sequence of that pointer is not above Purged. It never
	// deletes a borrowed object. Result: Purged.
	TierPurge
	// TierAudit compares the partition's prefix with its manifest. It reads the whole object that holds Offset, unless
	// that is NoOffset. It uploads missing and corrupt objects again if Ranges, which the local log has, cover them,
	// and otherwise records them as damaged. It rebuilds a lost manifest from the objects that agree with Epochs. With
	// Review, it first adopts the objects that continue the log. It deletes nothing. It stores empty objects for the
	// offsets in Accepted that no object covers.
	// Result: Pointer (zero if the manifest has not changed), Lost, Audit.
	TierAudit
	// TierDropTopic deletes the objects of the topic Stream.Topic. Result: Count.
	TierDropTopic

	// TierRead downloads the chunk of Pointer that holds Offset, verifies it, and stores it as the cache file File.
	// Result: Chunk.
	TierRead
	// TierEvict removes the cache file File. Pinned extents stay readable.
	TierEvict
	// TierFindTime finds the first record from Pointer.LogStart on and below Offset whose timestamp is not below
	// Before. Result: Found, whose Offset is NoOffset if there is none.
	TierFindTime
	// TierLoadState reads the leader epochs below the end of the object that holds Offset, and the producers at that
	// end. Objects that came from a restore have no producers. With All, it reads only the epochs, all of them.
	// Result: State, Offset (that end).
	TierLoadState

	// TierPack uploads the pack Pack with Cuts. Result: Bytes.
	TierPack
	// TierWritePoint writes the object of the point Backup.Number, and the catalog of Image if the catalog has changed.
	// A partition of Streams that is in no pack keeps its cut from the point Backup.Newest, which makes the new point
	// partial. The job fails with TierMissing if the point would refer to an object that does not exist. It checks all
	// packs, and the segment objects of some partitions starting at Cursor (of all partitions if All is set). The owner
	// object must contain one of Tokens. Result: Stored; Cursor, for the next point; Count, the number of offsets that
	// audits have found to be lost.
	TierWritePoint
	// TierExpirePoints deletes the points whose number is below Point. It then deletes the packs and catalogs that
	// cannot be referenced by a remaining point or by a point numbered Backup.Number or higher. Result: Point, the
	// oldest remaining point, or 0.
	TierExpirePoints
	// TierAdopt writes a manifest that borrows the objects which Restore.Source has for the partition. Result: Pointer.
	TierAdopt
	// TierCopy replaces some of the oldest borrowed objects with server-side copies. Result: Pointer, Bytes.
	TierCopy
	// TierRestore reads about one chunk of the partition of Restore.Source from Offset on. Result: Batches.
	TierRestore

	// TierSurvey compares the store as a whole with the metadata. Result: Count, which is 0 if the store has nothing of
	// this cluster; Point, the highest point number from the job's Point on; Streams; Keys, as for TierCheck; and
	// UnknownKey, if the owner object cannot be decrypted.
	TierSurvey
	// TierSweep deletes unreferenced objects of Epoch and earlier epochs, if it can prove that they do not hold the
	// last copy of a record. An object qualifies if Pointer's objects or the local log (Ranges) contain the same
	// batches, or if it is below the log start and its epoch is not below Pointer.Fence. If All is set, no proof is
	// required. The job deletes nothing that Point or a later restore point may refer to. Result: Audit, and Count, the
	// number of deleted objects.
	TierSweep
	// TierConfirm checks that Pointer's objects for Ranges[0] exist in the store. Result: Offset, below which all of
	// them exist. If All is set, the job instead uploads the damaged offsets within Ranges[0], so that the leader's
	// audit finds them.
	TierConfirm
	// TierScrub reads and verifies some of Pointer's objects from Offset on. Result: Offset, where to continue; Bytes.
	TierScrub
	// TierCheckPoint checks the point Point with its catalog and packs. With All, it also reads some of the packs from
	// the point Purged on. Result: Purged, where to continue, or 0; Bytes.
	TierCheckPoint
	// TierCountKeys reads the headers of some objects whose keys follow Cursor. Result: Keys; Cursor, or "" at the end.
	TierCountKeys
	// TierTrim replaces the first object with a copy that lacks the batches below the log start. Result: Pointer (zero
	// if the object has no such batches), Bytes.
	TierTrim
	// TierCheckExpiry checks some of the points from Point up to Purged, beginning at the cut with the index Excess.
	// The records of tiered partitions that a point has in packs, and its successor does not, must be in readable
	// objects of Image's pointers. It reads their footers or, with All, their content. In other partitions, those
	// records must not be recorded as damaged. It skips Streams in Point, and points without a configured key if
	// Streams has the zero ID.
	// Result: Point and Count, the point and the cut at which to continue. A failure names its partition in Stream.
	TierCheckExpiry
)

var tierKindNames = [...]string{"?", "check", "own", "conflict", "upload", "expire", "purge", "audit", "drop-topic",
	"read", "evict", "find-time", "load-state", "pack", "write-point", "expire-points", "adopt", "copy", "restore",
	"survey", "sweep", "confirm", "scrub", "check-point", "count-keys", "trim", "check-expiry"}

// String returns the kind's name.
func (k TierKind) String() string { return tierKindNames[k] }

// TierJob describes a JobTier. It completes with exactly one EvTier event. The job never retries a failed request,
// because the core decides when to retry. The job must not modify the data that its fields point to.
type TierJob struct {
	Kind    TierKind
	Store   record.UUID // tier.Store.ID
	Stream  stream.ID
	Pointer tier.Pointer // as committed
	Epoch   record.Epoch // the leader epoch
	Random  uint64

	All     bool
	Alone   bool // no other replica can repair the log
	Token   record.UUID
	Ranges  []OffsetRange // ascending. Each ends at the end of a local segment
	Epochs  []stream.EpochStart
	Now     record.UnixMillis
	Before  record.UnixMillis
	Excess  int64
	Offset  record.Offset
	File    uint32 // has the bit stream.CachedFile, and is never reused
	Point   int64
	Purged  int64
	Cursor  string
	Tokens  []record.UUID
	Review  *Review
	Discard *Discard

	Accepted []OffsetRange // corrupt offsets whose loss the operator has accepted

	Pack    tier.Pack
	Cuts    []Cut
	Backup  *tier.Backup
	Image   *image.Image // the metadata at the time of the restore point
	Streams []stream.ID  // the partitions that the point should have
	Restore *tier.Restore
}

// Discard makes a confirmation check the start of Ranges[0], which a replica is about to discard. Result: Offset, where
// to continue; Lost, the offsets that have no readable object. With All, the job first uploads those that it may.
type Discard struct {
	// Decided is the offset below which the records are known to be committed and decided.
	Decided record.Offset
	// Closed is the offset below which no transaction is open. If the log, which ends at LogEnd, is a prefix of the
	// stored log, the records below Closed are committed and decided too.
	Closed, LogEnd record.Offset
}

// Review makes an audit look for objects that are newer than the metadata.
type Review struct {
	Scope  tier.Scope
	DryRun bool // change nothing in the store
	Paused bool // deletions are paused, so retention cannot explain a missing object
	// The local log has the offsets from Start up to End. Those below Stable are committed and decided.
	Start, Stable, End record.Offset
	RetentionBytes     int64 // the size limit; the job's Before is the time limit
}

// Audit holds the findings of an audit or a sweep.
type Audit struct {
	Adopted  OffsetRange
	Expiring record.Offset // the topic's retention would delete the adopted offsets below it at once
	Repaired bool          // an object that restore points may refer to was lost

	Unknown     int64         // the number of segment objects that no manifest lists
	UnknownFrom record.Offset // the lowest base offset of these objects
	Fence       record.Epoch  // an epoch above the leader epochs of these objects
	FenceFrom   record.Offset // see tier.Evidence; set only by a review with tier.Behind
	Leftovers   bool          // unreferenced segment objects, manifests or pages exist
	Deferred    bool          // the sweep skipped objects that restore points may refer to
}

// KeyUse counts the objects of an encryption key.
type KeyUse struct {
	ID      uint64 // 0: no encryption
	Objects int64
}

// Cut is one partition of a pack. The point has the partition's offsets from LogStart up to End: those below
// Pointer.End in the manifest's objects, those from From on in this pack, and the rest in earlier packs.
type Cut struct {
	Stream   stream.ID
	Pointer  tier.Pointer
	Epoch    record.Epoch // the leader epoch
	LogStart record.Offset
	From     record.Offset
	End      record.Offset

	// Previous is the latest earlier pack with batches of the partition, which end at From. It is zero if this pack
	// needs none. Since is the earliest point whose pack this cut needs.
	Previous tier.Pack
	Since    int64
}

// TierFailure is the reason why a job failed.
type TierFailure uint8

// The failures of a TierJob.
const (
	TierOK TierFailure = iota
	// TierUnavailable: the store has failed or rejected a request, or an object needs a key that is not configured.
	TierUnavailable
	// TierMissing: an object is missing or corrupt. Lost has its offsets, and is empty if it is not a segment object.
	TierMissing
	// TierLocalDamage: the local log of Stream is corrupt at Lost[0].
	TierLocalDamage
	// TierLocalError: the local log no longer has the offsets, or a local file cannot be read or written.
	TierLocalError
)

// TierDone is the result of a TierJob. If the job has failed, only Reason, Stream, Lost and UnknownKey are valid.
type TierDone struct {
	Failure TierFailure
	Reason  string // for operators: the request, the object and the cause. It contains no secrets
	Stream  stream.ID
	Lost    []OffsetRange
	// UnknownKey is set if an object needs an encryption key that is not configured.
	UnknownKey bool

	Token    record.UUID
	Conflict bool
	Pointer  tier.Pointer
	Bytes    int64
	Count    int64
	Purged   int64
	Chunk    Chunk
	Found    LocatedPartition
	State    *LogState
	Offset   record.Offset
	Point    int64
	Stored   tier.Stored
	Audit    Audit
	Keys     []KeyUse
	Streams  []stream.ID
	Cursor   string

	// Batches are consecutive and begin exactly at the job's Offset, or below it if that is the log start. They have
	// no producer IDs: committed transactions have become plain batches, and batches without records stand for
	// aborted transactions, markers and offsets that compaction has removed. The core owns them, and decides nothing
	// by their records, which recordings omit.
	Batches []byte
}

// Chunk describes a cache file. It serves the offsets from Base up to, but not including, Next. The chunks of
// consecutive objects have no gaps between them.
type Chunk struct {
	Base, Next record.Offset
	Bytes      int64
}

// ReadsCache reports whether a JobLocate, JobListBatches or JobDeadLetters needs a file of the read cache. Its other
// partitions are in local logs. A JobDeadLetters names the file in Locate, and asks only for offsets that it has.
func (j *Job) ReadsCache() bool {
	for i := range j.Locate {
		if j.Locate[i].Cached != 0 {
			return true
		}
	}
	return false
}

func (j *Job) printTier(l *line) bool {
	if j.Kind != JobTier {
		return false
	}
	t := j.Tier
	l.word("Tier ")
	l.word(t.Kind.String())
	l.num("job", int64(j.ID))
	if t.Stream != (stream.ID{}) {
		l.stream(t.Stream)
		printPointer(l, &t.Pointer)
		l.num("offset", int64(t.Offset))
	}
	printRanges(l, t.Ranges)
	if t.File != 0 {
		l.num("file", int64(t.File&^stream.CachedFile))
	}
	if t.Point != 0 {
		l.num("point", t.Point)
	}
	if t.All {
		l.word(" all")
	}
	for i := range t.Cuts {
		l.stream(t.Cuts[i].Stream)
		printRanges(l, []OffsetRange{{From: t.Cuts[i].From, To: t.Cuts[i].End}})
	}
	return true
}

func printPointer(l *line, p *tier.Pointer) {
	l.num("pointer", p.Sequence)
	l.num("start", int64(p.LogStart))
	l.num("end", int64(p.End))
}

func printRanges(l *line, ranges []OffsetRange) {
	for _, r := range ranges {
		l.num("from", int64(r.From))
		l.num("to", int64(r.To))
	}
}

func (d *TierDone) print(l *line, job JobID) {
	l.word("TierDone")
	l.num("job", int64(job))
	if d.Failure != TierOK {
		l.num("failure", int64(d.Failure))
		l.quoted("reason", d.Reason)
	}
	printRanges(l, d.Lost)
	if d.Pointer.Sequence != 0 {
		printPointer(l, &d.Pointer)
	}
	if d.Chunk.Bytes != 0 {
		printRanges(l, []OffsetRange{{From: d.Chunk.Base, To: d.Chunk.Next}})
	}
	if d.Conflict {
		l.word(" conflict")
	}
	if d.Count != 0 {
		l.num("count", d.Count)
	}
	d.State.print(l)
	if len(d.Batches) > 0 {
		l.num("batches", int64(len(d.Batches)))
	}
}
