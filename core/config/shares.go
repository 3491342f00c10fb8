package config

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core/image"
)

// Shares is the broker's configuration for share groups.
type Shares struct {
	MaxSize           int // members of one group
	MaxSessions       int // share sessions on this broker
	InitializeRetryMs int64

	StateTopic         TopicSize
	InSync             int16
	SegmentBytes       int64
	WriteTimeoutMs     int64
	UpdatesPerSnapshot int
	ColdSnapshotMs     int64
	PruneMs            int64

	defaults ShareGroup
}

// OffsetReset is where a share group starts in a partition for which it has no start offset.
type OffsetReset uint8

// The values of share.auto.offset.reset.
const (
	ResetLatest OffsetReset = iota
	ResetEarliest
	ResetByDuration
)

// ShareGroup is the effective configuration of one share group.
type ShareGroup struct {
	SessionMs   int32
	HeartbeatMs int32
	AssignMs    int32

	LockMs        int32
	DeliveryLimit int16
	MaxLocks      int32
	Reset         OffsetReset
	ResetMs       int64 // the duration of ResetByDuration
	ReadCommitted bool
	Renew         bool

	DeadLetterTopic    string // empty if none is set, or if share.version is below 2
	DeadLetterCopy     bool
	DeadLetterRequired bool

	BackoffMs        int32
	BackoffMaxMs     int32 // at least BackoffMs
	WindowUnfinished bool  // also true if there is a back-off
	DelayMs          int32
}

func (n *Node) readShares(v *values) {
	const replicas = "share.coordinator.state.topic.replication.factor"
	_, replicasSet := v.set[replicas]
	n.Shares = Shares{
		MaxSize:           int(v.long("group.share.max.size")),
		MaxSessions:       int(v.long("group.share.max.share.sessions")),
		InitializeRetryMs: v.long("group.share.initialize.retry.interval.ms"),
		StateTopic: TopicSize{int32(v.long("share.coordinator.state.topic.num.partitions")),
			int16(v.long(replicas)), !replicasSet},
		InSync:             int16(v.long("share.coordinator.state.topic.min.isr")),
		SegmentBytes:       max(v.long("share.coordinator.state.topic.segment.bytes"), segmentLeast),
		WriteTimeoutMs:     v.long("share.coordinator.write.timeout.ms"),
		UpdatesPerSnapshot: int(v.long("share.coordinator.snapshot.update.records.per.snapshot")),
		ColdSnapshotMs:     v.long("share.coordinator.cold.partition.snapshot.interval.ms"),
		PruneMs:            v.long("share.coordinator.state.topic.prune.interval.ms"),
	}
	for i := range shareGroupKeys {
		k := &shareGroupKeys[i]
		value := k.Default
		if k.inheritsFromBroker() {
			value = v.text(brokerKeyFor("", k.Name))
		}
		n.Shares.defaults.set(k.Name, value)
	}
}

// ShareGroupOf returns the configuration of a share group. It ignores invalid stored values and, as Kafka does, clamps
// numbers to this broker's bounds. It parses the group's configs, so cache the result on a hot path.
func ShareGroupOf(node *Node, img *image.Image, group string) ShareGroup {
	g := node.Shares.defaults
	g.AssignMs = node.ShareAssignMs
	for _, e := range img.Config(image.ResourceGroup, group) {
		k, ok := Find(shareGroupKeys, e.Name)
		if !ok {
			continue
		}
		value := k.Read(e.Value)
		if least, most, bounded := GroupBounds(k); bounded {
			if n, err := strconv.ParseInt(value, 10, 32); err == nil {
				g.set(k.Name, strconv.FormatInt(min(max(n, node.Groups.bounds[least]), node.Groups.bounds[most]), 10))
			}
		} else if checkShareValue(k, value) == nil {
			g.set(k.Name, value)
		}
	}
	if img.Feature(image.ShareVersion) < image.ShareDeadLetters {
		g.DeadLetterTopic = ""
	}
	g.BackoffMaxMs = max(g.BackoffMaxMs, g.BackoffMs)
	g.WindowUnfinished = g.WindowUnfinished || g.BackoffMs > 0
	return g
}

// set assigns a validated value to the field for the named config.
func (g *ShareGroup) set(name, value string) {
	number := func() int32 {
		n, _ := strconv.ParseInt(value, 10, 32)
		return int32(n)
	}
	switch name {
	case ShareSession:
		g.SessionMs = number()
	case ShareHeartbeat:
		g.HeartbeatMs = number()
	case ShareAssignInterval:
		g.AssignMs = number()
	case ShareLockDuration:
		g.LockMs = number()
	case ShareDeliveryLimit:
		g.DeliveryLimit = int16(number())
	case ShareMaxLocks:
		g.MaxLocks = number()
	case ShareOffsetReset:
		g.Reset, g.ResetMs, _ = parseOffsetReset(value)
	case ShareIsolation:
		g.ReadCommitted = value == "read_committed"
	case ShareRenew:
		g.Renew = value == "true"
	case ShareDeadLetterTopic:
		g.DeadLetterTopic = value
	case ShareDeadLetterCopy:
		g.DeadLetterCopy = value == "true"
	case ShareDeadLetterRequired:
		g.DeadLetterRequired = value == "true"
	case ShareBackoff:
		g.BackoffMs = number()
	case ShareBackoffMax:
		g.BackoffMaxMs = number()
	case ShareWindow:
		g.WindowUnfinished = value == "unfinished"
	case ShareDeliveryDelay:
		g.DelayMs = number()
	}
}

// checkShareValue validates a share group config that has no minimum and maximum in the broker's configuration.
func checkShareValue(k *Key, value string) error {
	switch value = k.Read(value); k.Name {
	case ShareOffsetReset:
		if _, _, ok := parseOffsetReset(value); !ok {
			return fmt.Errorf("%s must be earliest, latest, or by_duration: followed by an ISO 8601 duration that is "+
				"not negative, such as by_duration:P1DT2H, not %q", k.Name, value)
		}
	case ShareDeadLetterTopic:
		if strings.HasPrefix(value, "__") {
			return fmt.Errorf("%s: DLQ topic name must not start with '__'", k.Name)
		}
	}
	return k.Check(value)
}

func parseOffsetReset(value string) (reset OffsetReset, ms int64, ok bool) {
	if duration, found := strings.CutPrefix(value, "by_duration:"); found {
		ms, ok = parseISODuration(duration)
		return ResetByDuration, ms, ok && ms >= 0
	}
	if value == "earliest" {
		return ResetEarliest, 0, true
	}
	return ResetLatest, 0, value == "latest"
}
