package scenario

import (
	"fmt"
	"slices"
	"strings"

	"odradek/clientlib/proto"
	"odradek/core/base/limit"
	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/security/access"
	"odradek/sim/simnet"
)

// Purpose tells the generators of one seed apart. Each part of a world draws from its own, so that removing one part does not change what the others draw.
// Invariant: numbers are never given a new meaning.
type Purpose uint64

const (
	ForKnobs    Purpose = 1
	ForNetwork  Purpose = 2
	ForImages   Purpose = 3     // snapshots of the metadata
	ForSession  Purpose = 4     // fetch sessions
	ForRetain   Purpose = 5     // retention
	ForTopUp    Purpose = 6     // faults besides those that kinds draw
	ForLongLife Purpose = 7     // numbers near their end
	ForCluster  Purpose = 8     // the id of a cluster
	ForPeers    Purpose = 9     // options of several nodes
	ForHeal     Purpose = 10    // who stays broken when faults stop
	ForFormat   Purpose = 11    // what a cluster is formatted with
	ForDirs     Purpose = 12    // log directories of several nodes
	ForSeal     Purpose = 13    // when segments begin
	ForFill     Purpose = 14    // zeros that files grow by
	ForDuel     Purpose = 16    // a duel, whole
	ForJournal  Purpose = 19    // the room of journals
	ForTails    Purpose = 26    // write-behind
	ForAims     Purpose = 17    // what aimed blows do
	ForOperator Purpose = 18    // what an operator asks for
	ForGroups   Purpose = 0xc00 // of the options; + 1: what the client does
	ForRights   Purpose = 0xd00 // + client; of the options: of client 0xff
	ForTeams    Purpose = 0xe00 // of groups; + 16: members, + 0x80: their commits
	ForKeeper   Purpose = 0xf00 // of the options; + 1: what the client does
	// of the options; + 0x10: the judge; + 0x20: programs, by the order in which they begin
	ForTxns      Purpose = 0x1000
	ForSpells    Purpose = 20     // when faults fall
	ForKafkas    Purpose = 21     // which broker lives as Kafka's do
	ForEnd       Purpose = 22     // how faults end
	ForIncident  Purpose = 23     // a world that varies a recording
	ForHardships Purpose = 24     // what is asked of coordinators besides faults
	ForProfile   Purpose = 25     // the profile of a seed of All
	ForMeddlers  Purpose = 0x2000 // + meddler
	ForHands     Purpose = 0x2100 // + 2 × its life + hand
	ForRaces     Purpose = 0x2200 // of the options; + 1: which answers are held up
	ForChange    Purpose = 40     // a world whose partitions move, whole
	ForMover     Purpose = 41     // what moves
	ForQuotas    Purpose = 0x1800 // of the options; + 1: who sets them; + 2: tenants
	ForIdle      Purpose = 15     // who restarts while nobody writes
	ForAdmin     Purpose = 0xb00  // + admin
	ForLevels    Purpose = 0xb80  // + admin: what it does to the levels of features; of the options: of admin 0x7f
	ForClient    Purpose = 0x100  // + client
	ForNode      Purpose = 0x200  // + node: delays of the host
	ForDisk      Purpose = 0x300  // + node: what a power loss keeps
	ForIDs       Purpose = 0x400  // + node: ids and seeds
	ForTrims     Purpose = 0xa00  // + client; of the options: of client 0xff
	ForWhole     Purpose = 0x800  // + client: how its machine is set
	ForReads     Purpose = 0x900  // + client: what it does as a reader
	ForAlters    Purpose = 0x600  // + client; of the options: of client 0xff
	ForFault     Purpose = 0x500  // + faultKind
	ForFaults    Purpose = 0x700  // + faultKind: whether and how often
)

func Source(seed uint64, p Purpose) prng.Source { return prng.FromNumber(seed, uint64(p)) }

