package console

import (
	"fmt"
	"time"
)

// chartColors is the number of line colors in the style sheet.
const chartColors = 6

// overviewCharts draws the samples of a session. If node is nil, there is no chart of produce latency.
func overviewCharts(samples []activity, brokers []brokerRow, node *Node, now time.Time) []*chart {
	const waiting = "No measurements yet"
	charts := []*chart{
		{Title: "Throughput", Unit: "records/s", Scope: "Written to the topics that you can see", Empty: waiting,
			Lines: []chartLine{{Name: "throughput", read: func(a *activity) reading { return a.throughput }}}},
		{Title: "Consumer lag", Unit: "records", Scope: "Sum of the groups that you can see", Empty: waiting,
			Lines: []chartLine{{Name: "lag", read: func(a *activity) reading { return a.lag }}}},
	}
	if node != nil {
		scope := fmt.Sprint("Requests to broker ", node.ID)
		if len(brokers) > 1 {
			scope += " only, which serves this page"
		}
		charts = append(charts, &chart{Title: "Produce latency", Unit: "ms", Scope: scope,
			Empty: "No produce requests measured", Lines: []chartLine{
				{Name: "p50", read: func(a *activity) reading { return a.produceP50 }},
				{Name: "p99", read: func(a *activity) reading { return a.produceP99 }}}})
	}
	charts = append(charts, &chart{Title: "Round-trip latency", Unit: "ms", Empty: waiting,
		Scope: "From the console to each broker", Lines: responseLines(brokers)})
	for _, c := range charts {
		c.plot(samples, now)
	}
	return charts
}

// responseLines returns a line for each broker or, in a large cluster, one for the slowest broker.
func responseLines(brokers []brokerRow) (lines []chartLine) {
	if len(brokers) <= chartColors {
		for _, b := range brokers {
			lines = append(lines, chartLine{Name: fmt.Sprint("broker ", b.ID),
				read: func(a *activity) reading { return a.responses[b.ID] }})
		}
		return lines
	}
	return []chartLine{{Name: "slowest broker", read: func(a *activity) (slowest reading) {
		for _, r := range a.responses { // any order: a maximum
			slowest = reading{max(slowest.value, r.value), complete}
		}
		if slowest.known() && len(a.responses) < len(brokers) {
			slowest.quality = incomplete
		}
		return slowest
	}}}
}
