// Package moves carries out what package balance plans, on any cluster that speaks Kafka's
// protocol. All moves of a plan go in at once, and the brokers do the rest: whoever began them may
// go away. Nothing is kept here; what a later command must know stands in the cluster.
package moves

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/balance"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// Mover looks at a cluster and moves its replicas.
type Mover struct {
	Admin *clientlib.Admin
	// Note is told what a person should know, though it is no error; nil: nobody is.
	Note func(text string)
}

func (m *Mover) note(format string, args ...any) {
	if m.Note != nil {
		m.Note(fmt.Sprintf(format, args...))
	}
}

type partition = clientlib.TopicPartition

func nameOf(tp partition) string { return fmt.Sprintf("%s-%d", tp.Topic, tp.Partition) }

// replica is a partition on a broker.
type replica struct {
	partition
	broker int32
}

// stored is where a replica lies.
type stored struct {
	dir   string
	bytes int64
}

// Broker is a registered one, with what it tells of itself.
type Broker struct {
	clientlib.Registered
	Dirs    []clientlib.LogDir
	Silent  error // why it tells nothing, though it is not fenced
	configs map[string]clientlib.ConfigEntry
	tier    clientlib.TierStatus
}

// Away reports whether the broker is fenced, or does not answer.
func (b *Broker) Away() bool { return b.Fenced || b.Silent != nil }

// Survey is one look at a cluster.
type Survey struct {
	At      time.Time
	Brokers []Broker
	Topics  []clientlib.Topic
	Moving  []clientlib.Reassignment

	parts           map[partition]*clientlib.Partition
	moving          map[partition]*clientlib.Reassignment
	current, future map[replica]stored
	rates           map[partition]int64
	tiered          map[partition]*clientlib.TierPartition
}

// brokerPatience is how long one broker may take to tell what it has.
const brokerPatience = 5 * time.Second

// Look asks a cluster what lies where, and what moves.
func (m *Mover) Look(ctx context.Context) (*Survey, error) {
	s := &Survey{}
	brokers, err := m.registered(ctx)
	if err != nil {
		return nil, err
	}
	// Before and after the topics: a move that begins or ends meanwhile would else look like a
	// partition with more replicas.
	if s.Moving, err = m.Admin.Reassignments(ctx); err != nil {
		return nil, err
	}
	if s.Topics, err = m.Admin.Topics(ctx); err != nil {
		return nil, err
	}
	later, err := m.Admin.Reassignments(ctx)
	if err != nil {
		return nil, err
	}
	s.Brokers, s.At = make([]Broker, len(brokers)), time.Now()
	var asking sync.WaitGroup
	for i := range brokers {
		asking.Go(func() { s.Brokers[i] = m.describe(ctx, brokers[i]) })
	}
	asking.Wait()
	for i := range s.Brokers {
		if err := s.Brokers[i].Silent; clientlib.Code(err) == errcode.ClusterAuthorizationFailed {
			return nil, err
		}
	}
	s.index(later)
	s.indexTier()
	return s, ctx.Err()
}

func (m *Mover) registered(ctx context.Context) ([]clientlib.Registered, error) {
	brokers, err := m.Admin.Registered(ctx)
	if !errors.Is(err, proto.ErrUnsupported) {
		return brokers, err
	}
	cluster, err := m.Admin.Cluster(ctx) // before Kafka 2.8
	for _, b := range cluster.Brokers {
		brokers = append(brokers, clientlib.Registered{Broker: b})
	}
	return brokers, err
}

func (m *Mover) describe(ctx context.Context, registered clientlib.Registered) Broker {
	b := Broker{Registered: registered}
	if b.Fenced {
		return b
	}
	ctx, cancel := context.WithTimeout(ctx, brokerPatience)
	defer cancel()
	if b.Dirs, b.Silent = m.Admin.LogDirs(ctx, b.ID); b.Silent != nil {
		return b
	}
	b.tier, _ = m.Admin.BrokerTierStatus(ctx, b.ID) // without it, a plan counts all local bytes
	// Who may not read configurations can still plan; Apply says what it needs.
	entries, _ := m.Admin.Configs(ctx, clientlib.BrokerResource(b.ID), cordonKey, leaderRate, followerRate, dirRate)
	b.configs = map[string]clientlib.ConfigEntry{}
	for _, e := range entries {
		b.configs[e.Name] = e
	}
	cordoned := items(b.value(cordonKey))
	for i := range b.Dirs { // only newer clusters say it of the directories
		d := &b.Dirs[i]
		d.Cordoned = d.Cordoned || slices.Contains(cordoned, everything) || slices.Contains(cordoned, d.Path)
	}
	return b
}

// value is that of a key of the broker's configuration; nothing: it has none, or does not tell.
func (b *Broker) value(key string) string {
	if e := b.configs[key]; e.Value != nil {
		return *e.Value
	}
	return ""
}

func (s *Survey) index(later []clientlib.Reassignment) {
	s.parts, s.moving = map[partition]*clientlib.Partition{}, map[partition]*clientlib.Reassignment{}
	for i := range s.Topics {
		t := &s.Topics[i]
		for j := range t.Partitions {
			s.parts[partition{Topic: t.Name, Partition: t.Partitions[j].Partition}] = &t.Partitions[j]
		}
	}
	all := append(s.Moving, later...)
	for i := range all {
		s.moving[all[i].TopicPartition] = &all[i]
	}
	s.Moving = nil
	for _, tp := range slices.SortedFunc(maps.Keys(s.moving), byName) {
		s.Moving = append(s.Moving, *s.moving[tp])
	}
	s.current, s.future = map[replica]stored{}, map[replica]stored{}
	for i := range s.Brokers {
		for _, d := range s.Brokers[i].Dirs {
			for _, r := range d.Replicas {
				into := s.current
				if r.Future {
					into = s.future
				}
				into[replica{partition{Topic: r.Topic, Partition: r.Partition}, d.Broker}] = stored{d.Path, r.Bytes}
			}
		}
	}
}

