package sim

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/group"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/mark"
)

// Marks of the races that coordinators must survive. Each is told from what a process was given and
// did, whichever fault has led there.

// returnsWithin is how soon a leadership must be back for its mark.
const returnsWithin = Second

// races is what is remembered of one process for them.
type races struct {
	commits   map[string]string // the group of the last TxnOffsetCommit, by transactional id
	questions []question
	lost      map[stream.ID]lostLead
	requests  map[requestID]clientAt // that it has not answered yet as a coordinator
}

// question is under way to a transaction's coordinator: whether the transaction is open in a partition.
type question struct {
	call       contract.CallID
	at         place
	group      string // whose offsets it is asked for; "": for records
	generation int32
}

// lostLead is a partition of a coordinator's topic that a process has ceased to lead.
type lostLead struct {
	at    Time
	taken bool // another node has led it since
}

type requestID struct {
	conn        contract.ConnID
	correlation int32
}

// clientAt is a client of the coordinators of one partition.
type clientAt struct {
	name string
	id   stream.ID
}

// reign is a node that coordinates in a leader epoch.
type reign struct {
	by    *node
	epoch record.Epoch
}

// noteRaces looks at a Step. The node's metadata are still those of before it.
func (w *Injector) noteRaces(n *node, ev *contract.Event) {
	if n.p.view.Image == nil || n.p.core.released() {
		return
	}
	if w.txns != nil {
		w.noteQuestions(n, ev)
	}
	if w.alone() {
		return
	}
	if n.p.fx.Publish != nil {
		noteLeads(n, n.p.view.Image, n.p.fx.Publish)
	}
	if ev.Kind == contract.EvRequest && ev.Request.Body != nil {
		w.noteRequest(n, ev.Request)
	}
	w.noteAnswers(n)
}

// placeFor finds a partition in the node's metadata.
func placeFor(n *node, topic string, partition int32) (place, bool) {
	t, ok := n.p.view.Image.Topic(topic)
	if !ok || int(partition) >= len(t.Partitions) {
		return place{}, false
	}
	return placeOf(t, partition), true
}

// noteQuestions compares how things stood when a transaction was asked about, and when the answer comes.
func (w *Injector) noteQuestions(n *node, ev *contract.Event) {
	r := &n.p.watched.races
	if ev.Kind == contract.EvRequest {
		if q, ok := ev.Request.Body.(*kmsg.TxnOffsetCommitRequest); ok {
			put(&r.commits, q.TransactionalID, q.Group)
		}
	}
	if ev.Kind == contract.EvAnswered {
		r.questions = slices.DeleteFunc(r.questions, func(q question) bool {
			if q.call == ev.Call && ev.Answer != nil {
				noteAnswered(n, &q)
			}
			return q.call == ev.Call
		})
	}
	for i := range n.p.fx.Calls {
		call := &n.p.fx.Calls[i]
		if req, ok := call.Body.(*kmsg.AddPartitionsToTxnRequest); ok {
			for k := range req.Transactions {
				w.noteAsked(n, call, &req.Transactions[k])
			}
		}
	}
}

func (w *Injector) noteAsked(n *node, call *contract.Call, txn *kmsg.AddPartitionsToTxnRequestTransaction) {
	r := &n.p.watched.races
	for _, t := range txn.Topics {
		at, ok := placeFor(n, t.Topic, t.Partitions[0])
		if !ok || at.Leader != n.self() {
			continue
		}
		q := question{call: call.ID, at: at}
		if name := r.commits[txn.TransactionalID]; t.Topic == config.GroupsTopic {
			if q.generation, ok = generation(n, at.id, name); ok {
				q.group = name
			}
		}
		r.questions = append(r.questions, q)
		w.delayQuestion(n, call, txn.TransactionalID, q.group != "")
	}
}

func noteAnswered(n *node, q *question) {
	if now, ok := placeFor(n, q.at.topic, q.at.id.Partition); ok && now.LeaderEpoch > q.at.LeaderEpoch {
		n.w.reach(mark.EpochAmidQuestion)
	}
	if now, ok := generation(n, q.at.id, q.group); ok && q.group != "" && now > q.generation {
		n.w.reach(mark.GenerationAmidQuestion)
	}
}

