package streams

import (
	"cmp"
	"fmt"
	"slices"
)

// counts derives the partition counts of internal topics. The results must equal those of Kafka Streams' own
// assignor and of Apache Kafka's coordinator, because either may have created the topics.
type counts struct {
	subtopologies []Subtopology
	existing      func(topic string) int32
	decided       map[string]int32 // of repartition topics
	fixed         map[string]bool  // the application chose the count
}

func (c *counts) of(topic string) int32 { return cmp.Or(c.existing(topic), c.decided[topic]) }

func (c *counts) missingSources() (missing []string) {
	for _, s := range c.subtopologies {
		for _, name := range s.Sources {
			if c.existing(name) == 0 {
				missing = append(missing, name)
			}
		}
	}
	slices.Sort(missing)
	return slices.Compact(missing)
}

// deriveRepartitions gives each repartition topic without a fixed count the largest count among the inputs of the
// subtopology that writes it. Inputs that are not decided yet do not count, which resolves the cycle of a
// foreign-key join.
func (c *counts) deriveRepartitions() (invalid string) {
	for _, s := range c.subtopologies {
		for _, t := range s.RepartitionSources {
			if t.Partitions != 0 {
				c.decided[t.Name], c.fixed[t.Name] = t.Partitions, true
			}
		}
	}
	for pending := slices.Clone(c.subtopologies); len(pending) > 0; {
		before := len(pending)
		if pending = slices.DeleteFunc(pending, c.decideSinks); len(pending) == before {
			return fmt.Sprintf("Cannot derive the partition counts of the repartition topics that subtopology %s "+
				"writes, because no source topic leads to it.", pending[0].ID)
		}
	}
	for _, s := range c.subtopologies {
		for _, t := range s.RepartitionSources {
			if c.decided[t.Name] == 0 {
				return fmt.Sprintf("Cannot derive the partition count of repartition topic %s, because no "+
					"subtopology writes to it.", t.Name)
			}
		}
	}
	return ""
}

// decideSinks reports whether all sinks of a subtopology have a count afterwards.
func (c *counts) decideSinks(s Subtopology) bool {
	var largest int32
	for _, name := range s.Sources {
		largest = max(largest, c.existing(name))
	}
	for _, t := range s.RepartitionSources {
		largest = max(largest, c.decided[t.Name])
	}
	for _, name := range s.RepartitionSinks {
		if c.decided[name] = cmp.Or(c.decided[name], largest); c.decided[name] == 0 {
			return false
		}
	}
	return true
}

// copartition adjusts the derived counts to the copartition groups, or returns the conflict.
func (c *counts) copartition() (conflict string) {
	for _, s := range c.subtopologies {
		for _, group := range s.Copartitions {
			var sources, repartitions []string
			for _, i := range group.Sources {
				sources = append(sources, s.Sources[i])
			}
			for _, i := range group.RepartitionSources {
				repartitions = append(repartitions, s.RepartitionSources[i].Name)
			}
			if why := c.align(sources, repartitions); why != "" {
				return why
			}
		}
	}
	return ""
}

// align gives the repartition topics of one group the count of its source topics. Without source topics, a fixed
// count decides, or else the largest.
func (c *counts) align(sources, repartitions []string) (conflict string) {
	deciding := sources
	if len(deciding) == 0 {
		deciding = slices.DeleteFunc(slices.Clone(repartitions), func(name string) bool { return !c.fixed[name] })
	}
	var n int32
	for _, name := range deciding {
		if n = c.of(name); n != c.of(deciding[0]) {
			return "Following topics do not have the same number of partitions: [{" + c.list(deciding) + "}]"
		}
	}
	for i := 0; len(deciding) == 0 && i < len(repartitions); i++ {
		n = max(n, c.of(repartitions[i]))
	}
	for _, name := range repartitions {
		if c.fixed[name] && c.of(name) != n {
			return fmt.Sprintf("Number of partitions [%d] of repartition topic [%s] doesn't match number of "+
				"partitions [%d] of the source topic.", c.of(name), name, n)
		}
		c.decided[name] = n
	}
	return ""
}

func (c *counts) list(topics []string) string {
	var entries []string
	for _, name := range slices.Sorted(slices.Values(topics)) {
		entries = append(entries, fmt.Sprintf("%s=%d", name, c.of(name)))
	}
	return Summary(entries)
}

// size fills in the counts of a subtopology. It has a task for each partition of its largest input, and a changelog
// has a partition for each task.
func (c *counts) size(s Subtopology) SizedSubtopology {
	sized := SizedSubtopology{Subtopology: s}
	for _, name := range s.Inputs() {
		sized.Tasks = max(sized.Tasks, c.of(name))
	}
	sized.RepartitionSources, sized.Changelogs = slices.Clone(s.RepartitionSources), slices.Clone(s.Changelogs)
	for i, t := range s.RepartitionSources {
		sized.RepartitionSources[i].Partitions = cmp.Or(t.Partitions, c.decided[t.Name])
	}
	for i := range sized.Changelogs {
		sized.Changelogs[i].Partitions = sized.Tasks
	}
	return sized
}