// Options are what a seed draws before anything happens.
type Options struct {
	Seed     uint64
	Profile  Profile
	Node     []contract.KeyValue // configuration of every node
	Limits   limit.Scale         // of the core and the storage layer
	Nodes    []NodeOptions
	Topics   []TopicOptions
	Clients  []ClientOptions
	Admins   []AdminOptions
	Network  simnet.Weather
	Disk     Delays // of file operations
	Core     Delays // of events on their way to the core
	Downtime Time   // longest time between the end of a process and the next
	Safety   Time   // faults happen until then
	Faults   [FaultKinds]Time
	Spells   FaultPeriods
	Aims     []TargetedFault // blows at what is under way
	// Settles is until when network and disk are healthy and nothing is aimed at: the nodes have found one another by then. 0: from the start all may happen.
	Settles     Time
	Dirs        int // log directories
	Index       Indexing
	Retains     bool  // topics lose what is old or too much
	Deletes     bool  // they do, or lose what a client has deleted
	BrokerFlush int64 // log.flush.interval.messages of brokers but the first node; 0: all nodes have the same configuration
	Eligible    bool  // eligible.leader.replicas.version is 1, as in every new cluster; else it is formatted without
	Stays       bool  // when faults stop, processes that run stay as they are; else the power fails a last time
	SyncAll     int   // a round of more steps is one SyncAll
	Seal        int64 // a segment begins before what is before it is durable if more than so many bytes of that are not; 0: never here
	Fill        int64 // files of busy durable logs grow by up to so many zeros at a time
	Journal     Journal
	Life        LongLife
	Groups      GroupOptions
	Txns        TxnOptions
	Voters      VoterOptions
	Moves       MoveOptions
	Quotas      QuotaOptions
	Disks       DiskOptions
	Storage     StorageOptions
	Registry    RegistryOptions
	Shares      ShareOptions
	Streams     StreamsOptions
	Tier        TierOptions
	Mirror      MirrorOptions
	Iceberg     IcebergOptions
	Healing     HealingOptions
	HalfDead    HalfDeadOptions
	Hardships   StressOptions
	Upgrade     UpgradeOptions
	Operated    bool   // the run has the faults of operators and hostile environments
	FirstBoot   string // the flag that formats a dynamic quorum in such a run; "": the quorum is static

	Tails          Tails
	Race           Race
	ParallelWrites bool // batches are prewritten, as on a node with four or more processors

	PermanentFaults bool // after the fault phase, the workloads must finish on a sufficient subset of the nodes

	FreeInShortage int64 // the bytes that each shortage of disk space leaves; 0: the fault chooses

	DeletesInUse bool // a topic and a group are deleted while clients use them

	Probers bool           // the run has probers, whatever its seed
	Unusual bool           // the workloads use values that are far from the usual ones
	Changes []ConfigChange // in the order in which an operator makes them
}

// LeavesFirst reports whether a node that is to stop serves on until others have taken over what it leads, as the production host has it; else a Stop does it all.
func (o *Options) LeavesFirst() bool { return o.Seed%3 > 0 }

// Indexing is how segments are indexed where a topic does not say otherwise.
type Indexing struct{ Bytes, Interval int32 }

// Delays are drawn between Least and Usual, and with a chance of Slow in a million up to Most.
type Delays struct {
	Least, Usual, Most Time
	Slow               int
}

func (d *Delays) Draw(rng *prng.Source) Time {
	if rng.Chance(d.Slow) {
		return d.Usual + Time(rng.N(uint64(d.Most-d.Usual+1)))
	}
	return d.Least + Time(rng.N(uint64(d.Usual-d.Least+1)))
}

// BrokerCount is how many nodes keep partitions.
func (o *Options) BrokerCount() (n int) {
	for i := range o.Nodes {
		if o.Nodes[i].Broker {
			n++
		}
	}
	return n
}

