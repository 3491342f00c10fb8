package comparison

import "time"

// These constants are typical durations on an idle machine with two CPUs.
const (
	overheadPerRun    = 500 * time.Millisecond // creating and deleting the topic
	pageReportingWait = 500 * time.Millisecond // one run's share of the wait before a series with fixed rates
	startOne          = 3 * time.Second        // formatting and starting one Kafka broker
	nativeWarmup      = 6 * time.Second
	coldJVMWarmup     = 150 * time.Second
	warmJVMWarmup     = 50 * time.Second // for each further Kafka cluster
	preparation       = 70 * time.Second // building Odradek, touching memory and warming up the Java producer
)

// Expected is how long a cell takes on a machine with two processors that has nothing else to do; rounds 0: as many as it says itself.
func (p *Plan) Expected(c *Cell, rounds int) time.Duration {
	run := overheadPerRun + c.Around
	if c.Length > 0 {
		run += p.Warmup + p.LengthOf(c)
	}
	if c.hasFixedRate() {
		run += pageReportingWait
	}
	var sum time.Duration
	for _, e := range c.Entrants {
		sum += (run + c.Slower[e]) * time.Duration(c.roundsOf(e, rounds))
	}
	return sum
}

// Started returns the typical time to start and warm up the brokers that cells share.
func (p *Plan) Started(cells []*Cell) (sum time.Duration) {
	seen, jvmWarmup := map[team]bool{}, coldJVMWarmup
	for _, c := range cells {
		for _, e := range c.Entrants {
			if c.Alone || seen[c.team(e)] {
				continue
			}
			seen[c.team(e)] = true
			if e.Side == Kafka {
				sum += time.Duration(c.Nodes)*startOne + min(p.Warm, jvmWarmup)
				jvmWarmup = warmJVMWarmup
			} else {
				sum += min(p.Warm, nativeWarmup)
			}
		}
	}
	if len(seen) > 0 {
		sum += preparation
	}
	return sum
}
