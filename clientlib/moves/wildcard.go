package moves

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"odradek/clientlib"
	"odradek/core/errcode"
)

// A replica list that would exceed the size limit of a config value is set to "*". That value cannot
// carry listMark, so the brokers' rates end in wildcardMark instead of rateMark while such a list exists.
const (
	wildcardMark = 748
	// wildcardPartitions is the partition count below which a topic's replica lists always fit in a config value. This
	// package never sets "*" for such a topic.
	wildcardPartitions = 100
)

// ownsWildcards reports whether a broker's rate has the mark which shows that this package set the "*" lists of large
// topics.
func (s *Survey) ownsWildcards() bool {
	for i := range s.Brokers {
		for _, key := range []string{leaderRate, followerRate} {
			if set, _ := s.Brokers[i].hasRate(key); set && s.Brokers[i].rate(key)%1000 == wildcardMark {
				return true
			}
		}
	}
	return false
}

// largeTopics returns the names of the topics that are large enough for this package to have set their lists to "*".
func (s *Survey) largeTopics() (names []string) {
	for i := range s.Topics {
		if len(s.Topics[i].Partitions) >= wildcardPartitions {
			names = append(names, s.Topics[i].Name)
		}
	}
	return names
}

// listChanges returns the config changes that add copies to the throttled replica lists of their topics, and the topics
// whose lists are set to "*". The changes append, so that concurrent commands keep each other's entries.
func (m *Mover) listChanges(ctx context.Context, copies []clientlib.Reassignment) (
	changes map[string][]clientlib.ConfigChange, wildcards []string, err error) {
	wanted := listEntries(copies)
	topics := slices.Sorted(maps.Keys(wanted))
	has, err := m.Admin.TopicValues(ctx, topics, leaderList, followerList)
	if err := withoutCodes(err, errcode.UnknownTopicOrPartition); err != nil {
		return nil, nil, err
	}
	changes = map[string][]clientlib.ConfigChange{}
	for _, topic := range topics {
		for _, key := range []string{leaderList, followerList} {
			change, err := listChange(topic, key, has[topic][key], wanted[topic][key])
			if err != nil {
				return nil, nil, err
			}
			if change.Value != "" {
				changes[topic] = append(changes[topic], change)
			}
			if change.Value == wildcard {
				wildcards = append(wildcards, topic)
			}
		}
	}
	return changes, slices.Compact(wildcards), nil
}

// listEntries returns the list entries of copies, by topic and config key.
func listEntries(copies []clientlib.Reassignment) map[string]map[string][]string {
	wanted := map[string]map[string][]string{}
	for _, r := range copies {
		if wanted[r.Topic] == nil {
			wanted[r.Topic] = map[string][]string{}
		}
		for key, brokers := range map[string][]int32{leaderList: r.Former(), followerList: r.Adding} { // any order
			for _, id := range append(slices.Clone(brokers), listMark) {
				wanted[r.Topic][key] = append(wanted[r.Topic][key], fmt.Sprintf("%d:%d", r.Partition, id))
			}
		}
	}
	return wanted
}

// listChange returns the change that adds entries to a list. Its value is empty if none is needed.
func listChange(topic, key, current string, entries []string) (clientlib.ConfigChange, error) {
	there := splitList(current)
	listed := make(map[string]bool, len(there))
	for _, entry := range there {
		listed[entry] = true
	}
	more := strings.Join(slices.DeleteFunc(slices.Clone(entries), func(e string) bool { return listed[e] }), ",")
	switch {
	case more == "" || listed[wildcard]:
		return clientlib.ConfigChange{}, nil
	case len(current)+len(more) < maxValueLength:
		return clientlib.ConfigChange{Name: key, Op: clientlib.ConfigAppend, Value: more}, nil
	case len(staleEntries(there, func(int32) bool { return false })) < len(there):
		return clientlib.ConfigChange{}, fmt.Errorf("%s of topic %s has entries from another tool, and adding these "+
			"reassignments would exceed its size limit: throttle the whole topic with odradek config alter --topic "+
			"%s '%s=*' and try again",
			key, topic, topic, key)
	}
	return clientlib.ConfigChange{Name: key, Value: wildcard}, nil
}

// markFor returns the last three digits for new rates. It does not use wildcardMark if another tool has already set "*"
// for a large topic, because the cleanup could not distinguish that wildcard from those of this package.
func (m *Mover) markFor(ctx context.Context, s *Survey, wildcards []string) int64 {
	if s.ownsWildcards() {
		return wildcardMark
	}
	if len(wildcards) == 0 {
		return rateMark
	}
	// Ignore the error: the cleanup cannot read those lists either.
	has, _ := m.Admin.TopicValues(ctx, s.largeTopics(), leaderList, followerList)
	for _, topic := range slices.Sorted(maps.Keys(has)) {
		if has[topic][leaderList] == wildcard || has[topic][followerList] == wildcard {
			m.note("the throttled replicas of %s are set to *, and will stay so because topic %s already uses *: "+
				"remove them afterwards with odradek config alter --topic TOPIC --delete %s --delete %s",
				strings.Join(wildcards, ", "), topic, leaderList, followerList)
			return rateMark
		}
	}
	return wildcardMark
}

// staleWildcards returns the topics whose "*" lists were set by this package and are no longer needed.
func (s *Survey) staleWildcards(needed throttles) map[string]bool {
	stale := map[string]bool{}
	if !s.ownsWildcards() {
		return stale
	}
	for _, topic := range s.largeTopics() {
		stale[topic] = true
	}
	for _, r := range needed.copies {
		delete(stale, r.Topic)
	}
	return stale
}