// VoterCount is how many nodes elect the active controller.
func (o *Options) VoterCount() (n int) {
	for i := range o.Nodes {
		if o.Nodes[i].Voter {
			n++
		}
	}
	return n
}

// Calm makes network and disk healthy, as they must be where progress is demanded: a client whose patience is shorter than the disk is slow may try for ever.
func (o *Options) Calm() {
	o.CalmNetwork()
	o.CalmDisk()
}

func (o *Options) CalmNetwork() {
	n := &o.Network
	n.Slow, n.Usual = 0, min(n.Usual, int64(Millisecond))
}

func (o *Options) CalmDisk() {
	for _, d := range []*Delays{&o.Disk, &o.Core} {
		d.Slow, d.Usual = 0, min(d.Usual, Millisecond)
	}
}

// TopicOptions are one topic's.
type TopicOptions struct {
	Name          string
	Partitions    int32
	FlushMessages int64 // 1: durable
	FlushMs       int64 // flush.ms; 0: not set
	SegmentBytes  int32
	AppendTime    bool
	Compression   string
	Replicas      int    // of each partition; 0: one
	MinInsync     int    // min.insync.replicas; 0: not set
	Inherits      bool   // flush.messages is not set for the topic: the node's default has the same value
	StandsFor     string // a topic of the cluster that is rehearsed
}

// Durable reports whether an acknowledged record of the topic survives a power loss.
func (t *TopicOptions) Durable() bool { return t.FlushMessages == 1 }

// ClientOptions are one client's.
type ClientOptions struct {
	Topic         int
	Idempotent    bool
	Acks          int16
	InFlight      int
	Codec         record.CodecID
	BatchMax      int
	Batches       int
	Timeout       Time  // after which the client drops the connection
	TimeoutMs     int32 // what it gives the broker
	Versions      Versions
	MinBytes      int32
	MaxBytes      int32
	MaxWaitMs     int32
	Churn         int  // topics made and deleted besides
	Recreates     bool // power losses follow the appends to those topics
	Alters        int  // changes of the topic's configs and partitions
	Trims         int  // deletions of the topic's first records, and looks at where it begins
	Rights        int  // changes of what a guest may do with the topic
	Keeps         int  // what it does with a compacted topic of its own
	Elects        Time // longest time between two requests that first replicas lead; 0: none
	Sessions      bool // it reads in fetch sessions
	Reset         proto.Reset
	Linger        Time
	BatchSize     int
	BufferMemory  int64
	FirstSequence int32
}

// Versions are the highest that a client sends requests in.
type Versions struct{ Produce, Fetch, ListOffsets, Metadata int16 }

// Pick returns one of list.
func Pick[T any](rng *prng.Source, list ...T) T { return list[rng.IntN(len(list))] }

// drawSeal draws when a segment begins before what is before it is durable: always where anything is not, by size, or never.
func drawSeal(seed uint64) int64 {
	rng := Source(seed, ForSeal)
	return Pick[int64](&rng, 1, 1, 400, 0)
}

// Journal says how a directory keeps its journal.
type Journal struct {
	Part  int64 // bytes of each part; below zero: there is none
	Least int   // logs of a round that goes there
}

// drawJournal draws how soon a journal's room is used again. Rounds of one log, which are most here, go there in three seeds of four.
func drawJournal(seed uint64) Journal {
	rng := Source(seed, ForJournal)
	return Journal{Part: Pick[int64](&rng, 350, 1500, 1<<20, -1), Least: Pick(&rng, 1, 1, 1, 2)}
}

// Between draws from lo to hi, both included.
func Between(rng *prng.Source, lo, hi int) int { return lo + rng.IntN(hi-lo+1) }

// Draw returns the options of a seed.
func Draw(seed uint64, p Profile) Options {
	o := drawAll(seed, p)
	o.ParallelWrites, o.Tails = hasParallelWrites(seed), drawTails(seed)
	generateRace(&o)
	suitSettingsToFaults(&o)
	generateUnusualValues(&o)
	return o
}

