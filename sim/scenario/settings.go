package scenario

// ForSettings is the PRNG stream that selects the optional settings of a run.
const ForSettings Purpose = 0x3100

// optionalSettings are broker properties that no profile depends on. Their values are chosen to have an effect even in
// a small run. The profile swarm draws all other properties.
var optionalSettings = []struct {
	key    string
	values []string
}{
	{"auto.leader.rebalance.enable", []string{"false"}},
	{"compression.gzip.level", []string{"1", "9"}},
	{"compression.lz4.level", []string{"1", "17"}},
	{"compression.zstd.level", []string{"-5", "1"}},
	{"controller.quorum.request.timeout.ms", []string{"1500", "5000"}},
	{"controller.socket.timeout.ms", []string{"3000", "10000"}},
	{"group.consumer.assignment.interval.ms", []string{"0", "200"}},
	{"group.consumer.assignors", []string{"range,uniform"}},
	{"group.consumer.regex.refresh.interval.ms", []string{"10000"}},
	{"log.cleaner.io.max.bytes.per.second", []string{"1000000"}},
	{"log.cleaner.min.cleanable.ratio", []string{"0.01", "0.3"}},
	{"log.roll.jitter.ms", []string{"100"}},
	{"log.roll.ms", []string{"300", "3000"}},
	{"metadata.log.segment.ms", []string{"300", "3000"}},
	{"offset.metadata.max.bytes", []string{"200"}},
	{"offsets.commit.timeout.ms", []string{"300", "1500"}},
	{"replica.socket.timeout.ms", []string{"1500", "5000"}},
	{"request.timeout.ms", []string{"2500", "5000"}},
	{"socket.connection.setup.timeout.max.ms", []string{"2000", "3000"}},
	{"transaction.max.timeout.ms", []string{"600000"}},
}

// generateSettings gives a quarter of the runs a random third of the optional settings.
func generateSettings(o *Options) {
	rng := Source(o.Seed, ForSettings)
	if rng.IntN(4) != 0 || !o.Profile.generated() {
		return
	}
	for _, s := range optionalSettings {
		value := Pick(&rng, s.values...)
		if rng.IntN(3) == 0 && !o.has(s.key) {
			o.set(s.key, value)
		}
	}
}
