package scenario

import (
	"fmt"

	"odradek/core/base/prng"
)

// Registry is the profile in which several schema registry nodes share a topic.
const Registry = "registry"

// ForRegistry is the PRNG stream for the registry's options. ForRegistry+1+i is the stream for the choices of registry
// node i.
const ForRegistry Purpose = 0x7600

// RegistryOptions describes the schema registry nodes of a run.
type RegistryOptions struct {
	Nodes        int  // 0 if the run has no registry
	Pause        Time // the longest time between two requests to a node
	Lifetime     Time // the longest time between two crashes of a node
	Timeout      Time // timeout of a request to a broker
	LosesReplies int  // one in this many responses to an append is lost
	SegmentBytes int
}

// generateRegistry adds registry nodes to the cluster and the faults of the duel profile, with little other load.
func generateRegistry(seed uint64, p Profile) Options {
	o := generateDuel(seed, p)
	rng := Source(seed, ForRegistry)
	addRegistry(&rng, &o)
	o.Clients[0].Keeps = 0
	return o
}

func addRegistry(rng *prng.Source, o *Options) {
	o.Registry = RegistryOptions{Nodes: Between(rng, 2, 4), Pause: Pick(rng, 40*Millisecond, 150*Millisecond),
		Lifetime: Pick(rng, Second, 4*Second), Timeout: Pick(rng, 300*Millisecond, 2*Second),
		LosesReplies: Pick(rng, 3, 10, 100), SegmentBytes: Pick(rng, 700, 2000)}
	if o.Clients[0].Keeps == 0 {
		o.set("log.cleaner.backoff.ms", "200")
		o.set("log.cleaner.dedupe.buffer.size", "65536")
	}
}

func (r *RegistryOptions) lines() []string {
	if r.Nodes == 0 {
		return nil
	}
	return []string{fmt.Sprintf("registry nodes=%d pause<=%s lifetime<=%s timeout=%s lost-replies=1/%d "+
		"segment.bytes=%d", r.Nodes, r.Pause, r.Lifetime, r.Timeout, r.LosesReplies, r.SegmentBytes)}
}
