package scenario

import (
	"fmt"

	"odradek/core/base/prng"
)

// profileSpec is one row of the profile table. Where a field lists several values, each seed picks one of them.
type profileSpec struct {
	name    string
	summary string // for --help

	// generate builds the options of a seed. A profile that modifies the scenario of another profile sets derive
	// instead, and leaves the size fields below unset.
	generate, derive func(seed uint64, p Profile) Options
	// addStress adds load on the coordinators or the controller to the options. It may be nil.
	addStress func(rng *prng.Source, o *Options)

	clients       int
	faultPhase    []Time                     // how long faults are injected
	batches       func(rng *prng.Source) int // per client; nil means 10 to 50
	fetchWaitMs   []int32
	fetchMinBytes []int32
	minFaults     int // at the usual rate, extra faults are injected until a run has this many

	replicated          bool // partitions have several replicas
	streams             bool // some runs have a Kafka Streams application
	metadataOnly        bool // clients change metadata and produce no records
	corruptsUncommitted bool // a follower's uncommitted batches may be corrupted at a power loss
	recreates           bool // power losses may follow the recreation of a topic
	permanentFaults     bool // some runs must make progress while nodes stay out
	needsRelease        bool // it runs only in a simulator that has a released version built in
}

// profileTable returns all profiles. It is a function because the generator functions read the table: as a variable it
// would be an initialization cycle.
func profileTable() []profileSpec {
	var (
		shortest = []Time{2 * Second, 3 * Second, 5 * Second}
		short    = []Time{2 * Second, 5 * Second, 12 * Second}
		minute   = []Time{50 * Second, 55 * Second, 58 * Second}

		shortWait = []int32{0, 50, 200}
		midWait   = []int32{100, 200, 300, 500}
		longWait  = []int32{200, 500, 500, 1000, 1000, 2000}
		anyBytes  = []int32{0, 1, 1, 300, 5000}
		someBytes = []int32{1, 1, 1, 1, 1, 300, 5000}
	)
	return []profileSpec{
		{name: Single, summary: "simulate one node and four clients for one minute",
			generate: drawOneNode, clients: 4, faultPhase: minute, batches: manyBatches,
			fetchWaitMs: longWait, fetchMinBytes: someBytes, minFaults: 20},
		{name: Brief, summary: "simulate one node and two clients for a few seconds",
			generate: drawOneNode, clients: 2, faultPhase: short,
			fetchWaitMs: shortWait, fetchMinBytes: anyBytes, recreates: true},
		{name: Quorum, summary: "test controller elections and metadata replication",
			generate: drawQuorum, clients: 4, faultPhase: []Time{10 * Second, 20 * Second, 30 * Second},
			fetchWaitMs: shortWait, fetchMinBytes: anyBytes, metadataOnly: true, permanentFaults: true},
		{name: Cluster, summary: "brokers with replicated partitions",
			generate: drawCluster, clients: 2, faultPhase: []Time{8 * Second, 12 * Second, 20 * Second},
			fetchWaitMs: midWait, fetchMinBytes: anyBytes, replicated: true, addStress: generateControllerStress,
			permanentFaults: true},
		{name: Duel, summary: "test replication under faults, with two or three brokers",
			generate: generateDuel, clients: 1, faultPhase: shortest, batches: fewBatches,
			fetchWaitMs: shortWait, fetchMinBytes: anyBytes, replicated: true, addStress: generateControllerStress,
			permanentFaults: true},
		{name: Groups, summary: "test consumer groups and committed offsets",
			generate: generateGroupScenario, streams: true, clients: 1, faultPhase: short, batches: fewBatches,
			fetchWaitMs: shortWait, fetchMinBytes: anyBytes, replicated: true, addStress: generateCoordinatorStress,
			permanentFaults: true},
		{name: Txns, summary: "transactional read-process-write applications",
			generate: generateTxnScenario, clients: 1, faultPhase: short, batches: fewBatches,
			fetchWaitMs: shortWait, fetchMinBytes: anyBytes, replicated: true, addStress: generateTxnProfileStress,
			permanentFaults: true},
		{name: Change, summary: "test partition reassignments, log directory moves and quotas",
			generate: generateChange, clients: 4, faultPhase: shortest, batches: fewBatches,
			fetchWaitMs: midWait, fetchMinBytes: someBytes, replicated: true, corruptsUncommitted: true,
			permanentFaults: true},
		{name: Voters, summary: "test adding, removing and replacing controllers",
			generate: generateVoters, clients: 4, faultPhase: minute,
			fetchWaitMs: shortWait, fetchMinBytes: anyBytes},
		{name: Operator, summary: "test restores, full disks, cleanup jobs, slow links and rolling changes",
			generate: generateOperator, clients: 2, faultPhase: []Time{5 * Second, 8 * Second}, batches: manyBatches,
			fetchWaitMs: midWait, fetchMinBytes: someBytes, replicated: true},
		{name: Registry, summary: "test concurrent writes to the schema registry",
			generate: generateRegistry, clients: 1, faultPhase: shortest, batches: fewBatches,
			fetchWaitMs: midWait, fetchMinBytes: someBytes, replicated: true, permanentFaults: true},
		{name: Share, summary: "test share groups and dead-letter topics",
			generate: generateShare, clients: 1, faultPhase: shortest, batches: fewBatches,
			fetchWaitMs: longWait, fetchMinBytes: []int32{1}, replicated: true, permanentFaults: true},
		{name: Tier, summary: "test tiered storage, backup and restore",
			generate: generateTier, clients: 1, faultPhase: shortest, batches: fewBatches,
			fetchWaitMs: longWait, fetchMinBytes: []int32{1}, replicated: true},
		{name: Mirror, summary: "test mirroring, failover and failback between two clusters",
			generate: generateMirror, clients: 1, faultPhase: shortest, batches: fewBatches,
			fetchWaitMs: []int32{2000}, fetchMinBytes: []int32{1}, replicated: true},
		healingProfile(longWait), halfDeadProfile(longWait, someBytes), icebergProfile(longWait), storageProfile(),
		{name: Swarm, summary: "combine a random subset of all features, faults and settings",
			generate: swarmCluster, clients: 2, faultPhase: shortest, batches: fewBatches,
			fetchWaitMs: midWait, fetchMinBytes: someBytes, replicated: true},
		{name: Upgrade, summary: "test a rolling upgrade and rollback (run with scripts/releases)",
			derive: generateUpgrade, replicated: true, needsRelease: true},
		{name: Rehearse, summary: "test a rolling restart and feature upgrade on a model of your cluster",
			derive: generateRehearsal, replicated: true},
	}
}