// hasParallelWrites selects half of the seeds. Each block of 500 prefers one write path, and every seventh seed takes
// the other, so that a short sweep runs both.
func hasParallelWrites(seed uint64) bool { return (seed%1000 >= 500) != (seed%7 == 6) }

func drawAll(seed uint64, p Profile) Options {
	if derive := p.spec().derive; derive != nil {
		return derive(seed, p)
	}
	o := draw(seed, p)
	if p.Name == Swarm {
		return addSwarmTraits(o)
	}
	if p.Name == HalfDead {
		return o
	}
	end := Source(seed, ForEnd)
	o.Stays = end.IntN(2) == 0
	if p.Like == nil {
		generateStress(&o)
		generateSettings(&o)
		generateLimits(&o)
		generateExtras(&o)
		generateStreams(&o)
		generateRecreation(&o)
		generatePermanentFaults(&o)
	}
	return o
}

func draw(seed uint64, p Profile) Options {
	if p.Like != nil {
		return generateIncident(seed, p)
	}
	return p.spec().generate(seed, p)
}

// drawOneNode generates the options of a single-node cluster.
func drawOneNode(seed uint64, p Profile) Options {
	rng := Source(seed, ForKnobs)
	o := Options{Seed: seed, Profile: p}
	flush := Pick[int64](&rng, 1, 1, 1, 5, 1<<40)
	// small, so that indexes get full
	o.Index = Indexing{Bytes: Pick[int32](&rng, 1000, 1000, 100), Interval: Pick[int32](&rng, 300, 300, 1)}
	o.Node = []contract.KeyValue{{Key: "auto.create.topics.enable", Value: "false"}, {Key: "log.flush.interval.messages", Value: fmt.Sprint(flush)},
		{Key: "fetch.max.bytes", Value: Pick(&rng, "1024", "57671680")},
		{Key: "log.index.size.max.bytes", Value: fmt.Sprint(o.Index.Bytes)}, {Key: "log.index.interval.bytes", Value: fmt.Sprint(o.Index.Interval)}}
	for i := range Between(&rng, 1, 2) {
		t := drawTopic(&rng, i)
		if t.Inherits {
			t.FlushMessages = flush
		}
		o.Topics = append(o.Topics, t)
	}
	for i := range p.clients() {
		c := drawClient(&rng, i%len(o.Topics), p)
		if i > 0 {
			c.Churn = 0 // one client does: the name is its own
		}
		o.Clients = append(o.Clients, c)
	}
	drawDelays(&rng, &o)
	o.Safety = p.safety(&rng)
	o.Nodes = []NodeOptions{{Voter: true, Broker: true, SkewMs: int64(Between(&rng, -30_000, 30_000))}}
	o.Node = append(o.Node, drawSnapshots(seed)...)
	o.Node = append(o.Node, drawSessions(seed, o.Clients)...)
	drawFaults(&o)
	o.Node = append(o.Node, contract.KeyValue{Key: "log.flush.offset.checkpoint.interval.ms",
		Value: Pick(&rng, "60000", "1000", "100")},
		contract.KeyValue{Key: "replica.high.watermark.checkpoint.interval.ms",
			Value: Pick(&rng, "5000", "1000", "100")})
	o.Dirs = Pick(&rng, 1, 1, 2)
	o.SyncAll, o.Seal, o.Fill, o.Journal = Pick(&rng, 16, 1, 3), drawSeal(seed), drawFill(seed), drawJournal(seed)
	drawAlters(&o)
	drawMachines(&o)
	drawRetention(&o)
	drawTrims(&o)
	drawRights(&o)
	generateGroups(&o)
	generateCompaction(&o)
	drawLongLife(&o)
	return o
}

