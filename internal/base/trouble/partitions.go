package trouble

import (
	"fmt"
	"slices"
	"strings"
)

// maxNamed is how many partitions a problem lists by name. The rest are counted.
const maxNamed = 3

// listUnhealthyCommand is the command that lists the topics with unhealthy partitions.
const listUnhealthyCommand = "odradek topic list --unhealthy"

// Partition is a partition's state in the cluster metadata.
type Partition struct {
	Topic         string
	Partition     int32
	Leader        int32 // -1 if there is no leader
	Replicas, ISR []int32
	Least         int // min.insync.replicas

	// OfflineReplicas are the replicas whose broker is offline, or whose log directory has failed or was replaced.
	OfflineReplicas []int32
}

// Missing returns the replicas that are not in the ISR.
func (p *Partition) Missing() (out []int32) {
	for _, r := range p.Replicas {
		if !slices.Contains(p.ISR, r) {
			out = append(out, r)
		}
	}
	slices.Sort(out)
	return out
}

// Partitions groups unavailable partitions by cause. The zero value is empty.
type Partitions struct{ leaderless, underMinISR causes }

// cause is a problem that several partitions share.
type cause struct {
	offline    []int32 // the brokers whose replicas are missing
	diskless   []int32 // the running brokers that lack the log directory of their replica
	inSync     int     // the ISR size, if it is below the minimum
	partitions []string
}

// causes are ordered by first occurrence.
type causes []*cause

func (c *causes) add(of cause, p *Partition) {
	i := slices.IndexFunc(*c, func(o *cause) bool {
		return o.inSync == of.inSync && slices.Equal(o.offline, of.offline) && slices.Equal(o.diskless, of.diskless)
	})
	if i < 0 {
		*c, i = append(*c, &of), len(*c)
	}
	(*c)[i].partitions = append((*c)[i].partitions, fmt.Sprintf("%s-%d", p.Topic, p.Partition))
}

// Add records a partition if it is unavailable. offline reports whether a broker is offline.
func (l *Partitions) Add(p *Partition, offline func(broker int32) bool) {
	switch {
	case p.Leader < 0:
		l.leaderless.add(cause{offline: slices.DeleteFunc(slices.Clone(p.Replicas),
			func(id int32) bool { return !offline(id) }),
			diskless: slices.DeleteFunc(slices.Clone(p.OfflineReplicas), offline)}, p)
	case len(p.ISR) < min(p.Least, len(p.Replicas)):
		l.underMinISR.add(cause{offline: p.Missing(), inSync: len(p.ISR)}, p)
	}
}

// Troubles returns one problem per cause.
func (l *Partitions) Troubles() (out []Trouble) {
	for _, c := range l.leaderless {
		key := fmt.Sprint("unled ", c.offline)
		if len(c.diskless) > 0 {
			key += fmt.Sprint(c.diskless)
		}
		out = append(out, Trouble{Urgency: Now, Broker: -1, Key: key, Next: DiagnoseCommand,
			Text: fmt.Sprintf("no leader for %s, so reads and writes fail: %s", Which(c.partitions),
				c.whyLeaderless())})
	}
	for _, c := range l.underMinISR {
		out = append(out,
			Trouble{Urgency: Now, Broker: -1, Key: fmt.Sprint("refused ", c.offline), Next: listUnhealthyCommand,
				Text: fmt.Sprintf("writes with acks=all to %s fail: there are too few in-sync replicas without %s",
					Which(c.partitions), Brokers(c.offline))})
	}
	return out
}

func (c *cause) whyLeaderless() string {
	switch {
	case len(c.diskless) > 0:
		reason := "the log directory with the records has failed or was replaced on " + Brokers(c.diskless)
		if len(c.offline) > 0 {
			reason += ", and other replicas are on offline " + Brokers(c.offline)
		}
		return reason
	case len(c.offline) > 0:
		return "the records are on offline " + Brokers(c.offline)
	}
	return "no in-sync replica remains"
}

// Lack formats the text "n of m partitions are under-replicated".
func Lack(n, of int) string {
	verb := "are"
	if n == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%d of %s %s under-replicated", n, Plural(of, "partition"), verb)
}

// Behind returns the problem of a broker whose replicas are out of sync for no known reason.
func Behind(broker int32, n, of int) Trouble {
	return Trouble{Urgency: Soon, Broker: broker, Key: fmt.Sprint("behind ", broker), Next: listUnhealthyCommand,
		Text: fmt.Sprintf("broker %d is out of sync with its leaders: %s", broker, Lack(n, of))}
}

// Which formats a list of partition names for a message. It abbreviates a long list to its length and the first few
// names.
func Which(partitions []string) string {
	if len(partitions) <= maxNamed {
		return strings.Join(partitions, ", ")
	}
	return fmt.Sprintf("%d partitions (%s, …)", len(partitions), strings.Join(partitions[:maxNamed], ", "))
}
