package control

import (
	"context"
	"maps"
	"math"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/odradektest/internal/rig"
)

// millis is a duration in milliseconds, as JSON carries it.
type millis float64

func (m millis) duration() time.Duration {
	const limit = math.MaxInt64 / 2 // avoids overflow
	return time.Duration(max(min(float64(m)*float64(time.Millisecond), limit), -limit))
}

type (
	onNode      struct{ Node int32 }
	onPartition struct {
		Topic     string
		Partition int32
	}
)

func newVerbs(c *rig.Cluster) verbs {
	vs := nodeVerbs(c)
	maps.Copy(vs, topicVerbs(c))
	maps.Copy(vs, (&rules{c: c}).verbs())
	return vs
}

func nodeVerbs(c *rig.Cluster) verbs {
	nodeVerb := func(do func(context.Context, int32) error) verb {
		return jsonVerb(func(ctx context.Context, a *onNode) (any, error) { return nil, do(ctx, a.Node) })
	}
	return verbs{
		"kill":     nodeVerb(c.Kill),
		"powerOff": nodeVerb(c.PowerOff),
		"stop":     nodeVerb(c.Stop),
		"start":    nodeVerb(c.Restart),
		"fillDisk": nodeVerb(func(ctx context.Context, id int32) error { return c.FillDisk(ctx, id, true) }),
		"freeDisk": nodeVerb(func(ctx context.Context, id int32) error { return c.FillDisk(ctx, id, false) }),
		"pause": jsonVerb(func(ctx context.Context, a *struct {
			Node int32
			Ms   millis
		}) (any, error) {
			return nil, c.Pause(ctx, a.Node, a.Ms.duration())
		}),
		"cut": jsonVerb(func(ctx context.Context, a *struct{ A, B int32 }) (any, error) {
			return nil, c.Cut(ctx, a.A, a.B)
		}),
		"heal": jsonVerb(func(ctx context.Context, _ *struct{}) (any, error) { return nil, c.Heal(ctx) }),
		"advance": jsonVerb(func(ctx context.Context, a *struct{ Ms millis }) (any, error) {
			return nil, c.Advance(ctx, a.Ms.duration())
		}),
		"expire": jsonVerb(func(ctx context.Context, a *struct{ Group, Member string }) (any, error) {
			return nil, c.Expire(ctx, a.Group, a.Member)
		}),
		"leader": jsonVerb(func(ctx context.Context, a *onPartition) (any, error) {
			return node(c.Leader(ctx, a.Topic, a.Partition))
		}),
		"moveLeader": jsonVerb(func(ctx context.Context, a *onPartition) (any, error) {
			return node(c.MoveLeader(ctx, a.Topic, a.Partition))
		}),
		"moveCoordinator": jsonVerb(func(ctx context.Context, a *struct{ Group string }) (any, error) {
			return node(c.MoveCoordinator(ctx, a.Group))
		}),
	}
}

func node(id int32, err error) (any, error) { return map[string]int32{"node": id}, err }

// message is the JSON form of a record. Bytes are in base64, and the timestamp is in Unix milliseconds.
type message struct {
	Partition *int32   `json:"partition"`
	Offset    int64    `json:"offset"`
	Timestamp int64    `json:"timestamp"`
	Key       []byte   `json:"key"`
	Value     []byte   `json:"value"`
	Headers   []header `json:"headers"`
}

type header struct {
	Key   string `json:"key"`
	Value []byte `json:"value"`
}

func messageOf(r *rig.Record) message {
	m := message{&r.Partition, r.Offset, r.Timestamp.UnixMilli(), r.Key, r.Value, []header{}}
	for _, h := range r.Headers {
		m.Headers = append(m.Headers, header(h))
	}
	return m
}

func (m *message) record() rig.Record {
	r := rig.Record{Partition: clientlib.NoPartition, Key: m.Key, Value: m.Value}
	if m.Partition != nil {
		r.Partition = *m.Partition
	}
	if m.Timestamp != 0 {
		r.Timestamp = time.UnixMilli(m.Timestamp)
	}
	for _, h := range m.Headers {
		r.Headers = append(r.Headers, clientlib.Header(h))
	}
	return r
}

func topicVerbs(c *rig.Cluster) verbs {
	return verbs{
		"topic": jsonVerb(func(ctx context.Context, t *rig.Topic) (any, error) { return nil, c.CreateTopics(ctx, *t) }),
		"records": jsonVerb(func(ctx context.Context, a *struct {
			Topic string
			Least int
		}) (any, error) {
			all, err := c.Records(ctx, a.Topic, a.Least)
			out := make([]message, len(all))
			for i := range all {
				out[i] = messageOf(&all[i])
			}
			return map[string]any{"records": out}, err
		}),
		"send": jsonVerb(func(ctx context.Context, a *struct {
			Topic   string
			Records []message
		}) (any, error) {
			all := make([]rig.Record, len(a.Records))
			for i := range all {
				all[i] = a.Records[i].record()
			}
			return nil, c.Send(ctx, a.Topic, all...)
		}),
		"committed": jsonVerb(func(ctx context.Context, a *struct {
			onPartition
			Group string
		}) (any, error) {
			offset, err := c.Committed(ctx, a.Group, a.Topic, a.Partition)
			return map[string]int64{"offset": offset}, err
		}),
	}
}