// drawRetention has one seed of three delete what is old or too much. Where a client makes topics and trims them nothing else may.
func drawRetention(o *Options) {
	rng := Source(o.Seed, ForRetain)
	ms, size := Pick(&rng, "-1", "5000", "15000"), Pick(&rng, "-1", "1000", "5000")
	every := Pick(&rng, "200", "1000", "5000")
	if rng.IntN(3) > 0 || slices.ContainsFunc(o.Clients, func(c ClientOptions) bool { return c.Churn > 0 }) {
		return
	}
	o.Retains = true
	o.Node = append(o.Node, contract.KeyValue{Key: "log.retention.ms", Value: ms}, contract.KeyValue{Key: "log.retention.bytes", Value: size},
		contract.KeyValue{Key: "log.retention.check.interval.ms", Value: every},
		contract.KeyValue{Key: "log.segment.delete.delay.ms", Value: Pick(&rng, "0", "3000")})
}

// kindsLeast is how many kinds of faults a seed has at least: with fewer, too little happens.
const kindsLeast = 6

// drawFaults draws which kinds of faults there are and how often each strikes. Each kind draws for itself, so that one more or less shifts no other.
func drawFaults(o *Options) {
	on := 0
	for round := 0; on < kindsLeast; round++ {
		for k := range o.Faults {
			kinds := Source(o.Seed, ForFaults+Purpose(k))
			chance, mean := kinds.IntN(100), o.Safety/Pick[Time](&kinds, 3, 6, 12)
			if o.Faults[k] == 0 && FaultKind(k).strikes(o) && chance < FaultTable[k].percent+20*round &&
				!(round > 0 && FaultKind(k).IsLast()) {
				o.Faults[k] = mean * o.Profile.rare()
				on++
			}
		}
	}
}

// drawDelays draws how fast network, disk and host are.
func drawDelays(rng *prng.Source, o *Options) {
	usual := int64(Pick(rng, 200*Microsecond, Millisecond, 20*Millisecond))
	o.Network = simnet.Weather{Least: int64(50 * Microsecond), Usual: usual, Most: 30 * usual,
		Slow: Pick(rng, 0, 10_000, 100_000), Cut: Pick(rng, 0, 50_000, 300_000)}
	disk := Pick(rng, 100*Microsecond, 2*Millisecond, 20*Millisecond)
	o.Disk = Delays{Least: 10 * Microsecond, Usual: disk, Most: 20 * disk, Slow: Pick(rng, 0, 20_000, 100_000)}
	way := Pick(rng, Microsecond, 50*Microsecond, 3*Millisecond)
	o.Core = Delays{Least: 0, Usual: way, Most: 30 * way, Slow: Pick(rng, 0, 30_000)}
	o.Downtime = Pick(rng, 20*Millisecond, 300*Millisecond, 2*Second)
}

// drawAlters has one seed of three change the configs of one topic while it runs. One client does, and its topic is its own.
func drawAlters(o *Options) {
	rng := Source(o.Seed, ForAlters+0xff)
	if n := Between(&rng, 2, 40); rng.IntN(3) == 0 {
		o.Clients[rng.IntN(len(o.Clients))].Alters = n
	}
}

// drawMachines draws how the clients' machines are set.
func drawMachines(o *Options) {
	for i := range o.Clients {
		c := &o.Clients[i]
		rng := Source(o.Seed, ForWhole+Purpose(i))
		c.Linger = Pick(&rng, 0, 5*Millisecond, 100*Millisecond)
		c.BatchSize = Pick(&rng, 1, 500, 16384)
		c.BufferMemory = Pick[int64](&rng, 1000, 5000, 1<<20) // 1000: it is full now and then
		c.Reset = Pick(&rng, proto.ResetEarliest, proto.ResetEarliest, proto.ResetLatest, proto.ResetNone)
		if old := int16(Between(&rng, 4, 9)); rng.IntN(3) == 0 && !o.meetsZstd(c.Topic) {
			c.Versions.Fetch = old
		}
		c.Versions.ListOffsets = Pick(&rng, 8, 8, int16(Between(&rng, 1, 8)))
		c.Versions.Metadata = Pick(&rng, 12, 12, int16(Between(&rng, 0, 12)))
	}
}

