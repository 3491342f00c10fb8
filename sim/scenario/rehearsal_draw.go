package scenario

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/prng"
)

// Limits of a world that is like a real cluster: seeds have to be short.
const (
	RehearsedVoters     = 3
	RehearsedBrokers    = 4 // that are no voters
	rehearsedPartitions = 3
	rehearsedDirs       = 2
)

// drawRehearsal draws a world as another profile does, with the nodes, levels, settings and topics
// of a cluster. Its nodes start anew one by one, and an operator raises the levels.
func drawRehearsal(seed uint64, p Profile) Options {
	rng := Source(seed, forRehearsal)
	if p.Own == nil {
		p.Own = drawOwn(&rng)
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
	o.takeTopics(&rng)
	o.takeSettings()
	o.takeLevels()
	o.Safety = max(o.Safety, o.Settles+Time(len(o.Nodes)+1)*Second)
	drawInstalls(&rng, &o)
	o.Upgrade.Finalizes = o.mayFinalize()
	if p.Release == nil { // nobody lacks a level, so the first request would be granted
		o.Upgrade.Asks = Time(rng.N(uint64(o.Safety)))
	}
	return o
}

// nodes returns the first nodes of the cluster, and how many of them are brokers.
func (r *Rehearsal) nodes(rng *prng.Source) (nodes []NodeOptions, brokers int) {
	voters, others := 0, 0
	for _, broker := range []bool{true, false} { // clients begin with the first node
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

// takeTopics has each topic of the world stand for one of the cluster. Seeds take them in turn.
func (o *Options) takeTopics(rng *prng.Source) {
	all, brokers := o.Profile.Own.Topics, o.BrokerCount()
	o.BrokerFlush = 0
	for i := range o.Topics {
		t, own := &o.Topics[i], &all[(o.Seed+uint64(i))%uint64(len(all))]
		t.StandsFor, t.Partitions, t.Inherits = own.Name, min(own.Partitions, rehearsedPartitions), false
		t.Compression = cmp.Or(own.Configs["compression.type"], "producer")
		t.AppendTime = own.Configs["message.timestamp.type"] == "LogAppendTime"
		if o.Txns.Version > 0 { // programs with transactions need what they read to stay
			continue
		}
		t.Replicas = min(own.Replicas, brokers)
		t.MinInsync = int(min(numberOf(own.Configs, "min.insync.replicas", 1), int64(t.Replicas)))
		t.FlushMessages, t.FlushMs = numberOf(own.Configs, "flush.messages", 1), 0
		if ms := numberOf(own.Configs, "flush.ms", math.MaxInt64); ms < math.MaxInt64 {
			t.FlushMs = max(ms, 1)
		}
		if i == 0 && strings.Contains(own.Configs["cleanup.policy"], "compact") && o.Clients[0].Keeps == 0 {
			o.addKeeper(drawKeeping(rng))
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

// takeSettings gives the nodes the cluster's. No topic has more replicas than the world has
// brokers.
func (o *Options) takeSettings() {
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

// takeLevels leaves out of the world what its first levels do not allow.
func (o *Options) takeLevels() {
	own := o.Profile.Own
	o.Eligible = own.level(image.EligibleLeaders).From > 0
	if o.Txns.Version > 0 { // level 0 has the first protocol, too
		o.Txns.Version = max(own.level(image.TransactionVersion).From, 1)
	}
	if own.level(image.GroupVersion).From > 0 {
		return
	}
	for i := range o.Groups.Teams {
		o.Groups.Teams[i].NextGen, o.Groups.Teams[i].Mixed = false, false
	}
	for i := range o.Txns.Stages {
		o.Txns.Stages[i].NextGen = false
	}
}

// drawOwn draws a cluster, for worlds that are given none: of this program's, or as Apache Kafka
// left it.
func drawOwn(rng *prng.Source) *Rehearsal {
	r := &Rehearsal{Dirs: Pick(rng, 1, 1, 2)}
	brokers, voters, apart := Pick(rng, 1, 2, 3, 3, 3, 4), Pick(rng, 1, 3), rng.IntN(3) == 0
	for i := range brokers {
		r.Nodes = append(r.Nodes, Roles{Voter: !apart && i < voters, Broker: true})
	}
	for i := 0; apart && i < voters; i++ {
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
