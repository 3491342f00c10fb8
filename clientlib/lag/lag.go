// Package lag knows how far groups are behind, in records and in seconds. It asks for committed
// offsets and ends of logs, as any client may. How old the first unread record is follows from
// where the log ended when; one that was there before is read, once.
package lag

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"odradek/clientlib"
)

// Every is how old what a Reader knows may be before it looks again.
const Every = 15 * time.Second

// Partition is where a group stands in a partition.
type Partition struct {
	clientlib.TopicPartition
	Offset  int64   // that is committed
	End     int64   // of the log; -1: nobody could say
	Lag     int64   // records; -1: unknown
	Seconds float64 // for how long the first of them has waited; -1: unknown
	Longer  bool    // it has waited for longer than Seconds: nobody looked before
}

// Group is a group and where it stands.
type Group struct {
	clientlib.ListedGroup
	Members    int         // -1: unknown
	Partitions []Partition // in which it has committed an offset
	Fresh      int         // partitions that its members have, and in which it has committed none
	Lag        int64       // of all partitions whose lag is known, with all that is in fresh ones
	Partly     bool        // some partitions are not in Lag: nobody could say
	Seconds    float64     // the greatest
	Longer     bool        // as of that partition
	Grows      int         // 1: the lag is greater than at the look before; -1: it is less; 0: it is the same, or nobody knows
}

// Reader keeps what it last saw. It may be used by any number of goroutines.
type Reader struct {
	admin  *clientlib.Admin
	client *clientlib.Client // whose consumer reads; nil: none does
	only   func(*clientlib.ListedGroup) bool

	mu      sync.Mutex
	looking chan struct{} // closed when the look that is under way ends; nil: none is
	groups  []Group
	at      time.Time // when groups were seen; zero: never
	err     error
	ends    history             // of the look that is under way, and so what follows
	written map[place]time.Time // since when records wait
	reads   *clientlib.Consumer // nil: not needed yet
}

// New returns a reader of the groups that only chooses; nil: of all. It does nothing until it is
// asked. The client's consumer is the reader's, unless the client has one already.
func New(client *clientlib.Client, only func(*clientlib.ListedGroup) bool) *Reader {
	return &Reader{admin: client.Admin().Impatient(time.Second), client: client, only: only, ends: history{}}
}

// lookTime bounds one look at all groups.
const lookTime = 15 * time.Second

// Groups returns all groups by id, as they were within Every; it looks if that is longer ago. Where some could not be asked, the others come with the error.
func (r *Reader) Groups(ctx context.Context) ([]Group, error) {
	select {
	case <-r.Look():
		groups, _, err := r.Last()
		return groups, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Look begins a look, if the last one is longer ago than Every and none is under way, and returns what is closed when there is nothing to wait for. It goes on when nobody waits any more: the next one who
// asks has it.
func (r *Reader) Look() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.looking != nil {
		return r.looking
	}
	done := make(chan struct{})
	if time.Since(r.at) < Every {
		close(done)
		return done
	}
	r.looking = done
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), lookTime)
		defer cancel()
		groups, err := r.look(ctx)
		r.mu.Lock()
		defer r.mu.Unlock()
		trend(groups, r.groups)
		r.groups, r.at, r.err, r.looking = groups, time.Now(), err, nil
		close(done)
	}()
	return done
}

// Last returns what was seen last, and when, without asking anybody.
func (r *Reader) Last() ([]Group, time.Time, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.groups, r.at, r.err
}

// Once asks for the groups that only chooses, without the times of what they have not read.
func Once(ctx context.Context, admin *clientlib.Admin, only func(*clientlib.ListedGroup) bool) ([]Group, error) {
	return (&Reader{admin: admin.Impatient(time.Second), only: only, ends: history{}}).look(ctx)
}

