package core

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// voters are three cores whose metadata logs are one quorum's. Their calls and disks take some
// milliseconds each; what is not synced is lost with the process.
type voters struct {
	bootstrap []byte // the file by which an empty log begins; nil: there is none
	t         *testing.T
	rng       prng.Source
	now       contract.Instant
	nodes     []*voterNode
	events    []voterEvent
	seq       int
	apart     map[NodePair]bool
	calls     func(from int, body kmsg.Request)     // nil: nobody listens
	late      func(to int, body kmsg.Request) int64 // ms that the answer to a call takes more; nil: none

	settings func(i int) []contract.KeyValue // replaces the configuration of a node; nil: three combined nodes
	stepped  func(i int)                     // called after each step of a node, if it is set
}

// NodePair is one direction between two nodes.
type NodePair struct{ from, to int }

type voterEvent struct {
	at       contract.Instant
	seq, who int
	life     int
	do       func()
}

type voterNode struct {
	snapshots map[contract.Snapshot][]byte // nil unless the node keeps its metadata snapshots
	id        int
	core      *Core
	fx        contract.Effects
	life      int
	log       []record.Batch
	synced    int
	state     []byte
	exists    bool
	replies   map[int32]func(*contract.Reply)
	corr      int32
	cuts      int
	self      contract.Loopback
	appends   []int32 // records of each batch of metadata
	marks     map[string][]byte
	history   map[stream.DirID][]byte
	stopped   string
	flags     contract.QuorumStart
	disk      byte // changes the ID of the metadata directory
	refuse    bool // a halt is expected
	mayLose   bool // so is the end of a directory
	dirs      int  // more directories than one
	halted    string
	found     []contract.Event // Opened, of what recovery finds at the next start
}

func newVoters(t *testing.T, seed uint64, bootstrap ...image.Record) *voters {
	v := &voters{t: t, rng: prng.FromNumber(seed, 3), apart: map[NodePair]bool{}}
	if len(bootstrap) > 0 {
		v.bootstrap = bootstrapFile(t, bootstrap...)
	}
	for i := range 3 {
		v.nodes = append(v.nodes, &voterNode{id: i, history: map[stream.DirID][]byte{}})
		v.start(i)
	}
	return v
}

func (v *voters) after(ms int64, who int, do func()) {
	v.seq++
	v.events = append(v.events, voterEvent{v.now + contract.Instant(ms)*1_000_000, v.seq, who, v.nodes[who].life, do})
}

func (v *voters) delay() int64 { return int64(1 + v.rng.N(8)) }

func (v *voters) run(ms int64) {
	for until := v.now + contract.Instant(ms)*1_000_000; ; {
		best, at, timer := -1, contract.Instant(math.MaxInt64), -1
		for i, e := range v.events {
			if best < 0 || e.at < at || e.at == at && e.seq < v.events[best].seq {
				best, at = i, e.at
			}
		}
		for i, n := range v.nodes {
			if n.core == nil {
				continue
			}
			if d, ok := n.core.Deadline(); ok && max(d, v.now) < at {
				timer, at = i, max(d, v.now)
			}
		}
		if at > until {
			v.now = until
			return
		}
		v.now = at
		if timer >= 0 {
			v.step(timer, contract.Event{Kind: contract.EvTimeout})
			v.now++
			continue
		}
		e := v.events[best]
		v.events = slices.Delete(v.events, best, best+1)
		if v.nodes[e.who].life == e.life && v.nodes[e.who].core != nil {
			e.do()
		}
	}
}

