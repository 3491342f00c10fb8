package scenario

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/image"
)

// These limits keep the runs of a rehearsal short.
const (
	RehearsedVoters     = 3
	RehearsedBrokers    = 4 // brokers that are not voters
	rehearsedPartitions = 3
	rehearsedDirs       = 2
)

// generateRehearsal generates a scenario of another profile, with the nodes, feature levels, settings and topics of a
// cluster. Its nodes restart one at a time, and an operator upgrades the feature levels.
func generateRehearsal(seed uint64, p Profile) Options {
	rng := Source(seed, forRehearsal)
	if p.Own == nil {
		p.Own = generateSampleCluster(&rng)
	}
	if !p.Own.RunsOn(p.Release) {
		p.Release = nil
	}
	like := p
	if like.Name = Pick(&rng, Cluster, Cluster, Txns); like.Name == Cluster && len(p.Own.Nodes) == 1 {
		like.Name = Brief
	}
	o := Draw(seed, like)
	o.Profile, o.Upgrade.Like, o.Life = p, like.Name, LongLife{}
	o.Dirs = min(p.Own.Dirs, rehearsedDirs)
	if o.Dirs == 1 {
		o.Faults[WipeDir] = 0
	}
	o.applyTopics(&rng)
	o.applySettings()
	o.applyLevels()
	o.Safety = max(o.Safety, o.Settles+Time(len(o.Nodes)+1)*Second)
	generateInstalls(&rng, &o)
	o.Upgrade.Finalizes = o.mayFinalize()
	if p.Release == nil { // Every node supports the new levels, so the first request would succeed.
		o.Upgrade.Asks = Time(rng.N(uint64(o.Safety)))
	}
	return o
}

// nodes returns the first nodes of the cluster, up to the limits, and the number of brokers among them.
func (r *Rehearsal) nodes(rng *prng.Source) (nodes []NodeOptions, brokers int) {
	voters, others := 0, 0
	for _, broker := range []bool{true, false} { // Brokers come first, because clients bootstrap from the first node.
		for _, n := range r.Nodes {
			if n.Broker != broker || n.Voter && voters == RehearsedVoters || !n.Voter && others == RehearsedBrokers {
				continue
			}
			if n.Voter {
				voters++
			} else {
				others++
			}
			nodes = append(nodes, NodeOptions{Voter: n.Voter, Broker: n.Broker,
				SkewMs: int64(Between(rng, -20_000, 20_000))})
		}
		if broker {
			brokers = len(nodes)
		}
	}
	return nodes, brokers
}

// applyTopics models each topic of the scenario on one of the cluster's. Consecutive seeds rotate through them.
func (o *Options) applyTopics(rng *prng.Source) {
	all, brokers := o.Profile.Own.Topics, o.BrokerCount()
	o.BrokerFlush = 0
	for i := range o.Topics {
		t, spec := &o.Topics[i], &all[(o.Seed+uint64(i))%uint64(len(all))]
		t.StandsFor, t.Partitions, t.Inherits = spec.Name, min(spec.Partitions, rehearsedPartitions), false
		t.Compression = cmp.Or(spec.Configs["compression.type"], "producer")
		t.AppendTime = spec.Configs["message.timestamp.type"] == "LogAppendTime"
		if o.Txns.Version > 0 { // Transactional applications need their input to be retained.
			continue
		}
		t.Replicas = min(spec.Replicas, brokers)
		t.MinInsync = int(min(numberOf(spec.Configs, "min.insync.replicas", 1), int64(t.Replicas)))
		t.FlushMessages, t.FlushMs = numberOf(spec.Configs, "flush.messages", 1), 0
		if ms := numberOf(spec.Configs, "flush.ms", math.MaxInt64); ms < math.MaxInt64 {
			t.FlushMs = max(ms, 1)
		}
		if i == 0 && strings.Contains(spec.Configs["cleanup.policy"], "compact") && o.Clients[0].Keeps == 0 {
			o.addCompaction(generateCompactionOptions(rng))
		}
	}
	for i := range o.Clients {
		if c := &o.Clients[i]; o.meetsZstd(c.Topic) {
			c.Versions.Fetch = max(c.Versions.Fetch, 10)
		}
	}
}

