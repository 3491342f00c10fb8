package comparison

import "time"

// overheadPerRun is what a run takes besides its warm-up and its measurement, on two processors:
// the topic, what the machine can do, what is deleted.
const overheadPerRun = 800 * time.Millisecond

// pageReportingWait is the usual wait for free page reporting before a run with a fixed rate.
const pageReportingWait = 4 * time.Second

// Expected is how long a cell takes on a machine with two processors that has nothing else to do; rounds 0: as many as it says itself.
func (p *Plan) Expected(c *Cell, rounds int) time.Duration {
	run := overheadPerRun + c.Around
	if c.Length > 0 {
		run += p.Warmup + p.LengthOf(c)
	}
	if c.hasFixedRate() {
		run += pageReportingWait
	}
	return run * time.Duration(len(c.Entrants)*c.repeated(rounds))
}

// Started is how long the brokers take that cells share, at most, until they are started and warm.
func (p *Plan) Started(cells []*Cell) (sum time.Duration) {
	seen := map[team]bool{}
	for _, c := range cells {
		for _, e := range c.Entrants {
			if which := (team{e.Side, c.Nodes}); !c.Alone && !seen[which] {
				seen[which] = true
				sum += time.Duration(c.Nodes)*startOne + p.warm(e.Side)
			}
		}
	}
	return sum
}

// startOne is how long a Kafka takes to be formatted and started.
const startOne = 5 * time.Second
