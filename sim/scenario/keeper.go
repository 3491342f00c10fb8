package scenario

import "odradek/core/prng"

// drawKeeper has the first client of one seed in three keep a compacted topic.
func drawKeeper(o *Options) {
	rng := Source(o.Seed, ForKeeper)
	if k := drawKeeping(&rng); rng.IntN(3) == 0 && len(o.Clients) > 0 {
		o.addKeeper(k)
	}
}

// keeping is how much a keeper does, and how its nodes compact.
type keeping struct {
	deeds           int
	memory, backoff string
}

func drawKeeping(rng *prng.Source) keeping {
	return keeping{Between(rng, 30, 200), Pick(rng, "1024", "134217728"), Pick(rng, "100", "500", "2000")}
}

func (o *Options) addKeeper(k keeping) {
	o.Clients[0].Keeps = k.deeds
	o.set("log.cleaner.dedupe.buffer.size", k.memory)
	o.set("log.cleaner.backoff.ms", k.backoff)
	o.set("transaction.partition.verification.enable", "false")
}
