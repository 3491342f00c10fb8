package trouble

import (
	"fmt"
	"slices"
	"strings"
)

// named is how many partitions of one trouble are named; the others are counted.
const named = 3

// unhealthy names the topics of such partitions.
const unhealthy = "odradek topic list --unhealthy"

// Partition is one as its cluster's metadata has it.
type Partition struct {
	Topic         string
	Partition     int32
	Leader        int32 // -1: it has none
	Replicas, ISR []int32
	Least         int // min.insync.replicas
}

// Missing are the replicas that are not in sync.
func (p *Partition) Missing() (out []int32) {
	for _, r := range p.Replicas {
		if !slices.Contains(p.ISR, r) {
			out = append(out, r)
		}
	}
	slices.Sort(out)
	return out
}

// Partitions groups those that nobody can write to, or read from, by what they suffer from. The zero value has none.
type Partitions struct{ unled, refused causes }

// cause is what several partitions suffer from.
type cause struct {
	away       []int32 // brokers whose replicas they lack
	inSync     int     // replicas that are left, where too few are
	partitions []string
}

// causes are in the order in which they came.
type causes []*cause

func (c *causes) add(of cause, p *Partition) {
	i := slices.IndexFunc(*c, func(o *cause) bool { return o.inSync == of.inSync && slices.Equal(o.away, of.away) })
	if i < 0 {
		*c, i = append(*c, &of), len(*c)
	}
	(*c)[i].partitions = append((*c)[i].partitions, fmt.Sprintf("%s-%d", p.Topic, p.Partition))
}

// Add looks at a partition. away reports whether a broker does not serve its replica.
func (l *Partitions) Add(p *Partition, away func(broker int32) bool) {
	switch {
	case p.Leader < 0:
		l.unled.add(cause{away: slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return !away(id) })}, p)
	case len(p.ISR) < min(p.Least, len(p.Replicas)):
		l.refused.add(cause{away: p.Missing(), inSync: len(p.ISR)}, p)
	}
}

// Troubles has one for each cause.
func (l *Partitions) Troubles() (out []Trouble) {
	for _, c := range l.unled {
		why, next := "no in-sync replica remains", Restore
		if len(c.away) > 0 {
			why, next = "the records are on offline "+Brokers(c.away), unhealthy
		}
		out = append(out, Trouble{Urgency: Now, Broker: -1, Key: fmt.Sprint("unled ", c.away), Next: next,
			Text: fmt.Sprintf("no leader for %s, so reads and writes fail: %s", Which(c.partitions), why)})
	}
	for _, c := range l.refused {
		out = append(out, Trouble{Urgency: Now, Broker: -1, Key: fmt.Sprint("refused ", c.away), Next: unhealthy,
			Text: fmt.Sprintf("writes with acks=all to %s fail: there are too few in-sync replicas without %s",
				Which(c.partitions), Brokers(c.away))})
	}
	return out
}

// Lack says of how many partitions the replica of a broker is missed.
func Lack(n, of int) string {
	verb := "are"
	if n == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%d of %s %s under-replicated", n, Plural(of, "partition"), verb)
}

// Behind is a broker whose replicas are not in sync, for no other reason that is known.
func Behind(broker int32, n, of int) Trouble {
	return Trouble{Urgency: Soon, Broker: broker, Key: fmt.Sprint("behind ", broker), Next: unhealthy,
		Text: fmt.Sprintf("broker %d is catching up with its leaders: %s", broker, Lack(n, of))}
}

// Which names partitions, or some of them.
func Which(partitions []string) string {
	if len(partitions) <= named {
		return strings.Join(partitions, ", ")
	}
	return fmt.Sprintf("%d partitions (%s, …)", len(partitions), strings.Join(partitions[:named], ", "))
}