// meetsZstd reports whether a topic may hold batches of a codec that old versions of Fetch cannot carry (KIP-110).
func (o *Options) meetsZstd(topic int) bool {
	return o.Topics[topic].Compression == "zstd" || slices.ContainsFunc(o.Clients, func(c ClientOptions) bool {
		return c.Topic == topic && (c.Codec == record.CodecZstd || c.Alters > 0)
	})
}

// drawSnapshots has two seeds of three write snapshots of the metadata every few records, and most of these clean its log.
func drawSnapshots(seed uint64) []contract.KeyValue {
	rng := Source(seed, ForImages)
	if rng.IntN(3) == 0 {
		return nil
	}
	return []contract.KeyValue{
		{Key: "metadata.log.max.record.bytes.between.snapshots", Value: Pick(&rng, "1", "300", "1000", "3000")},
		{Key: "metadata.log.max.snapshot.interval.ms", Value: Pick(&rng, "0", "100", "500")},
		{Key: "internal.metadata.log.segment.bytes", Value: Pick(&rng, "256", "700", "3000")},
		{Key: "metadata.max.retention.bytes", Value: Pick(&rng, "1", "2000", "5000", "-1")},
		{Key: "metadata.max.retention.ms", Value: Pick(&rng, "-1", "-1", "200")},
	}
}

// drawSessions has half of the seeds read in fetch sessions, some of them where there is room for few.
func drawSessions(seed uint64, clients []ClientOptions) []contract.KeyValue {
	rng := Source(seed, ForSession)
	if rng.IntN(2) == 0 {
		return nil
	}
	for i := range clients {
		clients[i].Sessions = true
	}
	slots := Pick(&rng, "1000", "1000", "1")
	if few := Pick(&rng, "1", "2", "4", "6"); slots == "1" {
		slots = few
	}
	return []contract.KeyValue{{Key: "max.incremental.fetch.session.cache.slots", Value: slots}}
}

// drawFill draws a step for files: as in production, which logs of this size hardly come to, or one that they do.
func drawFill(seed uint64) int64 {
	rng := Source(seed, ForFill)
	return Pick[int64](&rng, 256<<10, 1000, 2000, 6000)
}

func drawTopic(rng *prng.Source, i int) TopicOptions {
	t := TopicOptions{Name: fmt.Sprintf("t%d", i), Partitions: int32(Between(rng, 1, 3)), FlushMessages: 1}
	if rng.IntN(3) == 0 {
		t.FlushMessages = Pick[int64](rng, 5, 1000, 1<<40)
	}
	if !t.Durable() && rng.IntN(2) == 0 {
		t.FlushMs = int64(1 + rng.IntN(100))
	}
	t.SegmentBytes = int32(Between(rng, 300, 2000))
	if rng.IntN(4) == 0 {
		t.SegmentBytes = 1 << 20
	}
	t.AppendTime = rng.IntN(4) == 0
	t.Inherits = rng.IntN(4) == 0
	t.Compression = Pick(rng, "producer", "producer", "producer", "uncompressed", "lz4", "zstd")
	return t
}

