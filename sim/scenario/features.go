package scenario

import (
	"fmt"
	"slices"

	"odradek/core/base/limit"
	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/sim/oracle"
)

// Feature is a workload, an admin operation, or a kind of topic or cluster that a run may have.
type Feature struct {
	Name string
	In   func(o *Options) bool

	// add enables the feature in a swarm run. It is nil if the feature follows from the cluster.
	add func(*prng.Source, *Options)
	// cost makes a slow feature so many times rarer in swarm runs.
	cost int
}

func anyClient(has func(ClientOptions) bool) func(*Options) bool {
	return func(o *Options) bool { return slices.ContainsFunc(o.Clients, has) }
}

func anyTopic(has func(TopicOptions) bool) func(*Options) bool {
	return func(o *Options) bool { return slices.ContainsFunc(o.Topics, has) }
}

// fromPreset returns a feature that a generator of the presets enables.
func fromPreset(name string, in func(*Options) bool, generate func(*Options)) Feature {
	return Feature{Name: name, In: in, add: always(generate, in)}
}

func (o *Options) lastClient() *ClientOptions { return &o.Clients[len(o.Clients)-1] }

// Features returns all features. Add a row for each new workload. A swarm run adds its features in this order, so a
// row can override the settings of the rows above it.
func Features() []Feature {
	return slices.Concat(clusterFeatures(), topicFeatures(), applicationFeatures())
}

func clusterFeatures() []Feature {
	return []Feature{
		{Name: "voter changes", In: func(o *Options) bool { return o.Voters.First > 0 }, add: addVoterChanges, cost: 2},
		{Name: "dynamic quorum", In: func(o *Options) bool { return o.FirstBoot != "" }, add: addDynamicQuorum},
		{Name: "no eligible leader replicas", In: func(o *Options) bool { return len(o.Nodes) > 1 && !o.Eligible },
			add: func(_ *prng.Source, o *Options) { o.Eligible = false }},
		fromPreset("large counters", func(o *Options) bool { return o.Life.MetadataEnd > 0 }, drawLongLife),
		fromPreset("metadata snapshots", func(o *Options) bool { return o.has("metadata.max.retention.ms") },
			func(o *Options) { o.Node = append(o.Node, drawSnapshots(o.Seed)...) }),
		{Name: "permanent faults", In: func(o *Options) bool { return o.PermanentFaults },
			add: func(_ *prng.Source, o *Options) { o.PermanentFaults = true }},
		{Name: "targeted faults", In: func(o *Options) bool { return len(o.Aims) > 0 },
			add: func(rng *prng.Source, o *Options) {
				for range Between(rng, 2, 6) {
					o.Aims = append(o.Aims, generateTargetedFault(rng))
				}
			}},
	}
}

func topicFeatures() []Feature {
	return []Feature{
		{Name: "topics with fsync", In: anyTopic(func(t TopicOptions) bool { return t.Durable() })},
		{Name: "replicated topics", In: anyTopic(func(t TopicOptions) bool { return t.Replicas > 1 })},
		{Name: "topics without fsync", In: anyTopic(func(t TopicOptions) bool { return !t.Durable() }),
			add: func(rng *prng.Source, o *Options) {
				t := &o.Topics[len(o.Topics)-1]
				t.FlushMessages, t.FlushMs = Pick[int64](rng, 5, 1000, 1<<40), Pick[int64](rng, 0, 50)
			}},
		fromPreset("compacted topics", anyClient(func(c ClientOptions) bool { return c.Keeps > 0 }),
			generateCompaction),
		fromPreset("retention", func(o *Options) bool { return o.Retains }, func(o *Options) {
			drawRetention(o)
			o.Deletes = o.Retains
		}),
		{Name: "DeleteRecords", In: anyClient(func(c ClientOptions) bool { return c.Trims > 0 }),
			add: func(rng *prng.Source, o *Options) { o.lastClient().Trims, o.Deletes = Between(rng, 3, 20), true }},
		{Name: "topic creation and deletion", In: func(o *Options) bool { return len(o.Admins) > 0 },
			add: func(rng *prng.Source, o *Options) {
				o.Admins = []AdminOptions{{Requests: Between(rng, 4, 20), TimeoutMs: 1000, Patience: 2 * Second}}
			}},
		{Name: "topic recreation", In: anyClient(func(c ClientOptions) bool { return c.Churn > 0 }),
			add: func(rng *prng.Source, o *Options) { o.Clients[0].Churn = Between(rng, 4, 30) }},
		{Name: "topic changes", In: anyClient(func(c ClientOptions) bool { return c.Alters > 0 }),
			add: func(rng *prng.Source, o *Options) {
				o.lastClient().Alters = Between(rng, 2, 30)
				o.lastClient().Versions.Fetch = 12 // the topic may get zstd
			}},
		{Name: "preferred elections", In: anyClient(func(c ClientOptions) bool { return c.Elects > 0 }),
			add: func(rng *prng.Source, o *Options) { o.Clients[0].Elects = Pick(rng, 300*Millisecond, Second) }},
		fromPreset("fetch sessions", anyClient(func(c ClientOptions) bool { return c.Sessions }),
			func(o *Options) { o.Node = append(o.Node, drawSessions(o.Seed, o.Clients)...) }),
		fromPreset("ACLs", func(o *Options) bool { return o.has("authorizer.class.name") }, drawRights),
		fromPreset("quotas", func(o *Options) bool { return o.Quotas.Every > 0 }, generateQuotas),
		{Name: "reassignments", In: func(o *Options) bool { return o.Moves.Every > 0 },
			add: func(rng *prng.Source, o *Options) { generateMoves(rng, o, Pick(rng, 200*Millisecond, Second)) }},
		fromPreset("moves between log directories", func(o *Options) bool { return o.Disks.Every > 0 },
			func(o *Options) {
				generateDiskOptions(o, 1)
				o.Disks.Rots = false // corruption is a fault of its own
			}),
	}
}