func (v *voters) start(i int) {
	n := v.nodes[i]
	n.life++
	clean := n.marks
	n.log = n.log[:n.synced]
	n.core, n.replies, n.self = New(), map[int32]func(*contract.Reply){}, contract.Loopback{}
	n.marks, n.stopped = map[string][]byte{}, ""
	dir := contract.Dir{ID: record.UUID{0: n.disk, 15: byte(200 + i)}, Free: 1 << 40}
	if mark, ok := clean[contract.CleanMark]; ok {
		_, err := fmt.Sscanf(string(mark), `{"version":0,"brokerEpoch":%d}`, &dir.Epoch)
		dir.Clean = err == nil
	}
	dirs := []contract.Dir{dir}
	for k := 1; k < n.dirs; k++ {
		dirs = append(dirs, contract.Dir{ID: record.UUID{14: byte(k), 15: byte(200 + i)}, Free: 1 << 40})
	}
	for k := range dirs {
		dirs[k].History = n.history[stream.DirID(k)]
	}
	port := func(id int) string { return fmt.Sprintf("%d@h%d:9093", id, id) }
	boot := &contract.Boot{ClusterID: "c", NodeID: record.NodeID(i), Incarnation: record.UUID{1, byte(i), byte(n.life)},
		Seed: [32]byte{byte(i), byte(n.life)},
		Config: []contract.KeyValue{{Key: "node.id", Value: fmt.Sprint(i)},
			{Key: "controller.quorum.voters", Value: port(0) + "," + port(1) + "," + port(2)},
			{Key: "listeners", Value: "PLAINTEXT://h:9092,CONTROLLER://h:9093"},
			{Key: "controller.listener.names", Value: "CONTROLLER"}},
		Dirs: dirs, QuorumState: n.state, Metadata: *n.opened(), Streams: len(n.found),
		Bootstrap: v.bootstrap != nil, Quorum: n.flags}
	boot.Snapshots = n.storedSnapshots()
	if v.settings != nil {
		boot.Config, boot.Quorum.Joins = v.settings(i), true
	}
	v.step(i, contract.Event{Kind: contract.EvBoot, Boot: boot})
	for _, ev := range n.found {
		v.step(i, ev)
	}
	n.found = nil
}

func (v *voters) kill(i int) {
	v.nodes[i].core = nil
	v.nodes[i].life++
}

// opened is what recovery finds.
func (n *voterNode) opened() *contract.Opened {
	o := &contract.Opened{Exists: n.exists, Topic: stream.MetadataName}
	for _, b := range n.log {
		if k := len(o.Epochs); k == 0 || o.Epochs[k-1].Epoch < b.LeaderEpoch {
			o.Epochs = append(o.Epochs, stream.EpochStart{Epoch: b.LeaderEpoch, Start: b.BaseOffset})
		}
		if len(o.Segments) == 0 {
			o.Segments = []stream.Segment{{}}
		}
		o.LogEnd = b.NextOffset()
		o.Segments[0].Size += stream.Pos(b.Size)
	}
	o.Durable = o.LogEnd
	return o
}

func (n *voterNode) bytes() (out []byte) {
	for _, b := range n.log {
		out = append(out, b.Data...)
	}
	return out
}

func (v *voters) step(i int, ev contract.Event) {
	n := v.nodes[i]
	n.fx.Reset()
	n.core.Step(contract.Now{Mono: v.now, Wall: contract.UnixMillis(v.now / 1_000_000)}, &ev, &n.fx)
	if v.stepped != nil {
		v.stepped(i)
	}
	v.carryOut(i)
}

// write appends records at the active controller, as one of another make would.
func (v *voters) write(i int, records ...image.Record) {
	n := v.nodes[i]
	n.fx.Reset()
	n.core.Effects = &n.fx
	n.core.appendChanges(records)
	n.core.Effects = nil
	v.carryOut(i)
}

