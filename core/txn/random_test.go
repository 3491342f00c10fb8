package txn

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
)

// validTransitions lists the states that may follow each state in the log.
var validTransitions = map[State][]State{
	Empty:          {Empty, Ongoing, PrepareCommit, PrepareAbort},
	Ongoing:        {Ongoing, PrepareCommit, PrepareAbort},
	PrepareCommit:  {CompleteCommit},
	PrepareAbort:   {CompleteAbort},
	CompleteCommit: {Empty, Ongoing, PrepareCommit, PrepareAbort},
	CompleteAbort:  {Empty, Ongoing, PrepareCommit, PrepareAbort},
}

// client is a producer that uses a transactional ID and assumes that its producer epoch is current.
type client struct {
	id       string
	producer coordinator.Producer
	version  int16 // the EndTxn version
}

// TestRandomTransactions runs random transactions with shared IDs, failovers, lost markers and write failures. A client
// may stop at any step, and repeat any earlier request with or without a change. The log must always have valid state
// transitions and match the coordinator. Every transaction must end, both with active clients and with timers alone.
func TestRandomTransactions(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		version := int16(rapid.IntRange(0, 2).Draw(rt, "transaction.version"))
		b := newBroker(rt, version)
		w := &randomRun{t: rt, b: b, lastStored: map[string]storedState{}, issued: map[coordinator.Producer]bool{},
			open: map[openTransaction]bool{}}
		b.after = w.check
		for i := range 3 {
			c := &client{id: fmt.Sprint("t", i/2), producer: coordinator.NoProducer, version: 4}
			if version == 2 && rapid.Bool().Draw(rt, "raises its epoch") {
				c.version = 5
			}
			w.clients = append(w.clients, c)
		}
		if rapid.Bool().Draw(rt, "epochs are nearly used up") {
			for i, id := range []string{"t0", "t1"} {
				d := storedState{producer: record.ProducerID(i), epoch: maxClientEpoch - 2,
					previousProducer: record.ProducerID(i),
					nextProducer:     record.NoProducer, timeoutMs: 60_000, began: record.NoTimestamp,
					updated: b.in.Wall}
				w.lastStored[id] = d
				b.put(id, d)
			}
		}
		for range rapid.IntRange(1, 120).Draw(rt, "steps") {
			w.step()
		}
		b.in.Refused = errcode.None
		if rapid.Bool().Draw(rt, "active clients first") {
			w.requireCommits()
		}
		w.requireEnded()
		w.requireCommits()
	})
}

type randomRun struct {
	t          *rapid.T
	b          *broker
	clients    []*client
	read       int
	lastStored map[string]storedState
	issued     map[coordinator.Producer]bool
	open       map[openTransaction]bool
}

func (w *randomRun) step() {
	b := w.b
	c := w.clients[rapid.IntRange(0, len(w.clients)-1).Draw(w.t, "who")]
	switch rapid.SampledFrom([]string{"init", "add", "add", "add", "add patiently", "verify", "end", "end", "repeat",
		"repeat", "commit", "commit", "commit", "marker", "marker", "marker", "pass", "sleep", "failover",
		"refuse"}).Draw(w.t, "what") {
	case "init":
		var had []coordinator.Producer
		if c.producer != coordinator.NoProducer && rapid.Bool().Draw(w.t, "names what it has") {
			had = []coordinator.Producer{c.producer}
		}
		got, code := b.initialize(c.id, had...)
		if code != none {
			break
		}
		if len(had) == 0 && w.issued[got] {
			w.t.Fatalf("%v is given to two clients", got)
		}
		c.producer, w.issued[got] = got, true
	case "add patiently":
		who := rapid.SampledFrom([]string{"a client", "a broker", "a client with offsets"}).Draw(w.t, "by")
		b.sendHoldable(addRequests(c.id, c.producer)[who])
	case "repeat":
		w.repeat()
	case "add":
		w.add(c, int32(rapid.IntRange(0, 1).Draw(w.t, "partition")))
	case "verify":
		if code := b.addAsBroker(c.id, c.producer, true, "alpha", 0); code == none &&
			b.shard.ids[c.id].state != Ongoing {
			w.t.Fatal("a partition is in a transaction that is not open")
		}
	case "end":
		commit := rapid.Bool().Draw(w.t, "commit")
		if got, code := b.end(c.version, c.id, c.producer, commit); code == none && c.version == 5 {
			c.producer, w.issued[got] = got, true
		}
	case "commit":
		b.commit()
	case "marker":
		if len(b.calls) > 0 {
			w.reply(rapid.SampledFrom([]errcode.Code{none, none, errcode.NotLeaderOrFollower,
				errcode.UnknownServerError, errcode.InvalidProducerEpoch}).Draw(w.t, "answer"))
		}
	case "pass":
		b.advance(int64(rapid.IntRange(1, 300).Draw(w.t, "ms")))
	case "sleep":
		b.advance(int64(rapid.IntRange(1_000, 70_000).Draw(w.t, "ms")))
	case "failover":
		b.failover()
	case "refuse":
		b.in.Refused = rapid.SampledFrom([]errcode.Code{errcode.None, errcode.NotEnoughReplicas}).Draw(w.t, "refused")
	}
}

// check validates the new log records, and compares the coordinator and its markers with the log.
func (w *randomRun) check() {
	for ; w.read < len(w.b.log); w.read++ {
		var k kmsg.TxnMetadataKey
		if err := k.ReadFrom(w.b.log[w.read].Key); err != nil {
			w.t.Fatal(err)
		}
		now, err := parse(w.b.log[w.read].Value)
		if err != nil {
			w.t.Fatal(err)
		}
		was, known := w.lastStored[k.TransactionalID]
		w.lastStored[k.TransactionalID] = now
		switch {
		case !known:
			if now.state != Empty || now.epoch != 0 {
				w.t.Fatalf("%s begins as %+v", k.TransactionalID, now)
			}
		case !slices.Contains(validTransitions[was.state], now.state),
			now.producer == was.producer && (now.epoch < was.epoch || int(now.epoch) > int(was.epoch)+1),
			now.producer != was.producer && now.epoch != 0,
			now.state == Ongoing && (now.epoch != was.epoch || now.epoch > maxClientEpoch),
			now.state.decided() && !slices.Equal(now.partitions, was.partitions):
			w.t.Fatalf("after %+v comes %+v", was, now)
		}
	}
	for _, c := range w.b.out.Calls {
		m := c.Body.(*kmsg.WriteTxnMarkersRequest).Markers[0]
		if !slices.ContainsFunc(w.b.shard.order, func(x *transaction) bool {
			return x.state.decided() && m.ProducerID == int64(x.producer) && m.ProducerEpoch == x.epoch && m.Committed == (x.state == PrepareCommit) && !slices.Contains(w.b.notifies, x.timerID)
		}) {
			w.t.Fatalf("marker %+v has no committed decision", m)
		}
	}
	if now, loaded := string(w.b.shard.AppendStored(nil)), string(w.b.load().AppendStored(nil)); now != loaded {
		w.t.Fatalf("a new coordinator has\n%s\ninstead of\n%s", loaded, now)
	}
}
