package config

import (
	"cmp"
	"math"
	"strings"

	"odradek/core/base/limit"
	"odradek/core/record"
)

// Metadata is what holds for the metadata log.
type Metadata struct {
	SnapshotBytes  int64 // of log between snapshots
	SnapshotMs     int64 // between snapshots; 0: no matter
	SegmentBytes   int32
	SegmentMs      int64
	RetentionBytes int64
	RetentionMs    int64
}

// LimitScale is the property that sets Node.Limits.
const LimitScale = "internal.limit.scale"

// Quorum is what holds among the controllers.
type Quorum struct {
	Voters        []Voter // rising ids; without controller.quorum.voters a controller itself, else nobody
	Static        bool    // controller.quorum.voters names them
	Bootstrap     []Voter // controller.quorum.bootstrap.servers, without ids
	AutoJoin      bool    // controller.quorum.auto.join.enable
	ElectionMs    int64
	FetchMs       int64
	BackoffMs     int64
	RetryMs       int64
	FetchMaxBytes int32
}

// Voter is one controller of controller.quorum.voters. Host is empty where the node is the only one and needs no address.
type Voter struct {
	ID   record.NodeID
	Host string
	Port int32
}

// Replication is what holds among the replicas of partitions, and between brokers and controller.
type Replication struct {
	HeartbeatMs      int64 // broker.heartbeat.interval.ms
	SessionMs        int64 // broker.session.timeout.ms
	LagMs            int64 // replica.lag.time.max.ms
	WaitMs           int32 // replica.fetch.wait.max.ms
	MinBytes         int32 // replica.fetch.min.bytes
	MaxBytes         int32 // replica.fetch.max.bytes
	ResponseMaxBytes int32 // replica.fetch.response.max.bytes
	BackoffMs        int64 // replica.fetch.backoff.ms
	Rebalance        bool  // auto.leader.rebalance.enable
	RebalanceSeconds int64 // leader.imbalance.check.interval.seconds
	NearestReplica   bool  // replica.selector.class: consumers read from their rack
}

// Cleaner is what holds for compaction.
type Cleaner struct {
	Enabled   bool
	BackoffMs int64
	MapBytes  int64 // log.cleaner.dedupe.buffer.size
	Rate      int64 // bytes a second
}

// Groups is what holds for consumer groups and their committed offsets.
type Groups struct {
	InitialDelayMs      int32
	MinSessionMs        int32
	MaxSessionMs        int32
	MaxSize             int
	ConsumerMaxSize     int
	ConsumerSessionMs   int32
	ConsumerBeatMs      int32
	ConsumerAssignMs    int32
	LargeAbove          int
	RegexRefreshMs      int64
	ClassicOnly         bool             // the consumer protocol is off
	Assignors           []string         // of the consumer protocol, the default first
	bounds              map[string]int64 // of the configs that a single group may have, by the names of the node's keys
	Upgrade, Downgrade  bool             // whether a group with members may go over to the consumer protocol, and back
	MetadataMax         int
	CommitMs            int64
	RetentionMs         int64
	RetentionCheckMs    int64
	Partitions          int32
	Replicas            int16
	ReplicasAreDefaults bool // nobody has set their number
}

// Transactions is what holds for transactional ids.
type Transactions struct {
	MaxTimeoutMs        int32
	TimeoutCheckMs      int64
	ExpirationMs        int64
	ExpiryCheckMs       int64
	Partitions          int32
	Replicas            int16
	ReplicasAreDefaults bool // nobody has set their number
	InSync              int32
	FirstEpoch          int16 // of a new id's producer
}