func drawClient(rng *prng.Source, topic int, p Profile) ClientOptions {
	c := ClientOptions{Topic: topic, Idempotent: rng.IntN(3) > 0, Acks: -1, InFlight: Between(rng, 1, 5)}
	if !c.Idempotent {
		c.Acks = Pick[int16](rng, -1, -1, 1, 1, 0)
	}
	c.Codec = Pick(rng, record.CodecNone, record.CodecNone, record.CodecGzip, record.CodecSnappy, record.CodecLZ4,
		record.CodecZstd)
	c.BatchMax = Between(rng, 1, 5)
	c.Batches = p.batches(rng)
	c.Timeout = Pick(rng, 400*Millisecond, 2*Second, 5*Second)
	c.TimeoutMs = Pick[int32](rng, 50, 1000, 3000)
	c.Versions.Produce = int16(Between(rng, 7, 11))
	if c.Codec != record.CodecZstd {
		c.Versions.Produce = int16(Between(rng, 3, 11))
	}
	c.Versions.Fetch = int16(Between(rng, 10, 18)) // what zstd needs
	c.MinBytes = p.minBytes(rng)
	c.MaxBytes = Pick[int32](rng, 1, 100, 700, 1<<20)
	c.MaxWaitMs = p.waitMs(rng)
	if churn := Between(rng, 4, 30); topic == 0 && rng.IntN(4) == 0 {
		c.Churn = churn
	}
	return c
}

// courseLines describes the optional steps of a run.
func (o *Options) courseLines() (out []string) {
	if o.Stays {
		out = append(out, "nodes are not restarted when the faults stop")
	}
	if o.PermanentFaults {
		out = append(out, "the nodes that the cluster does not need get permanent faults after the fault phase")
	}
	if o.DeletesInUse {
		out = append(out, "a topic and a group are deleted while clients use them")
	}
	return out
}

// Lines returns the options as text, one line for each part.
func (o *Options) Lines() []string {
	out := []string{fmt.Sprintf("seed=%d profile=%s rate=%s safety=%s downtime<=%s directories=%d", o.Seed, o.Profile.Name, o.Profile.Rate, o.Safety, o.Downtime, o.Dirs)}
	for i := range o.Nodes {
		out = append(out, fmt.Sprintf("n%d %s", i, o.Nodes[i].line()))
	}
	for _, kv := range o.Node {
		out = append(out, "node "+kv.Key+"="+kv.Value)
	}
	out = append(out, fmt.Sprintf("life metadata-end=%d epoch=%d next-producer=%d first-sequence=%d", o.Life.MetadataEnd, o.Life.Epoch, o.Life.NextProducer, o.Life.FirstSequence))
	out = append(out, o.courseLines()...)
	out = append(out, o.Groups.lines()...)
	if o.BrokerFlush > 0 {
		out = append(out, fmt.Sprintf("brokers log.flush.interval.messages=%d", o.BrokerFlush))
	}
	if len(o.Nodes) > 1 && !o.Eligible {
		out = append(out, "formatted without eligible.leader.replicas.version")
	}
	if o.FirstBoot != "" {
		out = append(out, "the controllers keep the flag "+o.FirstBoot)
	}
	out = append(append(out, o.Txns.lines()...), o.unusualLines()...)
	out = append(out, o.Voters.lines()...)
	out = append(append(out, o.Moves.lines()...), o.Healing.lines()...)
	out = append(out, o.Quotas.lines()...)
	out = append(out, o.Disks.lines()...)
	out = append(out, o.Storage.lines()...)
	out = append(append(out, o.Registry.lines()...), o.Iceberg.lines()...)
	out = append(out, o.Shares.lines()...)
	out = append(out, o.Streams.lines()...)
	out = append(append(out, o.Tier.lines()...), o.mirrorLines()...)
	out = append(out, o.upgradeLines()...)
	out = append(append(out, o.Hardships.lines()...), o.HalfDead.lines()...)
	for _, c := range o.Changes {
		out = append(out, fmt.Sprintf("an operator sets %s=%s on %s", c.Key, c.Value, c.Name))
	}
	for _, t := range o.Topics {
		out = append(out, fmt.Sprintf("topic %s partitions=%d flush.messages=%d inherited=%t flush.ms=%d segment.bytes=%d append-time=%t compression=%s replicas=%d min-insync=%d",
			t.Name, t.Partitions, t.FlushMessages, t.Inherits, t.FlushMs, t.SegmentBytes, t.AppendTime, t.Compression, max(t.Replicas, 1), t.MinInsync))
	}
	for i, c := range o.Clients {
		out = append(out, fmt.Sprintf("client c%d topic=%s idempotent=%t acks=%d in-flight=%d codec=%s batches=%d of<=%d timeout=%s timeout.ms=%d "+
			"produce=v%d fetch=v%d list-offsets=v%d metadata=v%d min=%d max=%d wait=%dms churn=%d alters=%d trims=%d rights=%d sessions=%t reset=%v linger=%s batch.size=%d buffer=%d", i, o.Topics[c.Topic].Name, c.Idempotent, c.Acks, c.InFlight, c.Codec, c.Batches, c.BatchMax,
			c.Timeout, c.TimeoutMs, c.Versions.Produce, c.Versions.Fetch, c.Versions.ListOffsets, c.Versions.Metadata, c.MinBytes, c.MaxBytes, c.MaxWaitMs, c.Churn, c.Alters, c.Trims, c.Rights, c.Sessions,
			c.Reset, c.Linger, c.BatchSize, c.BufferMemory))
	}
	for i, a := range o.Admins {
		out = append(out, fmt.Sprintf("admin a%d requests=%d timeout.ms=%d patience=%s levels=%t", i, a.Requests, a.TimeoutMs, a.Patience, a.Levels))
	}
	out = append(out, fmt.Sprintf("network delay=%s..%s..%s slow=%d cut=%d", Time(o.Network.Least), Time(o.Network.Usual), Time(o.Network.Most), o.Network.Slow, o.Network.Cut))
	if o.Race != "" {
		out = append(out, "provoked race: "+string(o.Race))
	}
	out = append(out, o.diskLine())
	out = append(out, fmt.Sprintf("core delay=%s..%s..%s slow=%d", o.Core.Least, o.Core.Usual, o.Core.Most, o.Core.Slow))
	for i, a := range o.Aims {
		out = append(out, fmt.Sprintf("targeted fault %d: %v", i, a))
	}
	var faults []string
	for k, mean := range o.Faults {
		if mean > 0 {
			faults = append(faults, fmt.Sprintf("%s/%s", FaultTable[k].Name, mean))
		}
	}
	if s := o.Spells; s.Every > 0 {
		out = append(out, fmt.Sprintf("faults are injected for %s in every %s, starting after %s",
			s.Length, s.Every, s.First))
	}
	return append(out, "faults "+strings.Join(faults, " "))
}

