package healing

import (
	"fmt"
	"slices"
	"strings"

	"odradek/clientlib/balance"
	"odradek/core/config"
	"odradek/core/image"
)

// overrides is a sorted set of entries of self.healing.overrides (design record 122). Each has the form GOAL:SUBJECT,
// and suspends a goal for one broker or topic, because the goal would undo what an operator has done.
type overrides []string

// allTopics is the subject that replaces more than maxTopicOverrides topics, so that the property has a bounded size.
const (
	allTopics         = "*"
	maxTopicOverrides = 64
)

func override(goal Goal, subject any) string { return fmt.Sprintf("%s:%v", goal, subject) }

func parseOverrides(text string) overrides {
	return overrides(nil).with(strings.Fields(strings.ReplaceAll(text, ",", " ")))
}

// StoredOverrides returns the value of self.healing.overrides, with its entries sorted.
func StoredOverrides(img *image.Image) string {
	text, _ := img.ConfigValue(image.ResourceBroker, "", config.HealingOverridesKey)
	return parseOverrides(text).String()
}

func (o overrides) String() string { return strings.Join(o, ",") }

func (o overrides) has(entry string) bool {
	_, found := slices.BinarySearch(o, entry)
	return found
}

func (o overrides) suspends(goal Goal, subject any) bool {
	return len(o) > 0 && (o.has(override(goal, subject)) || o.has(override(goal, allTopics)))
}

func (o overrides) with(more []string) overrides {
	all := slices.Concat(o, more)
	slices.Sort(all)
	all = slices.Compact(all)
	namesTopic := func(entry string) bool { return strings.HasPrefix(entry, override(Racks, "")) }
	if rest := slices.DeleteFunc(slices.Clone(all), namesTopic); len(all)-len(rest) > maxTopicOverrides {
		return rest.with([]string{override(Racks, allTopics)})
	}
	return all
}

func (o overrides) without(some overrides) overrides {
	return slices.DeleteFunc(slices.Clone(o), some.has)
}

// inForce returns the entries whose goal is triggered. The others protect nothing at the moment.
func (o overrides) inForce(c *balance.Cluster) overrides {
	if len(o) == 0 {
		return nil
	}
	triggered := map[string]bool{}
	for _, id := range offline(c) {
		triggered[override(DeadBrokers, id)] = true
	}
	for _, id := range full(c) {
		triggered[override(Disks, id)] = true
	}
	for _, b := range underloaded(c) {
		triggered[override(NewBrokers, b.ID)] = true
	}
	racks := racksOf(c.Brokers)
	for i := range c.Partitions {
		if p := &c.Partitions[i]; racks.couldSpanMore(p.Replicas) {
			triggered[override(Racks, p.Topic)], triggered[override(Racks, allTopics)] = true, true
		}
	}
	return slices.DeleteFunc(slices.Clone(o), func(entry string) bool { return !triggered[entry] })
}

// obsolete returns the entries that can expire, given those in force. An emptied broker keeps its entry until an
// operator fills or unregisters it. New topics can raise its load, but they may be deleted again.
func (o overrides) obsolete(inForce overrides, c *balance.Cluster) overrides {
	var emptied []string
	for _, b := range c.Brokers {
		emptied = append(emptied, override(NewBrokers, b.ID))
	}
	return o.without(inForce.with(emptied))
}

// ledger holds the changes to self.healing.overrides that the metadata may not have yet.
type ledger struct{ added, expired overrides }

func (l *ledger) current(img *image.Image) overrides {
	return parseOverrides(StoredOverrides(img)).without(l.expired).with(l.added)
}

func (l *ledger) add(entries overrides) {
	l.added, l.expired = l.added.with(entries), l.expired.without(entries)
}

func (l *ledger) expire(entries overrides) {
	l.added, l.expired = l.added.without(entries), append(l.expired.without(entries), entries...)
	slices.Sort(l.expired)
}

// UnsavedOverrides returns the value that the caller must write to self.healing.overrides, if that has to change. Do
// not call it again until the write has failed or is in the metadata.
func (h *Healer) UnsavedOverrides() (value string, unsaved bool) {
	value = h.operator.current(h.view.Image).String()
	if value != StoredOverrides(h.view.Image) {
		return value, true
	}
	h.operator.ledger = ledger{}
	return "", false
}