// carryOut does what a node wants done.
func (v *voters) carryOut(i int) {
	n := v.nodes[i]
	fx := n.fx
	n.fx = contract.Effects{}
	for k := range fx.Notes {
		if fx.Notes[k].Kind == contract.NoteStopped {
			n.stopped = fx.Notes[k].Fields[0].Value
		}
	}
	if n.mayLose {
		fx.Halts = slices.DeleteFunc(fx.Halts, func(h contract.Halt) bool { return h.Scope == contract.HaltDir })
	}
	if len(fx.Halts) > 0 && n.refuse {
		n.halted = fx.Halts[0].Reason
		return
	}
	if len(fx.Halts) > 0 {
		v.t.Fatalf("node %d: %s", i, fx.Halts[0].Reason)
	}
	for k := range fx.Disk {
		v.disk(i, fx.Disk[k])
	}
	for _, s := range fx.Stores {
		v.after(v.delay(), i, func() {
			switch s.Slot {
			case contract.QuorumStateSlot:
				n.state = s.Bytes
			case contract.Slot{Dir: s.Slot.Dir, Name: evidence.HistoryFile}:
				n.history[s.Slot.Dir] = s.Bytes
			case contract.Slot{Name: contract.CleanMark}:
				n.marks[contract.CleanMark] = s.Bytes
			default:
				n.storeSnapshot(s)
			}
			v.step(i, contract.Event{Kind: contract.EvStored, Slot: s.Slot, Version: s.Version})
		})
	}
	for _, job := range fx.Jobs {
		v.job(i, job)
	}
	for k := range fx.Replies {
		if fx.Replies[k].Conn == contract.LoopbackConn {
			ev := n.self.Answer(&fx.Replies[k])
			v.after(0, i, func() { v.step(i, ev) })
			continue
		}
		if back := n.replies[fx.Replies[k].Correlation]; back != nil {
			delete(n.replies, fx.Replies[k].Correlation)
			back(&fx.Replies[k])
		}
	}
	for _, call := range fx.Calls {
		v.send(i, call)
	}
	for _, c := range fx.Cancels { // the core ignores the answer that may follow
		v.after(0, i, func() { v.step(i, contract.Event{Kind: contract.EvAnswered, Call: c.ID}) })
	}
}

func (v *voters) disk(i int, op contract.DiskOp) {
	n := v.nodes[i]
	if op.Kind == contract.DiskCreate || op.Stream != stream.Metadata || op.Kind == contract.DiskCheckpoint {
		n.exists = n.exists || op.Stream == stream.Metadata
		v.partitionDisk(i, op)
		return
	}
	end := func() record.Offset {
		if len(n.log) == 0 {
			return 0
		}
		return n.log[len(n.log)-1].NextOffset()
	}
	switch op.Kind {
	case contract.DiskAppend:
		b := op.Batch
		b.Data = slices.Clone(b.Data)
		b.Stamp()
		n.log = append(n.log, b)
		n.appends = append(n.appends, b.Count)
		v.after(0, i, func() {
			v.step(i, contract.Event{Kind: contract.EvWritten, Stream: op.Stream, Generation: op.Generation,
				UpTo: b.NextOffset()})
		})
		fallthrough
	case contract.DiskSync:
		count, upTo := len(n.log), end()
		v.after(v.delay(), i, func() {
			if count <= len(n.log) && n.core.metadata.Quorum.Generation == op.Generation {
				n.synced = max(n.synced, count)
			}
			v.step(i, contract.Event{Kind: contract.EvDurable, Stream: op.Stream, Generation: op.Generation,
				UpTo: upTo})
		})
	case contract.DiskTruncate:
		n.cuts++
		for end() > op.To {
			n.log = n.log[:len(n.log)-1]
		}
		n.synced = len(n.log)
		v.after(v.delay(), i, func() {
			v.step(i, contract.Event{Kind: contract.EvTruncated, Stream: op.Stream, Generation: op.Generation,
				Opened: n.opened()})
		})
	}
}

// partitionDisk completes what is done to other streams: they hold nothing.
func (v *voters) partitionDisk(i int, op contract.DiskOp) {
	done := func(kind contract.EventKind) {
		v.after(v.delay(), i, func() {
			v.step(i, contract.Event{Kind: kind, Stream: op.Stream, Generation: op.Generation,
				UpTo: v.nodes[i].opened().LogEnd})
		})
	}
	switch {
	case op.Kind == contract.DiskCheckpoint && op.Stream == stream.Metadata:
		done(contract.EvCheckpointed)
	case op.Kind == contract.DiskTruncate && op.All:
		v.after(v.delay(), i, func() {
			o := &contract.Opened{Exists: true, LogStart: op.Base, LogEnd: op.Base, Durable: op.Base,
				Segments: []stream.Segment{{Base: op.Base}}}
			v.step(i, contract.Event{Kind: contract.EvTruncated, Stream: op.Stream, Generation: op.Generation,
				Opened: o})
		})
	case op.Kind == contract.DiskCheckpoint:
		v.after(v.delay(), i, func() {
			v.step(i, contract.Event{Kind: contract.EvCheckpointed, Stream: op.Stream, Generation: op.Generation})
		})
	}
}

