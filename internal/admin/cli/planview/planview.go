// Package planview formats a reassignment plan for the command line.
package planview

import (
	"fmt"
	"slices"

	"odradek/clientlib/balance"
	"odradek/clientlib/moves"
)

// planJSON is a file for --apply, and for kafka-reassign-partitions.
type planJSON struct {
	*moves.File
	Bytes     int64       `json:"bytes"`
	Seconds   int64       `json:"seconds"` // estimated duration; -1 without a throttle
	Brokers   []loadsJSON `json:"brokers"`
	Unmovable []stuckJSON `json:"unmovable"`
}

type loadsJSON struct {
	ID     int32    `json:"id"`
	Before loadJSON `json:"before"`
	After  loadJSON `json:"after"`
}

type loadJSON struct {
	Bytes    int64 `json:"bytes"`
	Rate     int64 `json:"bytesPerSecond"`
	Replicas int   `json:"replicas"`
	Leaders  int   `json:"leaders"`
}

type stuckJSON struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Broker    int32  `json:"broker"`
	Why       string `json:"why"`
}

// JSON returns the value that -o json prints for a plan.
func JSON(survey *moves.Survey, c *moves.Change, throttle int64) any {
	reported := planJSON{c.File(survey), c.Copied(), -1, []loadsJSON{}, []stuckJSON{}}
	if throttle > 0 {
		reported.Seconds = c.Takes(throttle)
	}
	load := func(l balance.Load) loadJSON { return loadJSON{l.Bytes, l.Rate, l.Replicas, l.Leaders} }
	for i := range c.Before {
		reported.Brokers = append(reported.Brokers, loadsJSON{c.Before[i].Broker, load(c.Before[i]), load(c.After[i])})
	}
	for _, stuck := range c.Stuck {
		reported.Unmovable = append(reported.Unmovable, stuckJSON{stuck.Topic, stuck.Partition, stuck.Broker,
			stuck.Why.String()})
	}
	return reported
}

// Moves returns the table of a plan's moves. If a tiered partition moves, the table also has its sizes.
func Moves(c *moves.Change, brokers func([]int32) string, dir func(int32, string) string,
	bytes func(int64) string) (headings []string, lines [][]string) {
	headings = []string{"PARTITION", "FROM", "TO", "TO COPY"}
	if slices.ContainsFunc(c.Moves, func(m balance.Move) bool { return m.Remote > 0 }) {
		headings = append(headings, "LOCAL", "REMOTE")
	}
	add := func(topic string, partition int32, from, to string, copied, local, remote int64) {
		line := []string{fmt.Sprintf("%s-%d", topic, partition), from, to, bytes(copied), "-", "-"}
		if remote > 0 {
			line[4], line[5] = bytes(local), bytes(remote)
		}
		lines = append(lines, line[:len(headings)])
	}
	for _, m := range c.Moves {
		add(m.Topic, m.Partition, brokers(m.From), brokers(m.To), m.Bytes, m.Local, m.Remote)
	}
	for _, d := range c.Dirs {
		add(d.Topic, d.Partition, dir(d.Broker, d.Dir), dir(d.Broker, d.To), d.Bytes, 0, 0)
	}
	return headings, lines
}
