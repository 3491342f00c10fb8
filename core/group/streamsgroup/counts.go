package streamsgroup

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
	decided       map[string]int32 // the partition counts of repartition topics
	fixed         map[string]bool  // the topics whose partition count the application has specified
}

func (c *counts) partitionCount(topic string) int32 {
	return cmp.Or(c.existing(topic), c.decided[topic])
}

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

// deriveRepartitions sets the partition count of each repartition topic that has no fixed count. It uses the largest
// count among the inputs of the subtopology that writes the topic. It ignores inputs whose count is still unknown,
// which resolves the cycle in a foreign-key join.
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
		if pending = slices.DeleteFunc(pending, c.deriveSinkCounts); len(pending) == before {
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

// deriveSinkCounts sets the partition counts of a subtopology's repartition sinks, and reports whether all of them now
// have a count.
func (c *counts) deriveSinkCounts(s Subtopology) bool {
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

// copartition adjusts the derived counts to the copartition groups. It returns an error message if the counts conflict.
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
			if why := c.alignGroup(sources, repartitions); why != "" {
				return why
			}
		}
	}
	return ""
}

// alignGroup gives the repartition topics of one copartition group the partition count of the group's source topics. If
// the group has no source topics, it uses a fixed count if there is one, and otherwise the largest count.
func (c *counts) alignGroup(sources, repartitions []string) (conflict string) {
	deciding := sources
	if len(deciding) == 0 {
		deciding = slices.DeleteFunc(slices.Clone(repartitions), func(name string) bool { return !c.fixed[name] })
	}
	var n int32
	for _, name := range deciding {
		if n = c.partitionCount(name); n != c.partitionCount(deciding[0]) {
			return "Following topics do not have the same number of partitions: [{" + c.formatCounts(deciding) + "}]"
		}
	}
	for i := 0; len(deciding) == 0 && i < len(repartitions); i++ {
		n = max(n, c.partitionCount(repartitions[i]))
	}
	for _, name := range repartitions {
		if c.fixed[name] && c.partitionCount(name) != n {
			return fmt.Sprintf("Number of partitions [%d] of repartition topic [%s] doesn't match number of "+
				"partitions [%d] of the source topic.", c.partitionCount(name), name, n)
		}
		c.decided[name] = n
	}
	return ""
}

func (c *counts) formatCounts(topics []string) string {
	var entries []string
	for _, name := range slices.Sorted(slices.Values(topics)) {
		entries = append(entries, fmt.Sprintf("%s=%d", name, c.partitionCount(name)))
	}
	return Summary(entries)
}

// size fills in the counts of a subtopology. The subtopology has one task for each partition of its largest input, and
// each changelog has one partition for each task.
func (c *counts) size(s Subtopology) SizedSubtopology {
	sized := SizedSubtopology{Subtopology: s}
	for _, name := range s.Inputs() {
		sized.Tasks = max(sized.Tasks, c.partitionCount(name))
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