func applicationFeatures() []Feature {
	return []Feature{
		{Name: "tiered storage", In: func(o *Options) bool { return o.Tier.Enabled }, add: addTier, cost: 2},
		{Name: "mirrors", In: func(o *Options) bool { return o.Mirror.Enabled }, add: addMirror, cost: 3},
		{Name: "share groups", In: func(o *Options) bool { return len(o.Shares.Groups) > 0 }, add: addShares, cost: 2},
		{Name: "schema registry", In: func(o *Options) bool { return o.Registry.Nodes > 0 }, add: addRegistry, cost: 2},
		{Name: "groups", In: func(o *Options) bool { return o.Groups.Partitions > 0 }, add: addGroups},
		{Name: "streams groups", In: func(o *Options) bool { return len(o.Streams.Threads) > 0 }, cost: 2,
			add: func(rng *prng.Source, o *Options) {
				addGroupCoordinator(rng, o)
				addStreams(rng, o)
			}},
		{Name: "transactions", In: func(o *Options) bool { return o.Txns.Version > 0 }, add: addTransactions, cost: 2},
		{Name: "deletion in use", In: func(o *Options) bool { return o.DeletesInUse }, add: addDeletionInUse, cost: 2},
		{Name: "small limits and choice points", In: func(o *Options) bool { return o.Limits > 0 },
			add: func(rng *prng.Source, o *Options) {
				o.Limits = Pick[limit.Scale](rng, 0, 7, 9, 14, 20).Variant(Between(rng, 1, 1<<20))
				o.set(config.LimitScale, fmt.Sprint(o.Limits))
			}},
		{Name: "topic policy", In: func(o *Options) bool { return o.has(config.PolicyRulesKey) }, add: addTopicPolicy,
			cost: 3},
		{Name: "probers", In: (*Options).Probes, add: func(_ *prng.Source, o *Options) { o.Probers = true }},
		{Name: "configuration changes", In: func(o *Options) bool { return len(o.Changes) > 0 }, add: addConfigChanges},
	}
}

// addVoterChanges replaces the controllers with three or four dedicated ones, whose membership changes.
func addVoterChanges(rng *prng.Source, o *Options) {
	o.dedicateControllers(Pick(rng, 3, 4))
	o.Voters = VoterOptions{First: Pick(rng, 1, 3), AutoJoin: rng.IntN(4) == 0, Changes: Between(rng, 4, 20),
		Aimed: Pick(rng, 0, 20)}
	o.set("controller.quorum.auto.join.enable", fmt.Sprint(o.Voters.AutoJoin))
}

func addDynamicQuorum(rng *prng.Source, o *Options) {
	o.dedicateControllers(3)
	o.FirstBoot, o.Operated = Pick(rng, InitialControllers, Standalone), true
}

// dedicateControllers gives the cluster a number of controllers that are not brokers.
func (o *Options) dedicateControllers(count int) {
	o.Nodes = slices.Concat(slices.Repeat([]NodeOptions{{Broker: true}}, o.BrokerCount()),
		slices.Repeat([]NodeOptions{{Voter: true}}, count))
	o.Dirs = 1
}

func addGroups(rng *prng.Source, o *Options) {
	g := generateMembers(rng)
	g.RetentionMs = oracle.LongRetentionMs
	o.Groups = g
	o.Node = append(o.Node, generateGroupConfig(rng, &g, min(3, o.BrokerCount()))...)
	generateCoordinatorLoad(rng, o)
}

// addGroupCoordinator configures the group coordinator of a run that may have no consumer groups of its own.
func addGroupCoordinator(rng *prng.Source, o *Options) {
	if o.Groups.Partitions == 0 {
		addGroups(rng, o)
		o.Groups.Teams = nil
	}
}

// addTransactions adds applications that consume the first topic, which must therefore be durable.
func addTransactions(rng *prng.Source, o *Options) {
	addGroupCoordinator(rng, o)
	o.addTxnStages(rng)
	o.Groups.Deletes = false
	if o.Clients[0].Keeps > 0 { // verification is off, so a delayed request of version 1 could leave a transaction open
		o.Txns.Version = 2
	}
	t, c := &o.Topics[0], &o.Clients[0]
	t.FlushMessages, t.FlushMs = 1, 0
	c.Idempotent, c.Acks, c.Trims, c.Alters = true, -1, 0, 0
}

func addTier(rng *prng.Source, o *Options) {
	o.Tier = generateTierOptions(rng, o.BrokerCount())
	o.generateTierSettings(rng)
	o.Life.NextProducer = min(o.Life.NextProducer, 1<<32-500) // a restore rejects IDs that no cluster can reach
}

func addShares(rng *prng.Source, o *Options) {
	o.Shares = generateShareClients(rng, o.BrokerCount())
	o.Shares.StateReplicas = o.BrokerCount()
	generateShareSettings(rng, o)
}

// ForInUse is the PRNG stream of the workload that deletes topics and groups in use.
const ForInUse Purpose = 0x9100

func addDeletionInUse(rng *prng.Source, o *Options) {
	addGroupCoordinator(rng, o)
	chosen := o.Node
	o.DeletesInUse, o.Node = true, nil
	o.generateSmallInternalTopics(rng)
	o.Node = append(o.Node, chosen...) // the settings of other features take precedence
}
