package scenario

// ForProbes is the PRNG stream that decides whether a run has probers. The next two streams are for their requests.
const ForProbes Purpose = 0x3900

// Probes reports whether the run has clients that send random requests for the reference model. An eighth of the runs
// have them.
func (o *Options) Probes() bool {
	rng := Source(o.Seed, ForProbes)
	return o.Probers || rng.IntN(8) == 0 && o.Profile.generated() && o.Profile.Name != Swarm
}