// generation is that of a group which the node serves from a partition.
func generation(n *node, id stream.ID, name string) (int32, bool) {
	for _, at := range n.p.core.Coordinates() {
		if at.Stream == id {
			return at.Machine.(*group.Shard).Generation(name)
		}
	}
	return 0, false
}

// noteLeads looks for a partition of a coordinator's topic that is back from another leader.
func noteLeads(n *node, was, now *image.Image) {
	r := &n.p.watched.races
	for _, name := range []string{config.GroupsTopic, config.TransactionsTopic} {
		old, known := was.Topic(name)
		t, there := now.Topic(name)
		for i := 0; known && there && i < min(len(old.Partitions), len(t.Partitions)); i++ {
			p := placeOf(t, int32(i))
			lost, away := r.lost[p.id]
			switch {
			case p.Leader == n.self():
				if delete(r.lost, p.id); lost.taken && n.w.now-lost.at <= returnsWithin {
					n.w.reach(mark.LeadReturned)
				}
			case old.Partitions[i].Leader == n.self() && n.p.ready:
				put(&r.lost, p.id, lostLead{n.w.now, p.Leader != record.NoNode})
			case away && p.Leader != record.NoNode:
				r.lost[p.id] = lostLead{lost.at, true}
			}
		}
	}
}

// noteRequest looks for a client that has had an answer from a later coordinator than this one.
func (w *Injector) noteRequest(n *node, req *contract.Request) {
	topic, key := coordinatedBy(req.Body)
	t, ok := n.p.view.Image.Topic(topic)
	if !ok || len(t.Partitions) == 0 {
		return
	}
	p := placeOf(t, coordinator.PartitionFor(key, int32(len(t.Partitions))))
	if !n.p.core.Coordinating(p.id) {
		return
	}
	client := clientAt{req.ClientID, p.id}
	if last, ok := w.answeredBy[client]; ok && last.by != n && last.epoch > p.LeaderEpoch {
		w.reach(mark.AskedAfterSuccessor)
	}
	put(&n.p.watched.races.requests, requestID{req.Conn, req.Correlation}, client)
}

// noteAnswers remembers the latest coordinator that has answered each client.
func (w *Injector) noteAnswers(n *node) {
	r := &n.p.watched.races
	for i := 0; i < len(n.p.fx.Replies) && len(r.requests) > 0; i++ {
		reply := &n.p.fx.Replies[i]
		id := requestID{reply.Conn, reply.Correlation}
		client, asked := r.requests[id]
		if !asked {
			continue
		}
		if delete(r.requests, id); n.p.conns[reply.Conn] == nil || !n.p.core.Coordinating(client.id) {
			continue
		}
		t, _ := n.p.view.Image.TopicByID(client.id.Topic)
		if epoch := t.Partitions[client.id.Partition].LeaderEpoch; epoch >= w.answeredBy[client].epoch {
			put(&w.answeredBy, client, reign{n, epoch})
		}
	}
}

// coordinatedBy returns the topic of the coordinator that a client's request is for, and the group or
// transactional id; "": it is for none.
func coordinatedBy(body kmsg.Request) (topic, key string) {
	switch q := body.(type) {
	case *kmsg.JoinGroupRequest:
		return config.GroupsTopic, q.Group
	case *kmsg.SyncGroupRequest:
		return config.GroupsTopic, q.Group
	case *kmsg.HeartbeatRequest:
		return config.GroupsTopic, q.Group
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return config.GroupsTopic, q.Group
	case *kmsg.OffsetCommitRequest:
		return config.GroupsTopic, q.Group
	case *kmsg.TxnOffsetCommitRequest:
		return config.GroupsTopic, q.Group
	case *kmsg.AddOffsetsToTxnRequest:
		return config.TransactionsTopic, q.TransactionalID
	case *kmsg.EndTxnRequest:
		return config.TransactionsTopic, q.TransactionalID
	case *kmsg.AddPartitionsToTxnRequest:
		if q.Version < 4 { // later ones are brokers'
			return config.TransactionsTopic, q.TransactionalID
		}
	}
	return "", ""
}

// put enters something in a map that may not be made yet.
func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}