// Node is a node's configuration.
type Node struct {
	Live

	ProducerStateBytes     int64 // producer.state.max.bytes
	ProducerMinRetentionMs int64 // producer.id.min.retention.ms

	NodeID               record.NodeID
	Broker, Controller   bool // process.roles
	Limits               limit.Scale
	Quorum               Quorum
	Replication          Replication
	Listeners            []Listener // of clients and brokers
	Controllers          []Listener // of listeners, those of the controller
	InterBroker          string     // name of the listener that brokers use among themselves
	Advertised           []Listener // empty: the address the client reached us at
	LogDirs              []string
	MetadataLogDir       string // empty: the first of LogDirs
	Rack                 string // empty: none
	AutoCreateTopics     bool
	DeleteTopics         bool // delete.topic.enable
	IgnoreCase           bool // log.dirs.ignore.case
	NumPartitions        int32
	ReplicationFactor    int16 // 0 if default.replication.factor is not set
	FetchMaxBytes        int32
	RequestMaxBytes      int32
	SocketReceive        int // socket.receive.buffer.bytes; -1: as the system sizes it
	SocketSend           int // socket.send.buffer.bytes, likewise
	QueuedMaxBytes       int64
	PerIP                []HostLimit // max.connections.per.ip.overrides
	MaxIdleMs            int64
	Timeouts             Timeouts
	RefusedLoginMs       int64  // connection.failed.authentication.delay.ms
	Authorizer           bool   // ACLs decide who may do what
	IgnoresACLs          bool   // the operator has turned authorization off
	SuperUsers           string // super.users
	AllowEveryone        bool   // allow.everyone.if.no.acl.found
	FetchSessions        int    // max.incremental.fetch.session.cache.slots
	ProducerCheckMs      int64  // producer.id.expiration.check.interval.ms
	VerifiesTransactions bool   // transaction.partition.verification.enable
	Groups               Groups
	GroupSources         GroupSources
	Transactions         Transactions
	Shares               Shares
	Streams              Streams
	RetentionCheckMs     int64
	WriteBehind          bool  // log.write.behind.enable
	ScrubMs              int64 // log.scrub.days; 0: nothing is scrubbed
	RecoveryPointMs      int64 // log.flush.offset.checkpoint.interval.ms
	HighWatermarkMs      int64 // replica.high.watermark.checkpoint.interval.ms
	QuotaWindowMs        int64 // quota.window.size.seconds
	MutationBurstMs      int64 // controller.quota.window.num times controller.quota.window.size.seconds
	AdminListener        string
	Registry             Registry
	Telemetry            Telemetry
	HTTPProxy            HTTPProxy
	Delegation           *Delegation // nil: there are no delegation tokens
	Metadata             Metadata
	Topic                Topic // what a topic without entries of its own gets

	Tier Tier

	Mirror  Mirror
	Iceberg Iceberg

	topicDefaults   values                   // read once: every topic begins with them
	ownDefaults     values                   // what they are without the metadata log
	ownLive         Live                     // likewise
	ownRetention    retention                // likewise
	statesRetention [len(retentionKeys)]bool // which of these values the configuration sets
	machine         string                   // machineKey
	protocols       map[string]Protocol      // listener.security.protocol.map
	controllerNames []string                 // controller.listener.names
	controllersAt   []Listener               // of advertised.listeners, those of the controller
	given           []Entry                  // as ParseNode got them
	dynamic         dynamic                  // as At found it
}

// WriteBehindKey is the setting that lets a broker keep the tails of its logs in memory (design record 89).
const WriteBehindKey = "log.write.behind.enable"