// drawRights has one seed in six judge by ACLs, while a client gives a guest rights and takes them away.
func drawRights(o *Options) {
	rng := Source(o.Seed, ForRights+0xff)
	if n, who := Between(&rng, 5, 40), rng.IntN(len(o.Clients)); rng.IntN(6) == 0 {
		o.Clients[who].Rights = n
		if o.enableAuthorizer(); o.GroupACLs() {
			o.Clients[who].Rights *= 3 // there are more entries to change
		}
	}
}

// enableAuthorizer turns ACLs on. Clients and nodes that do not authenticate are super users.
func (o *Options) enableAuthorizer() {
	o.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	o.set("super.users", access.Anonymous().String())
	if rng := Source(o.Seed, ForRights+0xfe); rng.IntN(3) > 0 && o.Profile.Release == nil {
		o.set(config.GroupsClaimKey, "groups")
	}
}

// GroupACLs reports whether clients have groups, and ACLs name them.
func (o *Options) GroupACLs() bool { return o.has(config.GroupsClaimKey) }

// drawTrims has one client of one seed in four delete records of its topic.
func drawTrims(o *Options) {
	rng := Source(o.Seed, ForTrims+0xff)
	if n, who := Between(&rng, 3, 20), rng.IntN(len(o.Clients)); rng.IntN(4) == 0 {
		o.Clients[who].Trims = n
	}
	o.Deletes = o.Retains || slices.ContainsFunc(o.Clients, func(c ClientOptions) bool { return c.Trims > 0 })
}