func numberOf(values map[string]string, key string, unset int64) int64 {
	if n, err := strconv.ParseInt(strings.TrimSpace(values[key]), 10, 64); err == nil {
		return n
	}
	return unset
}

// applySettings copies the cluster's broker properties. It limits replication factors to the number of simulated
// brokers.
func (o *Options) applySettings() {
	settings := o.Profile.Own.Settings
	for _, key := range RehearsedNodeKeys {
		value, set := settings[key]
		if !set {
			continue
		}
		if strings.HasSuffix(key, ".replication.factor") || strings.HasSuffix(key, ".min.isr") {
			value = fmt.Sprint(min(numberOf(settings, key, 1), int64(o.BrokerCount())))
		}
		o.Node = slices.DeleteFunc(o.Node, func(kv contract.KeyValue) bool { return kv.Key == key })
		o.set(key, value)
	}
}

// applyLevels removes everything from the scenario that the initial feature levels do not support.
func (o *Options) applyLevels() {
	spec := o.Profile.Own
	o.Eligible = spec.level(image.EligibleLeaders).From > 0
	if o.Txns.Version > 0 { // Level 0 also uses the first transaction protocol.
		o.Txns.Version = max(spec.level(image.TransactionVersion).From, 1)
	}
	if spec.level(image.GroupVersion).From > 0 {
		return
	}
	for i := range o.Groups.Teams {
		o.Groups.Teams[i].NextGen, o.Groups.Teams[i].Mixed = false, false
	}
	for i := range o.Txns.Stages {
		o.Txns.Stages[i].NextGen = false
	}
}

// generateSampleCluster generates a cluster description for runs that were given none. It resembles either an Odradek
// cluster or one migrated from Apache Kafka.
func generateSampleCluster(rng *prng.Source) *Rehearsal {
	r := &Rehearsal{Dirs: Pick(rng, 1, 1, 2)}
	brokers, voters, dedicated := Pick(rng, 1, 2, 3, 3, 3, 4), Pick(rng, 1, 3), rng.IntN(3) == 0
	for i := range brokers {
		r.Nodes = append(r.Nodes, Roles{Voter: !dedicated && i < voters, Broker: true})
	}
	for i := 0; dedicated && i < voters; i++ {
		r.Nodes = append(r.Nodes, Roles{Voter: true})
	}
	from := int16(Pick(rng, 29, Between(rng, int(image.MetadataVersionMin), int(image.MetadataVersionLatest))))
	r.Levels = []Level{{image.MetadataVersion, from, image.MetadataVersionLatest},
		{image.EligibleLeaders, 0, 1}, {image.GroupVersion, Pick[int16](rng, 0, 1), 1},
		{image.TransactionVersion, Pick[int16](rng, 0, 1, 2), image.TransactionRaises}}
	if from >= image.MetadataVersionElr {
		r.Levels[1].From = Pick[int16](rng, 0, 1)
	}
	if from < image.MetadataVersionDirectories {
		r.Dirs = 1
	}
	copies := Pick(rng, "1", "2", "3", "3")
	r.Settings = map[string]string{"auto.leader.rebalance.enable": Pick(rng, "true", "false"),
		"offsets.topic.replication.factor": copies, "transaction.state.log.replication.factor": copies,
		"transaction.state.log.min.isr":    min(copies, Pick(rng, "1", "2")),
		"replica.fetch.response.max.bytes": Pick(rng, "1000", "10485760")}
	for i := range 2 {
		r.Topics = append(r.Topics, RehearsedTopic{Name: fmt.Sprint("drawn", i), Partitions: int32(Between(rng, 1, 3)),
			Replicas: Pick(rng, 1, 2, 3, 3), Configs: map[string]string{
				"min.insync.replicas":    Pick(rng, "1", "2", "3"),
				"flush.messages":         Pick(rng, "1", "1", "5", "9223372036854775807"),
				"cleanup.policy":         Pick(rng, "delete", "delete", "compact"),
				"compression.type":       Pick(rng, "producer", "producer", "gzip", "snappy", "zstd"),
				"message.timestamp.type": Pick(rng, "CreateTime", "LogAppendTime")}})
	}
	return r
}
