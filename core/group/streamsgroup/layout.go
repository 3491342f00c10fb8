package streamsgroup

import (
	"fmt"
	"slices"
	"strings"
)

// StatusCode identifies a condition that a heartbeat reports without removing the member.
type StatusCode int8

// These are the status codes of the StreamsGroupHeartbeat protocol.
const (
	StaleTopology StatusCode = iota
	MissingSourceTopics
	IncorrectlyPartitionedTopics
	MissingInternalTopics
	ShutdownApplication
	AssignmentDelayed
	MissingClientTags
)

var statusNames = [...]string{"STALE_TOPOLOGY", "MISSING_SOURCE_TOPICS", "INCORRECTLY_PARTITIONED_TOPICS",
	"MISSING_INTERNAL_TOPICS", "SHUTDOWN_APPLICATION", "ASSIGNMENT_DELAYED", "MISSING_CLIENT_TAGS"}

// String returns Kafka's name of the code.
func (c StatusCode) String() string {
	if c < 0 || int(c) >= len(statusNames) {
		return fmt.Sprintf("STATUS_%d", int8(c))
	}
	return statusNames[c]
}

// Status is a condition with its explanation.
type Status struct {
	Code   StatusCode
	Detail string
}

// Layout holds the tasks and internal topics that a topology needs, given the topics that exist in the cluster.
type Layout struct {
	// Invalid is set if the topology can never run. The other fields are then empty.
	Invalid string
	// Waits is the reason why tasks cannot be assigned yet. It is set while topics are missing or have the wrong
	// partition counts.
	Waits *Status
	// Missing lists the internal topics to create, sorted by name and with their partition counts.
	Missing []InternalTopic
	// Subtopologies is sorted by ID, and empty unless the layout is ready.
	Subtopologies []SizedSubtopology
}

// SizedSubtopology is a subtopology whose internal topics all have a partition count.
type SizedSubtopology struct {
	Subtopology
	Tasks int32
}

// Ready reports whether tasks can be assigned.
func (l *Layout) Ready() bool { return l.Invalid == "" && l.Waits == nil }

// Subtopology returns a subtopology of a ready layout, or nil.
func (l *Layout) Subtopology(id string) *SizedSubtopology {
	i, found := slices.BinarySearchFunc(l.Subtopologies, id, func(s SizedSubtopology, id string) int {
		return strings.Compare(s.ID, id)
	})
	if !found {
		return nil
	}
	return &l.Subtopologies[i]
}

// Configure derives the tasks and internal topics of a topology. existing returns the partition count of a topic,
// or 0 if the cluster does not have it.
func Configure(t *Topology, existing func(topic string) int32) *Layout {
	if why := t.Invalid(); why != "" {
		return &Layout{Invalid: why}
	}
	c := counts{subtopologies: t.inOrder(), existing: existing, decided: map[string]int32{}, fixed: map[string]bool{}}
	if missing := c.missingSources(); len(missing) > 0 {
		return notReadyLayout(MissingSourceTopics, "Source topics %s are missing.", Summary(missing))
	}
	if why := c.deriveRepartitions(); why != "" {
		return &Layout{Invalid: why}
	}
	if why := c.copartition(); why != "" {
		return notReadyLayout(IncorrectlyPartitionedTopics, "%s", why)
	}
	l, total := &Layout{}, 0
	for _, s := range c.subtopologies {
		sized := c.size(s)
		if sized.Tasks == 0 {
			return &Layout{Invalid: fmt.Sprintf("Subtopology %s has no source topic.", s.ID)}
		}
		l.Subtopologies, total = append(l.Subtopologies, sized), total+int(sized.Tasks)
	}
	if total > MaxTasks {
		return notReadyLayout(IncorrectlyPartitionedTopics,
			"The topology has %d tasks, and the limit is %d. Use topics "+
				"with fewer partitions, or split the application.", total, MaxTasks)
	}
	slices.SortFunc(l.Subtopologies, func(a, b SizedSubtopology) int { return strings.Compare(a.ID, b.ID) })
	return l.checkInternalTopics(existing)
}

func notReadyLayout(code StatusCode, format string, args ...any) *Layout {
	return &Layout{Waits: &Status{code, fmt.Sprintf(format, args...)}}
}

// checkInternalTopics returns l if all internal topics exist with the right partition counts.
func (l *Layout) checkInternalTopics(existing func(string) int32) *Layout {
	var missing []InternalTopic
	for _, s := range l.Subtopologies {
		for _, t := range slices.Concat(s.RepartitionSources, s.Changelogs) {
			if n := existing(t.Name); n == 0 {
				missing = append(missing, t)
			} else if n != t.Partitions {
				return notReadyLayout(IncorrectlyPartitionedTopics,
					"Existing topic %s has different number of partitions: "+
						"expected %d, found %d", t.Name, t.Partitions, n)
			}
		}
	}
	if len(missing) == 0 {
		return l
	}
	slices.SortStableFunc(missing, func(a, b InternalTopic) int { return strings.Compare(a.Name, b.Name) })
	missing = slices.CompactFunc(missing, func(a, b InternalTopic) bool { return a.Name == b.Name })
	waiting := notReadyLayout(MissingInternalTopics, "Internal topics are missing: %s", Summary(names(missing)))
	waiting.Missing = missing
	return waiting
}

// Summary joins the first few entries of a list of topics, so that a status stays short.
func Summary(topics []string) string {
	const shown = 3
	if len(topics) <= shown {
		return strings.Join(topics, ", ")
	}
	return fmt.Sprintf("%s and %d additional topics", strings.Join(topics[:shown], ", "), len(topics)-shown)
}