// Broker is the one with an id; nil: none is registered.
func (s *Survey) Broker(id int32) *Broker {
	if i := slices.IndexFunc(s.Brokers, func(b Broker) bool { return b.ID == id }); i >= 0 {
		return &s.Brokers[i]
	}
	return nil
}

// On lists the partitions that have a replica on a broker, by topic and partition.
func (s *Survey) On(broker int32) (out []clientlib.TopicPartition) {
	for i := range s.Topics {
		for _, p := range s.Topics[i].Partitions {
			if slices.Contains(p.Replicas, broker) {
				out = append(out, partition{Topic: s.Topics[i].Name, Partition: p.Partition})
			}
		}
	}
	return out
}

// size is that of a partition: of its leader's replica, else of the largest.
func (s *Survey) size(tp partition) (bytes int64) {
	p := s.parts[tp]
	if p == nil {
		return 0
	}
	if at, ok := s.current[replica{tp, p.Leader}]; ok {
		return at.bytes
	}
	for _, id := range p.Replicas {
		bytes = max(bytes, s.current[replica{tp, id}].bytes)
	}
	return bytes
}

// Cluster is the picture that plans are made from.
func (s *Survey) Cluster() *balance.Cluster {
	c := &balance.Cluster{}
	for i := range s.Brokers {
		c.Brokers = append(c.Brokers, s.Brokers[i].picture())
	}
	for i := range s.Topics {
		for _, p := range s.Topics[i].Partitions {
			tp := partition{Topic: s.Topics[i].Name, Partition: p.Partition}
			out := balance.Partition{Topic: tp.Topic, Partition: p.Partition, Replicas: p.Replicas, Leader: p.Leader,
				Bytes: s.size(tp), Rate: s.rates[tp], Unsettled: !p.Healthy(),
				Skipped: s.size(tp) - s.toCopy(tp), Remote: s.remote(tp)}
			if r := s.moving[tp]; r != nil {
				out.Replicas, out.Coming, out.Unsettled = r.Target(), without(r.Adding, p.ISR), true
			}
			c.Partitions = append(c.Partitions, out)
		}
	}
	return c
}

func (b *Broker) picture() balance.Broker {
	out := balance.Broker{ID: b.ID, Rack: b.Rack, Fenced: b.Away()}
	for _, d := range b.Dirs {
		out.Dirs = append(out.Dirs, balance.Dir{Path: d.Path, Total: d.TotalBytes, Free: d.FreeBytes,
			Cordoned: d.Cordoned, Offline: d.Err != nil})
	}
	return out
}

// Cordoned reports whether no directory of the broker takes new replicas.
func (b *Broker) Cordoned() bool {
	return len(b.Dirs) > 0 && !slices.ContainsFunc(b.Dirs, func(d clientlib.LogDir) bool { return !d.Cordoned })
}

// LookBusy is Look, with how fast partitions grow: their ends are read twice, so long apart.
func (m *Mover) LookBusy(ctx context.Context, apart time.Duration) (*Survey, error) {
	s, err := m.Look(ctx)
	if err != nil || apart <= 0 {
		return s, err
	}
	var led []partition
	for tp, p := range s.parts { // any order: they are sorted for the request
		if b := s.Broker(p.Leader); b != nil && !b.Away() {
			led = append(led, tp)
		}
	}
	offsets := func(spec clientlib.OffsetSpec) map[partition]int64 {
		list, _ := m.Admin.Impatient(time.Second).Offsets(ctx, spec, false, led...) // the others count as idle
		out := make(map[partition]int64, len(list))
		for _, o := range list {
			out[o.TopicPartition] = o.Offset
		}
		return out
	}
	began, first := time.Now(), offsets(clientlib.OffsetLatest)
	if err := pause(ctx, apart); err != nil {
		return nil, err
	}
	took, last := time.Since(began), offsets(clientlib.OffsetLatest)
	starts := offsets(clientlib.OffsetEarliest)
	if s, err = m.Look(ctx); err != nil {
		return nil, err
	}
	s.rates = map[partition]int64{}
	for tp, end := range last { // any order: each by itself
		if p := s.tiered[tp]; p != nil {
			starts[tp] = p.LocalStart // the size covers only the local log
		}
		if was, ok := first[tp]; ok && end > was && end > starts[tp] {
			each := float64(s.size(tp)) / float64(end-starts[tp])
			s.rates[tp] = int64(each * float64(end-was) / took.Seconds())
		}
	}
	return s, nil
}

// SeesAll fails if brokers store topics that this user may not describe: nobody could say then that
// a broker is empty.
func (m *Mover) SeesAll(ctx context.Context, s *Survey) error {
	unknown := map[string]bool{}
	for r := range s.current { // any order: they are sorted
		if s.parts[r.partition] == nil {
			unknown[r.Topic] = true
		}
	}
	if len(unknown) == 0 {
		return nil
	}
	_, err := m.Admin.Topics(ctx, slices.Sorted(maps.Keys(unknown))...) // others were deleted meanwhile
	for _, err := range each(err) {
		if clientlib.Code(err) == errcode.TopicAuthorizationFailed {
			return fmt.Errorf("this command requires the DESCRIBE permission on all topics: %w",
				&proto.Error{Op: "Metadata", Topic: everything, Partition: -1, Code: errcode.TopicAuthorizationFailed})
		}
	}
	return nil
}