func (v *voters) job(i int, job contract.Job) {
	if job.Kind == contract.JobMend { // offsets 3 and 4 are what is damaged anywhere
		v.after(1, i, func() {
			v.step(i, contract.Event{Kind: contract.EvMended, Stream: job.Stream,
				Mended: &contract.Mended{Wants: contract.OffsetRange{From: 3, To: 5}}})
		})
		return
	}
	n := v.nodes[i]
	var data []byte
	var pos stream.Pos
	from := job.From
	if job.Kind == contract.JobLocate {
		from = job.Locate[0].From
	}
	for _, b := range n.log {
		if b.BaseOffset >= from {
			data = append(data, b.Data...)
		} else {
			pos += stream.Pos(b.Size)
		}
	}
	if file := n.snapshotFile(job.Slot); file != nil {
		data = file[job.Pos:]
	} else if job.Slot.Name != "" {
		data = v.bootstrap[job.Pos:]
	}
	ev := contract.Event{Kind: contract.EvLoaded, Job: job.ID, Loaded: &contract.Loaded{Bytes: data}}
	if job.Kind == contract.JobLocate {
		ev = contract.Event{Kind: contract.EvLocated, Job: job.ID,
			Located: &contract.Located{Partitions: []contract.LocatedPartition{{
				Extents: []stream.Extent{{Stream: stream.Metadata, Pos: pos, Len: int32(len(data))}},
			}}}}
	}
	v.after(v.delay(), i, func() { v.step(i, ev) })
}

// send carries a call over and its answer back; a lost one is told after its time.
func (v *voters) send(from int, call contract.Call) {
	if v.calls != nil {
		v.calls(from, call.Body)
	}
	open := true
	answer := func(body kmsg.Response) {
		if open {
			open = false
			v.step(from, contract.Event{Kind: contract.EvAnswered, Call: call.ID, Answer: body})
		}
	}
	v.after(int64(call.TimeoutMs), from, func() { answer(nil) })
	to := int(call.Node)
	if to < 0 { // bootstrap servers have the IDs -2, -3, ...
		if to = -2 - to; to == from {
			return // a node is not its own bootstrap server
		}
	}
	life := v.nodes[from].life
	if to == from { // through its own door, as the runtime does
		v.after(v.delay(), from, func() {
			ev := v.nodes[from].self.Request(&call)
			v.step(from, ev)
		})
		return
	}
	if v.apart[NodePair{from, to}] || v.nodes[to].core == nil {
		return
	}
	v.after(v.delay(), to, func() {
		v.ask(to, call.Body, func(r *contract.Reply) {
			body := v.answerOf(to, r)
			if !v.apart[NodePair{to, from}] && v.nodes[from].life == life {
				takes := v.delay()
				if v.late != nil {
					takes += v.late(from, call.Body)
				}
				v.after(takes, from, func() { answer(body) })
			}
		})
	})
}

// ask brings a request to a node.
func (v *voters) ask(i int, body kmsg.Request, back func(*contract.Reply)) {
	n := v.nodes[i]
	n.corr++
	n.replies[n.corr] = back
	r := &contract.Request{Conn: 1, Correlation: n.corr, Key: api.Key(body.Key()), Version: body.GetVersion(),
		Body: body}
	if f, ok := body.(*kmsg.FetchRequest); ok {
		p := &f.Topics[0].Partitions[0]
		r.Fetch = &api.FetchRequest{ReplicaID: record.NodeID(f.ReplicaState.ID), MaxWaitMs: f.MaxWaitMillis,
			MaxBytes: f.MaxBytes, ByID: true, SessionEpoch: f.SessionEpoch,
			Partitions: []api.FetchPartition{{TopicID: f.Topics[0].TopicID,
				CurrentEpoch: record.Epoch(p.CurrentLeaderEpoch), Offset: record.Offset(p.FetchOffset),
				LastFetchedEpoch: record.Epoch(p.LastFetchedEpoch), MaxBytes: p.PartitionMaxBytes}}}
		f.UnknownTags.Each(func(tag uint32, value []byte) {
			if tag == evidence.Tag {
				r.Fetch.Position = value
			}
		})
	}
	v.step(i, contract.Event{Kind: contract.EvRequest, Request: r})
}