// ParseNode reads a node's entries. A later entry of a key wins over an earlier one. The error names the key and what to do.
func ParseNode(entries []Entry) (*Node, error) {
	acting, err := checkGiven(entries)
	if err != nil {
		return nil, err
	}
	v, err := parse(NodeKeys, acting)
	if err == nil {
		err = together(&v)
	}
	if err != nil {
		return nil, err
	}
	n := &Node{
		given:            entries,
		machine:          v.text(machineKey),
		NodeID:           record.NodeID(v.long("node.id")),
		Limits:           limit.Scale(v.long(LimitScale)),
		Rack:             v.text("broker.rack"),
		DeleteTopics:     v.flag("delete.topic.enable"),
		IgnoreCase:       v.flag(IgnoreCase),
		AutoCreateTopics: v.flag("auto.create.topics.enable"),
		NumPartitions:    int32(v.long("num.partitions")),
		FetchMaxBytes:    int32(v.long("fetch.max.bytes")),
		RequestMaxBytes:  int32(v.long("socket.request.max.bytes")),
		SocketReceive:    int(v.long("socket.receive.buffer.bytes")),
		SocketSend:       int(v.long("socket.send.buffer.bytes")),
		QueuedMaxBytes:   queuedMost(&v),
		MaxIdleMs:        unbounded(v.long("connections.max.idle.ms")),
		RefusedLoginMs:   v.long("connection.failed.authentication.delay.ms"),
		FetchSessions:    int(v.long("max.incremental.fetch.session.cache.slots")),
		RetentionCheckMs: v.long("log.retention.check.interval.ms"),
		RecoveryPointMs:  max(v.long("log.flush.offset.checkpoint.interval.ms"), 1),
		HighWatermarkMs:  v.long("replica.high.watermark.checkpoint.interval.ms"),
		AdminListener:    v.text("admin.listener"),
		Metadata: Metadata{
			SnapshotBytes:  v.long("metadata.log.max.record.bytes.between.snapshots"),
			SnapshotMs:     v.long("metadata.log.max.snapshot.interval.ms"),
			SegmentBytes:   int32(v.long(v.first("internal.metadata.log.segment.bytes", "metadata.log.segment.bytes"))),
			SegmentMs:      v.long("metadata.log.segment.ms"),
			RetentionBytes: max(v.long("metadata.max.retention.bytes"), -1),
			RetentionMs:    max(v.long("metadata.max.retention.ms"), -1),
		},
	}
	n.ReplicationFactor = int16(n.ownNumber(ReplicationFactorKey))
	n.readProducers(&v)
	n.readTenants(&v)
	n.readAuthorizer(&v)
	n.Live = readLive(&v)
	n.ownLive = n.Live
	n.replicate(&v)
	n.readGroups(&v)
	n.readTransactions(&v)
	n.readShares(&v)
	for _, read := range []func(*values) error{n.identify, n.listen, n.readRegistry, n.readTelemetry, n.readTier,
		n.readMirror, n.readIceberg} {
		if err := read(&v); err != nil {
			return nil, err
		}
	}
	if n.ownDefaults, err = n.defaults(); err == nil {
		n.topicDefaults = n.ownDefaults
		err = cmp.Or(CheckTopic(n, nil), n.checkTierDefaults())
	}
	if err != nil {
		return nil, err
	}
	n.ownRetention, n.statesRetention = n.staticRetention()
	n.Topic, err = ParseTopic(n, nil)
	return n, err
}

func (n *Node) readProducers(v *values) {
	n.ProducerCheckMs = v.long("producer.id.expiration.check.interval.ms")
	n.ProducerStateBytes = v.long("producer.state.max.bytes")
	n.ProducerMinRetentionMs = v.long("producer.id.min.retention.ms")
}

// checkGiven returns the entries of keys that act. The others are looked at: what Kafka refuses is refused.
func checkGiven(entries []Entry) ([]Entry, error) {
	acting := make([]Entry, 0, len(entries))
	for _, e := range entries {
		k, acts := Known(e.Key)
		switch {
		case k == nil:
			if err := checkUnknownKey(e.Key, entries); err != nil {
				return nil, err
			}
		case isListenerOrProviderKey(e.Key): // looked at when the listener is opened (core/security)
		case acts:
			acting = append(acting, e)
		default:
			if err := k.Check(e.Value); err != nil {
				return nil, &KeyError{e.Key, err}
			}
		}
	}
	return acting, nil
}

// together checks values that are right one by one, by Kafka's rules.
func together(v *values) error {
	queued, largest := v.long("queued.max.request.bytes"), v.long("socket.request.max.bytes")
	if _, given := v.set["queued.max.request.bytes"]; given && queued > 0 && queued < largest {
		return keyErr("queued.max.request.bytes", "queued.max.request.bytes=%d must be at least "+
			"socket.request.max.bytes=%d, or the broker could never read the largest request", queued, largest)
	}
	if wait, lag := v.long("replica.fetch.wait.max.ms"), v.long("replica.lag.time.max.ms"); wait > lag {
		return keyErr("replica.lag.time.max.ms", "replica.lag.time.max.ms=%d must be at least "+
			"replica.fetch.wait.max.ms=%d, or followers of an idle partition would leave the ISR", lag, wait)
	}
	if v.long("max.connections.per.ip") == 0 && v.text("max.connections.per.ip.overrides") == "" {
		return keyErr("max.connections.per.ip", "max.connections.per.ip=0 blocks all clients; list the allowed "+
			"addresses in max.connections.per.ip.overrides")
	}
	if v.flag(DemotedKey) {
		return keyErr(DemotedKey, "the controller cannot read broker.demoted=true from a node's configuration; "+
			"remove it, and run: odradek broker demote ID")
	}
	return checkGroupConsistency(v)
}

