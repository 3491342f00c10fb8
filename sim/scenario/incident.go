package scenario

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
)

// Incident is what a recording says of a cluster and of what befell it. Seeds vary it: their worlds
// have its nodes, topics and producers, and its kinds of faults at other times and other nodes.
type Incident struct {
	Nodes  []NodeOptions
	Topics []IncidentTopic
	Mishap Mishaps
}

// IncidentTopic is a topic, and how it was written to.
type IncidentTopic struct {
	Partitions          int32
	Replicas, MinInsync int
	Durable             bool
	Producers           []IncidentProducer
}

// IncidentProducer is one way in which a topic was written to.
type IncidentProducer struct {
	Acks       int16
	Idempotent bool
	Codec      record.CodecID
}

// Mishaps are what nodes have seen go wrong.
type Mishaps uint8

// The mishaps.
const (
	Ends     Mishaps = 1 << iota // a process without a stop: nobody can tell a kill from a power loss
	Stops                        // in order
	Pauses                       // a process
	Silences                     // between nodes that ran
	FullDisks
	SlowDisks
	FailedDisk // a write or a sync
)

// mishapKinds are the faults that may have been each mishap.
var mishapKinds = [...][]FaultKind{{ProcessCrash, PowerLoss, PowerLossAt}, {CleanRestart, RollingRestart}, {NodePause},
	{IsolateNode, SplitNodes, CutWay}, {DiskFull, NoSpace}, {SlowDisk}, {WriteError, SyncError}}

// Limits of a world that is like an incident: seeds have to be short.
const (
	incidentTopics     = 2
	incidentPartitions = 3
)

// drawIncident takes a world of the profile for all that a recording does not say.
func drawIncident(seed uint64, p Profile) Options {
	in, rng := p.Like, Source(seed, ForIncident)
	p.Like = nil
	o := draw(seed, p)
	like := Options{Seed: seed, Profile: p, Dirs: 1, SyncAll: o.SyncAll, Seal: o.Seal, Fill: o.Fill, Journal: o.Journal,
		Index: o.Index, Network: o.Network, Disk: o.Disk, Core: o.Core, Downtime: o.Downtime, Safety: o.Safety,
		Nodes: slices.Clone(in.Nodes), Eligible: true}
	like.Node = append(like.Node, contract.KeyValue{Key: "auto.create.topics.enable", Value: "false"},
		contract.KeyValue{Key: "log.index.size.max.bytes", Value: fmt.Sprint(o.Index.Bytes)},
		contract.KeyValue{Key: "log.index.interval.bytes", Value: fmt.Sprint(o.Index.Interval)})
	brokers := 0
	for _, n := range like.Nodes {
		if n.Broker {
			brokers++
		}
	}
	if len(like.Nodes) > 1 { // times are the simulator's: those of production would fill a seed with waiting
		like.Node = append(append(like.Node, drawQuorumTimes(&rng)...), drawReplication(&rng, "100")...)
		like.Settles = Second
	}
	for i, given := range in.Topics[:min(len(in.Topics), incidentTopics)] {
		t := drawTopic(&rng, i)
		t.Partitions, t.Inherits = min(given.Partitions, incidentPartitions), false
		t.FlushMessages, t.FlushMs = map[bool]int64{true: 1, false: 1 << 40}[given.Durable], 0
		if len(like.Nodes) > 1 {
			t.Replicas = min(given.Replicas, brokers)
			t.MinInsync = min(given.MinInsync, t.Replicas)
		}
		like.Topics = append(like.Topics, t)
		for j := range max(len(given.Producers), 2) {
			c, by := drawClient(&rng, i, p), given.Producers[j%len(given.Producers)]
			c.Churn, c.Acks, c.Idempotent, c.Codec = 0, by.Acks, by.Idempotent, by.Codec
			c.Versions.Produce = max(c.Versions.Produce, 7) // what zstd needs
			like.Clients = append(like.Clients, c)
		}
	}
	for bit, kinds := range mishapKinds {
		for _, k := range kinds {
			if in.Mishap&(1<<bit) != 0 && k.strikes(&like) {
				like.Faults[k] = like.Safety / Pick[Time](&rng, 1, 3, 6)
			}
		}
	}
	like.Faults[ConnReset] = like.Safety / 3 // each incident has them
	drawMachines(&like)
	return like
}