// answerOf is a reply as the wire would bring it.
func (v *voters) answerOf(i int, r *contract.Reply) kmsg.Response {
	if r.Fetch == nil {
		return r.Body
	}
	resp, topic, p := kmsg.NewPtrFetchResponse(), kmsg.NewFetchResponseTopic(), kmsg.NewFetchResponseTopicPartition()
	f := &r.Fetch.Partitions[0]
	topic.TopicID = f.TopicID
	p.ErrorCode, p.HighWatermark = int16(f.Err), int64(f.HighWatermark)
	p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = int32(f.CurrentLeader), int32(f.CurrentEpoch)
	if f.Diverges {
		p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset = int32(f.DivergingEpoch), int64(f.DivergingEnd)
	}
	all := v.nodes[i].bytes()
	for _, x := range f.Extents {
		p.RecordBatches = append(p.RecordBatches, all[x.Pos:int(x.Pos)+int(x.Len)]...)
	}
	topic.Partitions = append(topic.Partitions, p)
	resp.Topics = append(resp.Topics, topic)
	return resp
}

// leader waits until somebody leads and a batch of its epoch is committed.
func (v *voters) leader(not int) int {
	for range 200 {
		v.run(100)
		for i, n := range v.nodes {
			if i != not && n.core != nil && n.core.metadata.Quorum.Ready() && n.core.Stage == env.StageReady {
				return i
			}
		}
	}
	for i, n := range v.nodes {
		if n.core != nil {
			q := n.core.metadata.Quorum
			v.t.Logf("node %d: %v of epoch %d, leader %d, log end %d, committed %d, stage %d, tail %d applied %d "+
				"lead %v", i, q.Role(), q.Epoch(), q.LeaderID(), q.Ends.Log, q.HighWatermark(), n.core.Stage,
				len(n.core.metadata.Tail), n.core.metadata.Applied, n.core.metadata.Lead)
		}
	}
	v.t.Fatal("nobody leads the metadata log")
	return -1
}

func (v *voters) create(i int, topic string) (code *int16) { return v.createOf(i, topic, 2, 1) }

func (v *voters) createOf(i int, topic string, partitions int32, factor int16) (code *int16) {
	req, t := kmsg.NewPtrCreateTopicsRequest(), kmsg.NewCreateTopicsRequestTopic()
	req.Version, req.TimeoutMillis = 7, 60_000
	t.Topic, t.NumPartitions, t.ReplicationFactor = topic, partitions, factor
	req.Topics = append(req.Topics, t)
	code = new(int16)
	*code = -2
	v.ask(i, req, func(r *contract.Reply) { *code = r.Body.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode })
	return code
}

// agree waits until all that run show the same image.
func (v *voters) agree() {
	v.run(3000)
	var first *image.Image
	for i, n := range v.nodes {
		if n.core == nil {
			continue
		}
		img := n.core.Committed
		if first == nil {
			first = img
		}
		if a, b := imageText(first), imageText(img); a != b {
			v.t.Fatalf("node %d shows\n%s\nanother one\n%s", i, b, a)
		}
	}
}

func imageText(img *image.Image) string {
	text := fmt.Sprintln("offset", img.Offset())
	for t := range img.Topics() {
		text += fmt.Sprintln(t.Name, t.ID, len(t.Partitions))
	}
	for b := range img.Brokers() {
		text += fmt.Sprintln(b.ID, b.Epoch, b.Incarnation, b.Fenced)
	}
	return text
}