func healingProfile(fetchWaitMs []int32) profileSpec {
	return profileSpec{name: Healing, summary: "test self-healing with a broker that stays down",
		generate: generateHealing, clients: 1, faultPhase: []Time{4 * Second, 8 * Second}, batches: manyBatches,
		fetchWaitMs: fetchWaitMs, fetchMinBytes: []int32{1}, replicated: true}
}

func halfDeadProfile(fetchWaitMs, fetchMinBytes []int32) profileSpec {
	return profileSpec{name: HalfDead, summary: "test demotion with hung or slow disks and links",
		generate: generateHalfDead, clients: 4, faultPhase: []Time{Second},
		fetchWaitMs: fetchWaitMs, fetchMinBytes: fetchMinBytes, replicated: true}
}

func manyBatches(rng *prng.Source) int { return Between(rng, 40, 120) }

func fewBatches(rng *prng.Source) int { return Pick(rng, Between(rng, 2, 8), Between(rng, 10, 40)) }

// ProfileNames returns the names of all profiles.
func ProfileNames() (names []string) {
	for _, row := range profileTable() {
		names = append(names, row.name)
	}
	return names
}

// GeneratedProfiles returns the names of the profiles that need neither an earlier release nor a user's cluster.
func GeneratedProfiles() (names []string) {
	for _, row := range profileTable() {
		if row.generate != nil {
			names = append(names, row.name)
		}
	}
	return names
}

// DescribeProfiles returns one line of help text for each value of --profile.
func DescribeProfiles() (text string) {
	const format = "%-10s %s"
	for _, row := range profileTable() {
		text += fmt.Sprintf(format+"\n", row.name, row.summary)
	}
	return text + fmt.Sprintf(format, All, "choose any of these profiles for each seed, except upgrade")
}

// spec returns the row of the profile. Options that a test builds by hand have no profile, and get an
// empty row.
func (p Profile) spec() profileSpec {
	for _, row := range profileTable() {
		if row.name == p.Name {
			return row
		}
	}
	return profileSpec{}
}

// NeedsRelease reports whether the profile runs only with a released version in Release.
func (p Profile) NeedsRelease() bool { return p.spec().needsRelease }

// MetadataOnly reports whether clients change metadata and produce no records.
func (p Profile) MetadataOnly() bool { return p.spec().metadataOnly }