// queuedMost is queued.max.request.bytes, whose default gives way to a larger request.
func queuedMost(v *values) int64 {
	if n := v.long("queued.max.request.bytes"); n > 0 {
		return max(n, v.long("socket.request.max.bytes"))
	}
	return -1
}

// scrubMs is log.scrub.days, from a millisecond to a hundred years where it is on.
func scrubMs(v *values) int64 {
	billionths := min(v.decimal("log.scrub.days", 9), 36_500e9)
	if billionths <= 0 {
		return 0
	}
	return max(billionths*864/10_000, 1)
}

// unbounded is a time where a negative one means for ever.
func unbounded(ms int64) int64 {
	if ms < 0 {
		return math.MaxInt64
	}
	return ms
}

// identify sets who the node is and where its data lie.
func (n *Node) identify(v *values) error {
	for _, role := range splitList(v.text("process.roles")) {
		switch role {
		case "broker":
			n.Broker = true
		case "controller":
			n.Controller = true
		default:
			return keyErr("process.roles", "process.roles: invalid role %q; expected broker or controller", role)
		}
	}
	if !n.Broker && !n.Controller {
		return keyErr("process.roles", "process.roles is empty; set it to broker, controller or broker,controller")
	}
	if old := v.long("broker.id"); old >= 0 {
		if _, ok := v.set["node.id"]; ok && old != v.long("node.id") {
			return keyErr("broker.id",
				"broker.id=%d conflicts with node.id=%d; remove broker.id, which is the former name of node.id", old,
				v.long("node.id"))
		}
		n.NodeID = record.NodeID(old)
	}
	if err := n.setBootstrap(v); err != nil {
		return err
	}
	if err := n.setVoters(v.text("controller.quorum.voters")); err != nil {
		return err
	}
	n.ScrubMs, n.WriteBehind = scrubMs(v), v.flag(WriteBehindKey)
	if n.LogDirs = splitList(v.text("log.dirs")); len(n.LogDirs) == 0 {
		n.LogDirs = splitList(v.text("log.dir"))
	}
	n.MetadataLogDir = strings.TrimSpace(v.text(MetadataLogDirKey))
	return n.CheckCordoned(v.text(CordonedLogDirs))
}

// defaults are what topics get by the node's own configuration, each from the key that gives it.
func (n *Node) defaults() (values, error) {
	out := make([]Entry, 0, len(topicSynonyms))
	for _, s := range topicSynonyms {
		k, _ := Find(NodeKeys, s[1])
		if first := n.synonyms(k)[0]; k.Name != MinInsync || first.Source != FromDefault { // see Topic.MinInsyncUnset
			out = append(out, topicDefaultOf(s[0], first.acting()))
		}
	}
	v := values{TopicKeys, make(map[string]string, len(out))}
	return v, v.take(out, (*Key).checkStored)
}

// topicDefaultOf is the topic config that a value of the node gives. A node may say any number below 0 for a time, a topic only one.
func topicDefaultOf(topicKey, value string) Entry {
	if topicKey == "retention.ms" && strings.HasPrefix(value, "-") {
		value = "-1"
	}
	return Entry{topicKey, value}
}

// MadeByUse is what a topic gets that clients make by using it: what this node's own configuration
// says, and -1 where that says nothing, for the controller to decide.
func (n *Node) MadeByUse() (partitions int32, replicas int16) {
	partitions, replicas = -1, -1
	for _, e := range n.given {
		switch e.Key {
		case "num.partitions":
			partitions = n.NumPartitions
		case "default.replication.factor":
			replicas = n.ReplicationFactor
		}
	}
	return partitions, replicas
}

func splitList(s string) []string {
	var out []string
	for part := range strings.SplitSeq(s, ",") {
		if part = strings.TrimSpace(part); part != "" {
			out = append(out, part)
		}
	}
	return out
}

// readTenants reads the keys of quotas and delegation tokens.
func (n *Node) readTenants(v *values) {
	n.QuotaWindowMs = v.long("quota.window.size.seconds") * 1000
	burst := v.long("controller.quota.window.num") * v.long("controller.quota.window.size.seconds")
	n.MutationBurstMs, n.Delegation = min(burst, 3600)*1000, readDelegation(v)
}
