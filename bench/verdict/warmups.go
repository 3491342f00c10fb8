package verdict

import (
	"fmt"
	"strings"
	"time"

	"odradek/bench/comparison"
)

func warmedBrokers(w *comparison.Warmup) string {
	name := "Odradek"
	if w.Side == comparison.Kafka {
		name = "Kafka"
	}
	if w.Nodes == 1 {
		return name + " on one node"
	}
	return fmt.Sprintf("%s on %d nodes", name, w.Nodes)
}

// warnUnstable writes a warning for each cluster that was measured before its throughput had become stable.
func (c *Comparison) warnUnstable(b *strings.Builder) {
	for i := range c.Warmups {
		if w := &c.Warmups[i]; !w.Stable {
			fmt.Fprintf(b, "\n**%s was not stable after %v of warm-up:** %s. A broker that runs for longer may give "+
				"different results.\n", warmedBrokers(w), w.Took.Round(time.Second), w.Reason)
		}
	}
}

// warmups writes the stability rule and the outcome of each warm-up.
func (c *Comparison) warmups(b *strings.Builder) {
	if len(c.Warmups) == 0 {
		b.WriteString("\nThese results do not record whether the brokers were stable after their warm-up.\n")
		return
	}
	fmt.Fprintf(b, "\nEach side ran under load until it was stable or reached a time limit, which was %v for Kafka. "+
		"A side is stable when the median of its last %d rate samples is within %.0f %% of the median of the %d "+
		"before. Kafka must also have run every workload of the load generator, and spend at most %.0f %% of its CPU "+
		"time on JIT compilation.\n\n| Brokers | Warm-up | Result | Flight recorder |\n|---|--:|---|---|\n",
		c.Plan.Warm, comparison.StableWindows, 100*comparison.StableRateChange, comparison.StableWindows,
		100*comparison.StableJITShare)
	for i := range c.Warmups {
		w, recorder := &c.Warmups[i], "off"
		if w.Side == comparison.Kafka {
			recorder = "–"
		} else if w.Recorder {
			recorder = "on"
		}
		fmt.Fprintf(b, "| %s | %v | %s | %s |\n", warmedBrokers(w), w.Took.Round(time.Second), w.Outcome(), recorder)
	}
}
