package scenario

import "odradek/core/base/prng"

// generateCompaction makes the first client write to a compacted topic in one third of the seeds.
func generateCompaction(o *Options) {
	rng := Source(o.Seed, ForKeeper)
	if k := generateCompactionOptions(&rng); rng.IntN(3) == 0 && len(o.Clients) > 0 {
		o.addCompaction(k)
	}
}

// generateFrequentCompaction adds a busy compacted topic to a few runs with restores, so that tombstones expire between
// a copy and its restore. They expire only in even seeds.
func generateFrequentCompaction(o *Options) {
	restored := o.Faults[RestoredBackup] > 0 || o.Faults[RestoredSnapshot] > 0
	if o.Seed%16 == 14 && restored && o.Txns.Version == 0 {
		o.addCompaction(compactionOptions{600, "134217728", "100"})
	}
}

// compactionOptions holds the number of operations on the compacted topic, and the log cleaner's settings.
type compactionOptions struct {
	operations      int
	memory, backoff string
}

func generateCompactionOptions(rng *prng.Source) compactionOptions {
	return compactionOptions{Between(rng, 30, 200), Pick(rng, "1024", "134217728"), Pick(rng, "100", "500", "2000")}
}

func (o *Options) addCompaction(k compactionOptions) {
	o.Clients[0].Keeps = k.operations
	o.set("log.cleaner.dedupe.buffer.size", k.memory)
	o.set("log.cleaner.backoff.ms", k.backoff)
	o.set("transaction.partition.verification.enable", "false")
}
