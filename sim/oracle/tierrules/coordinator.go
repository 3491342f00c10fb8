package tierrules

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/tier"
)

// coordination is the state of a broker's cluster-wide work.
type coordination struct {
	causes          int64 // how often the broker has become the coordinator, or was asked for a verification
	checks, counts  int64 // complete checks of the newest point, and complete counts of the keys
	verify          bool  // the operator waits for a check of the newest point
	changedAt       int64 // when the broker's role, or whether the cluster borrows objects, last changed
	verifiedAt      int64
	checking, reads bool  // the requested check may be unfinished; it reads all data
	hindered        bool  // the store, the controller or a broker's configuration may have delayed the next point
	requestedPoint  int64 // the lowest point that satisfies the operator's request
	begun, begunAt  int64 // the latest point that the broker has begun. begunAt is 0 if its request was delayed
	checkedBelow    int64 // the points below this one do not have the last copy of a record
	scrubbed        job   // the scrubber's latest job
	keys            []contract.KeyUse
	counting, count map[uint64]int64 // the objects of each key, in the running and in the latest complete count
	countedAt       int64

	packing, packingAt int64    // the latest point that has reached Packing with this broker, and when
	completeAt         [2]int64 // when the latest complete point was taken, by the monotonic and by the wall clock
}

// coordinatorOf returns the store coordinator, the unfenced broker with the lowest ID.
func coordinatorOf(img *image.Image) record.NodeID {
	lowest := record.NoNode
	for b := range img.Brokers() {
		if !b.Fenced && (lowest < 0 || b.ID < lowest) {
			lowest = b.ID
		}
	}
	return lowest
}

func (c *Checker) coordinates(img *image.Image) bool { return coordinatorOf(img) == c.self }

// allPointsAfter reports whether every restore point, including one in progress, is later than the given one.
func allPointsAfter(b *tier.Backup, point int64) bool {
	return (b.Oldest == 0 || b.Oldest > point) && (b.Phase == tier.Idle || b.Number > point)
}

// horizon returns the point below which all points have been superseded for backup.retention.ms.
func (c *Checker) horizon() (point int64) {
	b := c.img.Backup()
	for _, m := range b.Marks {
		if m.At+c.cfg.BackupRetentionMs <= b.Clock {
			point = m.Point
		}
	}
	return point
}

// droppable returns the deleted topics whose objects this broker must delete as the coordinator.
func (c *Checker) droppable() (topics []record.UUID) {
	b := c.img.Backup()
	for t := range c.img.Tombstones() {
		if c.coordinates(c.img) && allPointsAfter(b, t.Point) && !b.Forked() && (b.Number == 0 || !c.img.Borrows()) {
			topics = append(topics, t.Topic)
		}
	}
	return topics
}

func (c *Checker) completeByWallClock() int64 {
	return c.now - max(int64(c.wall-c.img.Backup().Complete.Time), 0)
}

func (c *Checker) followCoordinator() {
	x, was, is := &c.coordinator, c.before.Backup(), c.img.Backup()
	if c.coordinates(c.img) != c.coordinates(c.before) || c.img.Borrows() != c.before.Borrows() {
		x.causes, x.changedAt, x.begunAt, x.verify = x.causes+1, c.now, 0, false
	}
	if is.Complete != was.Complete {
		x.completeAt = [2]int64{c.completeByWallClock(), c.completeByWallClock()}
		if x.packing == is.Complete.Number {
			x.completeAt[0] = x.packingAt
		}
	}
	if is.Number != x.packing && is.Phase >= tier.Packing && slices.Contains(is.Brokers, c.self) {
		x.packing, x.packingAt = is.Number, c.now
	}
	x.hindered = x.hindered && is.Newest == was.Newest || c.img.BrokerWithoutBackup() != nil
	x.verify = x.verify && is.Newest.Number != 0 && !is.NewestIsDamaged()
}

func (c *Checker) onCoordinatorResult(j *job) {
	switch x := &c.coordinator; j.Kind {
	case contract.TierDropTopic:
		c.drops[j.Stream.Topic] = append(c.drops[j.Stream.Topic], j)
	case contract.TierCheckExpiry:
		x.checkedBelow = max(x.checkedBelow, j.done.Point)
	case contract.TierCheckPoint:
		if j.done.Purged == 0 {
			x.checks, x.verify = x.checks+1, false
			// The requested check starts from the beginning, whatever job is running.
			x.checking = x.checking && (j.All != x.reads || j.Purged != 0 && j.started <= x.verifiedAt)
		}
	case contract.TierCountKeys:
		if j.Cursor == "" {
			x.counting = map[uint64]int64{}
		}
		for _, k := range j.done.Keys {
			x.counting[k.ID] += k.Objects
		}
		if j.done.Cursor == "" {
			x.counts, x.count, x.countedAt = x.counts+1, x.counting, c.now
		}
	}
}

func (c *Checker) mayCheckPoint(j *job) {
	x, b := &c.coordinator, c.img.Backup()
	c.require(j.Point == b.Newest.Number && j.Point != 0 && !b.NewestIsDamaged(), j,
		"the newest point exists and is not known to be damaged")
	c.require(x.checks < x.causes+c.scrubPasses(c.readyAt), j, "a new coordinator, a request or a scrub causes it")
	c.require(!j.All || x.checking && x.reads || c.now >= c.scrubResumesAt(), j,
		"only requested work exceeds the scrub rate")
}

func (c *Checker) mayCountKeys(j *job) {
	x := &c.coordinator
	c.require(len(x.keys) > 0 && !c.img.Borrows(), j, "keys are configured, and the cluster borrows no objects")
	c.require(j.Cursor == "" || j.Cursor == c.last[j.Kind].done.Cursor, j, "it continues the previous job")
	c.require(x.counts < x.causes || len(x.keys) > 1 || len(x.count) > 1, j,
		"a new coordinator, a request or a key rotation causes it")
}

func (c *Checker) mayPack(j *job) {
	b := c.img.Backup()
	c.require(b.Phase == tier.Packing && j.Pack.Point == b.Number && j.Pack.Broker == c.self &&
		c.last[j.Kind].Pack.Point != b.Number, j, "a broker uploads one pack for a point, after the cuts")
}

func (c *Checker) mayWritePoint(j *job) {
	b, last := c.img.Backup(), c.last[j.Kind].Backup
	c.require(b.Phase == tier.Writing && j.Backup.Number == b.Number &&
		(last == nil || last.Number != b.Number), j,
		"a point is written once, after the packs")
	c.require(!j.All || c.coordinator.requestedPoint > b.Newest.Number, j, "only a requested point checks all objects")
}

func (c *Checker) mayCheckExpiry(j *job) {
	b := c.img.Backup()
	c.require(0 < b.Oldest && b.Oldest <= j.Point && j.Point < j.Purged && j.Purged <= c.horizon() && !c.img.Borrows(),
		j, "its points exist and have expired, and the cluster borrows no objects")
}

func (c *Checker) mayExpirePoints(j *job) {
	b := c.img.Backup()
	c.require(b.Phase == tier.Idle && !c.img.Borrows(), j, "no point or restore is in progress")
	c.require(0 < b.Oldest && b.Oldest < j.Point && j.Point <= min(c.horizon(), c.coordinator.checkedBelow), j,
		"its points exist, have expired and were checked")
}