func (r *Reader) look(ctx context.Context) ([]Group, error) {
	listed, err := r.admin.Groups(ctx)
	shares, sharesErr := r.shareGroups(ctx, listed)
	listed = slices.DeleteFunc(listed, func(g clientlib.ListedGroup) bool {
		commits := slices.Contains([]string{"", "classic", "consumer", clientlib.StreamsGroupType}, g.Type)
		return !commits || r.only != nil && !r.only(&g)
	})
	groups, committed, read, failed := r.describe(ctx, listed)
	var parts []clientlib.TopicPartition
	for _, list := range committed {
		for _, o := range list {
			parts = append(parts, o.TopicPartition)
		}
	}
	ends, unknown := r.admin.Offsets(ctx, clientlib.OffsetLatest, false, parts...)
	now := time.Now()
	r.ends.add(now, ends)
	var stands []*Partition
	for i := range groups {
		for _, o := range committed[i] {
			if o.Offset >= 0 {
				groups[i].Partitions = append(groups[i].Partitions, r.ends.lag(now, &o))
			}
		}
		for j := range groups[i].Partitions {
			stands = append(stands, &groups[i].Partitions[j])
		}
	}
	r.settle(ctx, now, append(stands, withoutAge(shares)...))
	sumShares(shares)
	for i := range groups {
		groups[i].sum()
	}
	err = errors.Join(err, failed, unknown, r.addFresh(ctx, groups, committed, read), sharesErr)
	groups = append(groups, shares...)
	slices.SortFunc(groups, func(a, b Group) int { return cmp.Compare(a.ID, b.ID) })
	return groups, err
}

// describe fetches the committed offsets and the assigned partitions of groups, in the order of listed.
// It marks a group as Partly if it could not fetch one of them.
func (r *Reader) describe(ctx context.Context, listed []clientlib.ListedGroup) (groups []Group,
	committed [][]clientlib.CommitOffset, assigned [][]clientlib.TopicPartition, err error) {
	var all, active []string
	for _, g := range listed {
		if all = append(all, g.ID); !idle(&g) {
			active = append(active, g.ID)
		}
	}
	offsets, offsetsErr := r.admin.OffsetsOfGroups(ctx, all...)
	described, membersErr := r.admin.DescribeGroups(ctx, active...)
	members := make(map[string][]clientlib.DescribedMember, len(described))
	for i := range described {
		members[described[i].ID] = described[i].Members
	}
	for _, g := range listed {
		own, hasOffsets := offsets[g.ID]
		list, hasMembers := members[g.ID]
		group := Group{ListedGroup: g, Members: len(list), Partly: !hasOffsets}
		if !hasMembers && !idle(&g) {
			group.Members, group.Partly = -1, true
		}
		var parts []clientlib.TopicPartition
		for _, m := range list {
			parts = append(parts, m.Assignment...)
		}
		groups, committed, assigned = append(groups, group), append(committed, own), append(assigned, parts)
	}
	return groups, committed, assigned, errors.Join(offsetsErr, membersErr)
}

func idle(g *clientlib.ListedGroup) bool { return g.State == "Empty" || g.State == "Dead" }

// trend says of each group whether its lag grows; both lists are sorted by id.
func trend(groups, before []Group) {
	for i := range groups {
		g := &groups[i]
		if at, ok := slices.BinarySearchFunc(before, g.ID, func(b Group, id string) int {
			return cmp.Compare(b.ID, id)
		}); ok {
			g.Grows = cmp.Compare(g.Lag, before[at].Lag)
		}
	}
}

func (g *Group) sum() {
	for _, p := range g.Partitions {
		g.Lag += max(p.Lag, 0)
		g.Partly = g.Partly || p.Lag < 0
		if p.Seconds > g.Seconds || p.Seconds == g.Seconds && p.Longer {
			g.Seconds, g.Longer = p.Seconds, p.Longer
		}
	}
}

// Busiest sorts groups by how far they are behind, the furthest first.
func Busiest(groups []Group) []Group {
	out := slices.Clone(groups)
	slices.SortStableFunc(out, func(a, b Group) int { return cmp.Compare(b.Lag, a.Lag) })
	return out
}
