package diagnosecmd

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/core/record"
	"odradek/internal/admin/cli/tiercmd"
	"odradek/internal/admin/diagnosis"
	"odradek/internal/base/trouble"
)

func (o *Options) readCluster(ctx context.Context, f *diagnosis.Facts, r *health.Report) {
	c := &diagnosis.Cluster{ID: r.Cluster.ID, NoController: r.Leaderless, Addresses: map[int32]string{},
		Racks: map[int32]string{}}
	for _, b := range r.Brokers {
		c.Racks[b.ID] = b.Rack
		if !b.Fenced && !r.Unresponsive(b.ID) {
			c.Addresses[b.ID] = b.Address
		}
	}
	if r.Quorum != nil {
		c.DynamicQuorum = r.Quorum.Dynamic()
		for _, v := range r.Quorum.Voters {
			c.Voters = append(c.Voters, v.ID)
		}
	}
	for i := range r.Troubles {
		p := problemOf(&r.Troubles[i])
		if p.Kind == "behind" {
			p.CatchingUp = r.CatchingUp(p.Node)
			for _, t := range r.Throttles[p.Node] {
				p.Throttles = append(p.Throttles, diagnosis.Throttle{Broker: t.Broker, Key: t.Key, Source: t.Source})
			}
		}
		c.Problems = append(c.Problems, p)
	}
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			c.Partitions = append(c.Partitions, diagnosis.Partition{Name: fmt.Sprint(t.Name, "-", p.Partition),
				Topic: t.Name, TopicID: record.UUID(t.ID).String(), Leader: p.Leader, Replicas: p.Replicas, ISR: p.ISR,
				Offline: p.Offline, Adding: p.Adding})
		}
	}
	f.Cluster = c
	if err := o.readStore(ctx, &c.Store, r.Tier); err != nil {
		f.Unreadable = append(f.Unreadable, err.Error())
	}
}

func problemOf(t *health.Trouble) diagnosis.Problem {
	p := diagnosis.Problem{Text: t.Sentence(), Next: t.Next, Notice: t.Urgency == health.Watch, Node: t.Broker,
		Partition: t.Partition, Files: strings.FieldsFunc(t.Files, func(r rune) bool { return r == 0 })}
	p.Kind, p.Subject, _ = strings.Cut(t.Key, " ")
	if id, err := strconv.ParseInt(p.Subject, 10, 32); err == nil && p.Node < 0 {
		p.Node = int32(id)
	}
	if path, _, ok := strings.Cut(t.Effect, " is missing or damaged"); ok { // see trouble.UnusableLog
		p.Directory = path
	}
	switch {
	case t.Next == trouble.LostDisk:
		p.Kind = diagnosis.FailedDisk
	case strings.HasPrefix(t.Next, "odradek quorum replace"):
		p.Kind = diagnosis.ReplacedVoter
	case t.Next == "":
		p.Next = trouble.Page
	}
	return p
}

func (o *Options) readStore(ctx context.Context, s *diagnosis.Store, brokers []clientlib.TierStatus) (err error) {
	held := tiercmd.HeldPointOf(brokers)
	s.HeldPoint, s.HeldTopic, s.HeldOffsets = held.Number, held.Topic, held.Offsets
	for i := range brokers {
		s.URL = brokers[i].URL
		switch reason := brokers[i].StoreError; { // The brokers report the reason only as text.
		case strings.Contains(reason, "has no owner object"):
			s.Blocked = diagnosis.NoOwner
		case strings.Contains(reason, "the owner object is corrupt"):
			s.Blocked = diagnosis.CorruptOwner
		case strings.Contains(reason, "which is not configured") && !strings.HasPrefix(reason, "restore point "):
			s.Blocked = diagnosis.MissingKey
		}
	}
	var last diagnosis.Damage
	for _, p := range clientlib.TierPartitions(brokers) {
		if p.DamagedOffsets == 0 {
			continue
		}
		if p.Topic != last.Topic {
			last.Compacted, err = tiercmd.IsCompacted(ctx, o.Client.Admin(), p.Topic)
			if err != nil {
				return err
			}
		}
		last.Topic, last.Partition, last.Start, last.End = p.Topic, p.Partition, p.LogStart, 0
		for _, missing := range p.Missing {
			last.End = max(last.End, missing.To)
		}
		s.Damage = append(s.Damage, last)
	}
	return nil
}
