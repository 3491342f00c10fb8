package scenario

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
)

// Incident describes a cluster and its failures, as derived from flight recordings. Seeds generate variations of it:
// they have the same nodes, topics, producers and kinds of faults, but inject the faults at other times and nodes.
type Incident struct {
	Nodes  []NodeOptions
	Topics []IncidentTopic
	Mishap FailureKinds
}

// IncidentTopic describes a topic and its producers.
type IncidentTopic struct {
	Partitions          int32
	Replicas, MinInsync int
	Durable             bool
	Producers           []IncidentProducer
}

// IncidentProducer is one producer configuration that was used for a topic.
type IncidentProducer struct {
	Acks       int16
	Idempotent bool
	Codec      record.CodecID
}

// FailureKinds is a set of failure kinds that the nodes observed.
type FailureKinds uint8

// These are the failure kinds.
const (
	Ends     FailureKinds = 1 << iota // a process ended abruptly; a kill and a power loss look the same
	Stops                             // graceful shutdowns
	Pauses                            // a process was paused
	Silences                          // running nodes could not reach each other
	FullDisks
	SlowDisks
	FailedDisk // a write or a sync failed
)

// faultsByFailureKind lists, for each bit of FailureKinds, the faults that could have caused it.
var faultsByFailureKind = [...][]FaultKind{{ProcessCrash, PowerLoss, PowerLossAt}, {CleanRestart, RollingRestart},
	{NodePause},
	{IsolateNode, SplitNodes, CutWay}, {DiskFull, NoSpace}, {SlowDisk}, {WriteError, SyncError}}

// These limits keep the runs of an incident short.
const (
	incidentTopics     = 2
	incidentPartitions = 3
)

// generateIncident generates a variation of an incident. The profile supplies everything that the recordings do not.
func generateIncident(seed uint64, p Profile) Options {
	in, rng := p.Like, Source(seed, ForIncident)
	p.Like = nil
	o := draw(seed, p)
	variation := Options{Seed: seed, Profile: p, Dirs: 1, SyncAll: o.SyncAll, Seal: o.Seal, Fill: o.Fill,
		Journal: o.Journal,
		Index:   o.Index, Network: o.Network, Disk: o.Disk, Core: o.Core, Downtime: o.Downtime, Safety: o.Safety,
		Nodes: slices.Clone(in.Nodes), Eligible: true}
	variation.Node = append(variation.Node, contract.KeyValue{Key: "auto.create.topics.enable", Value: "false"},
		contract.KeyValue{Key: "log.index.size.max.bytes", Value: fmt.Sprint(o.Index.Bytes)},
		contract.KeyValue{Key: "log.index.interval.bytes", Value: fmt.Sprint(o.Index.Interval)})
	brokers := 0
	for _, n := range variation.Nodes {
		if n.Broker {
			brokers++
		}
	}
	// Use the simulator's timeouts, because production values would fill a run with waiting.
	if len(variation.Nodes) > 1 {
		variation.Node = append(append(variation.Node, drawQuorumTimes(&rng)...), drawReplication(&rng, "100")...)
		variation.Settles = Second
	}
	for i, given := range in.Topics[:min(len(in.Topics), incidentTopics)] {
		t := drawTopic(&rng, i)
		t.Partitions, t.Inherits = min(given.Partitions, incidentPartitions), false
		t.FlushMessages, t.FlushMs = map[bool]int64{true: 1, false: 1 << 40}[given.Durable], 0
		if len(variation.Nodes) > 1 {
			t.Replicas = min(given.Replicas, brokers)
			t.MinInsync = min(given.MinInsync, t.Replicas)
		}
		variation.Topics = append(variation.Topics, t)
		for j := range max(len(given.Producers), 2) {
			c, producer := drawClient(&rng, i, p), given.Producers[j%len(given.Producers)]
			c.Churn, c.Acks, c.Idempotent, c.Codec = 0, producer.Acks, producer.Idempotent, producer.Codec
			c.Versions.Produce = max(c.Versions.Produce, 7) // zstd requires version 7.
			variation.Clients = append(variation.Clients, c)
		}
	}
	for bit, kinds := range faultsByFailureKind {
		for _, k := range kinds {
			if in.Mishap&(1<<bit) != 0 && k.strikes(&variation) {
				variation.Faults[k] = variation.Safety / Pick[Time](&rng, 1, 3, 6)
			}
		}
	}
	variation.Faults[ConnReset] = variation.Safety / 3 // Every incident includes connection resets.
	drawMachines(&variation)
	return variation
}
