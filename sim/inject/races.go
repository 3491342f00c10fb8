package inject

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
	"odradek/sim/cluster"
	"odradek/sim/mark"
)

// Marks of the races that coordinators must survive. Each is told from what a process was given and
// did, whichever fault has led there.

// returnsWithin is how soon a leadership must be back for its mark.
const returnsWithin = Second

// reign is a node that coordinates in a leader epoch.
type reign struct {
	by    *cluster.Node
	epoch record.Epoch
}

// noteRaces looks at a Step. The node's metadata are still those of before it.
func (w *Injector) noteRaces(n *cluster.Node, ev *contract.Event) {
	if n.P.View.Image == nil || n.P.Core.Released() {
		return
	}
	if w.Txns != nil {
		w.noteQuestions(n, ev)
	}
	if w.Alone() {
		return
	}
	if n.P.Fx.Publish != nil {
		noteLeads(n, n.P.View.Image, n.P.Fx.Publish)
	}
	if ev.Kind == contract.EvRequest && ev.Request.Body != nil {
		w.noteRequest(n, ev.Request)
	}
	w.noteAnswers(n)
}

// placeFor finds a partition in the node's metadata.
func placeFor(n *cluster.Node, topic string, partition int32) (cluster.Place, bool) {
	t, ok := n.P.View.Image.Topic(topic)
	if !ok || int(partition) >= len(t.Partitions) {
		return cluster.Place{}, false
	}
	return cluster.PlaceOf(t, partition), true
}

// noteQuestions compares how things stood when a transaction was asked about, and when the answer comes.
func (w *Injector) noteQuestions(n *cluster.Node, ev *contract.Event) {
	r := &n.P.Watched.Races
	if ev.Kind == contract.EvRequest {
		if q, ok := ev.Request.Body.(*kmsg.TxnOffsetCommitRequest); ok {
			put(&r.Commits, q.TransactionalID, q.Group)
		}
	}
	if ev.Kind == contract.EvAnswered {
		r.Questions = slices.DeleteFunc(r.Questions, func(q cluster.Question) bool {
			if q.Call == ev.Call && ev.Answer != nil {
				noteAnswered(n, &q)
			}
			return q.Call == ev.Call
		})
	}
	for i := range n.P.Fx.Calls {
		call := &n.P.Fx.Calls[i]
		if req, ok := call.Body.(*kmsg.AddPartitionsToTxnRequest); ok {
			for k := range req.Transactions {
				w.noteAsked(n, call, &req.Transactions[k])
			}
		}
	}
}

func (w *Injector) noteAsked(n *cluster.Node, call *contract.Call, txn *kmsg.AddPartitionsToTxnRequestTransaction) {
	r := &n.P.Watched.Races
	for _, t := range txn.Topics {
		at, ok := placeFor(n, t.Topic, t.Partitions[0])
		if !ok || at.Leader != n.Self() {
			continue
		}
		q := cluster.Question{Call: call.ID, At: at}
		if name := r.Commits[txn.TransactionalID]; t.Topic == config.GroupsTopic {
			if q.Generation, ok = generation(n, at.ID, name); ok {
				q.Group = name
			}
		}
		r.Questions = append(r.Questions, q)
		w.delayQuestion(n, call, txn.TransactionalID, q.Group != "")
	}
}

func noteAnswered(n *cluster.Node, q *cluster.Question) {
	if now, ok := placeFor(n, q.At.Topic, q.At.ID.Partition); ok && now.LeaderEpoch > q.At.LeaderEpoch {
		n.W.Reach(mark.EpochAmidQuestion)
	}
	if now, ok := generation(n, q.At.ID, q.Group); ok && q.Group != "" && now > q.Generation {
		n.W.Reach(mark.GenerationAmidQuestion)
	}
}

// generation is that of a group which the node serves from a partition.
func generation(n *cluster.Node, id stream.ID, name string) (int32, bool) {
	for _, at := range n.P.Core.Coordinates() {
		if at.Stream == id {
			return at.Machine.(*group.Shard).Generation(name)
		}
	}
	return 0, false
}

// noteLeads looks for a partition of a coordinator's topic that is back from another leader.
func noteLeads(n *cluster.Node, was, now *image.Image) {
	r := &n.P.Watched.Races
	for _, name := range []string{config.GroupsTopic, config.TransactionsTopic} {
		old, known := was.Topic(name)
		t, there := now.Topic(name)
		for i := 0; known && there && i < min(len(old.Partitions), len(t.Partitions)); i++ {
			p := cluster.PlaceOf(t, int32(i))
			lost, away := r.Lost[p.ID]
			switch {
			case p.Leader == n.Self():
				if delete(r.Lost, p.ID); lost.Taken && n.W.Now-lost.At <= returnsWithin {
					n.W.Reach(mark.LeadReturned)
				}
			case old.Partitions[i].Leader == n.Self() && n.P.Ready:
				put(&r.Lost, p.ID, cluster.LostLead{At: n.W.Now, Taken: p.Leader != record.NoNode})
			case away && p.Leader != record.NoNode:
				r.Lost[p.ID] = cluster.LostLead{At: lost.At, Taken: true}
			}
		}
	}
}

// noteRequest looks for a client that has had an answer from a later coordinator than this one.
func (w *Injector) noteRequest(n *cluster.Node, req *contract.Request) {
	topic, key := coordinatedBy(req.Body)
	t, ok := n.P.View.Image.Topic(topic)
	if !ok || len(t.Partitions) == 0 {
		return
	}
	p := cluster.PlaceOf(t, coordinator.PartitionFor(key, int32(len(t.Partitions))))
	if !n.P.Core.Coordinating(p.ID) {
		return
	}
	client := cluster.ClientAt{Name: req.ClientID, ID: p.ID}
	if last, ok := w.answeredBy[client]; ok && last.by != n && last.epoch > p.LeaderEpoch {
		w.Reach(mark.AskedAfterSuccessor)
	}
	put(&n.P.Watched.Races.Requests, cluster.RequestID{Conn: req.Conn, Correlation: req.Correlation}, client)
}

// noteAnswers remembers the latest coordinator that has answered each client.
func (w *Injector) noteAnswers(n *cluster.Node) {
	r := &n.P.Watched.Races
	for i := 0; i < len(n.P.Fx.Replies) && len(r.Requests) > 0; i++ {
		reply := &n.P.Fx.Replies[i]
		id := cluster.RequestID{Conn: reply.Conn, Correlation: reply.Correlation}
		client, asked := r.Requests[id]
		if !asked {
			continue
		}
		if delete(r.Requests, id); n.P.Conns[reply.Conn] == nil || !n.P.Core.Coordinating(client.ID) {
			continue
		}
		t, _ := n.P.View.Image.TopicByID(client.ID.Topic)
		if epoch := t.Partitions[client.ID.Partition].LeaderEpoch; epoch >= w.answeredBy[client].epoch {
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
