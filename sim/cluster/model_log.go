package cluster

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/net/wire"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/oracle/model"
)

// This file gives the reference model its input about partition logs, producers and transactions.

// ProbedLogTopic is the only topic that the probers of logs change.
const ProbedLogTopic = "probed-log"

// logModel is the part of that input that all nodes share.
type logModel struct {
	cluster model.LogCluster
	hosts   []*logHost // by node
}

// logHost implements model.LogHost for one process.
type logHost struct {
	n        *Node
	p        *process
	state    *model.LogState
	requests []logRequest // in flight

	truncating map[stream.ID]int // number of truncations in progress
	image      *image.Image      // the metadata from which the following fields were computed
	settings   *model.LogSettings
	topics     map[string]*model.LogTopicRules
}

// logRequest is a request in flight. A connection can have several Produce requests.
type logRequest struct {
	conn        *serverConn
	correlation int32
	*model.LogExchange
}

func (m *logModel) host(n *Node) *logHost {
	for int(n.ID) >= len(m.hosts) {
		m.hosts = append(m.hosts, &logHost{})
	}
	if m.hosts[n.ID].p != n.P {
		h := &logHost{n: n, p: n.P, truncating: map[stream.ID]int{}}
		state := model.NewLogState(h, &m.cluster, n.W.Codec)
		m.cluster.Partial, m.cluster.Alone, m.hosts[n.ID], h.state = n.W.Mixed(), n.W.Alone(), h, &state
	}
	return m.hosts[n.ID]
}

// start runs before a process passes its first metadata image to the model.
func (m *logModel) start(n *Node) {
	h := m.host(n)
	n.P.model.Logs, h.state = *h.state, &n.P.model.Logs
}

// step runs after each event of a core.
func (m *logModel) step(n *Node, ev *contract.Event) {
	if n.P.Core.Released() || !n.P.Booted {
		return
	}
	h := m.host(n)
	if ev.Kind == contract.EvTruncated && h.truncating[ev.Stream] > 0 {
		h.truncating[ev.Stream]--
	}
	h.p.handoverUnreported = h.p.handoverUnreported && ev.Kind != contract.EvMoved
	if ev.Kind == contract.EvMoved && ev.Moved.Swapped && h.p.Where[ev.Stream] != nil {
		h.state.Moved(ev.Stream, int(h.p.Where[ev.Stream].Dir.ID()))
	}
	for i := range h.p.Fx.Disk {
		if op := &h.p.Fx.Disk[i]; op.Kind == contract.DiskTruncate {
			h.truncating[op.Stream]++
		}
	}
	changed, err := h.state.Step(ev, &h.p.Fx, h.p.Core.currentCore.Committed, int64(n.wall()))
	if err != nil {
		n.W.failModel(Correctness, n.Name+": "+err.Error())
	}
	if ev.Kind == contract.EvConnClosed {
		h.requests = slices.DeleteFunc(h.requests, func(r logRequest) bool { return r.conn.ID == ev.Conn })
	}
	for _, r := range h.requests {
		r.AddCauses(h.p.did.Causes)
		if changed || ev.Kind == contract.EvIOFailed ||
			ev.Kind == contract.EvRequest && r.conn.ID == ev.Request.Conn && r.correlation == ev.Request.Sent {
			r.Sample()
		}
	}
}

// request passes a request to the model, and reports whether it belongs to this area.
func (m *logModel) request(c *serverConn, f *wire.Frame) bool {
	if !model.IsLogRequest(int16(f.Key)) {
		return false
	}
	if c.ch.From != nil && f.Key == api.Fetch {
		return true // the replication oracles check followers
	}
	b, h := c.n.P.model, m.host(c.n)
	if x := b.LogRequest(c.client, bytes.Clone(f.Data), uint64(c.ID)); x != nil {
		h.requests = append(h.requests, logRequest{c, f.Correlation, x})
	}
	return true
}

// respond checks a response, if its request belongs to this area.
func (m *logModel) respond(c *serverConn, frame []byte) {
	h, correlation := m.host(c.n), int32(binary.BigEndian.Uint32(frame[4:]))
	i := slices.IndexFunc(h.requests, func(r logRequest) bool { return r.conn == c && r.correlation == correlation })
	if i < 0 {
		return
	}
	if err := h.requests[i].Check(frame, h.p.did.Event == &timeout); err != nil && !c.n.W.Cfg.DescriptionsOnly {
		c.failResponse(err)
	}
	h.requests[i].Release()
	h.requests = slices.Delete(h.requests, i, i+1)
}

func (h *logHost) Replica(id stream.ID) model.ReplicaState {
	s, here := h.p.Core.logState(id)
	r := model.ReplicaState{Present: here, Offline: s.Failed, Corrupt: s.Damaged, Truncating: s.Truncating,
		Changing: h.truncating[id] > 0 || h.p.swapping[id] > 0 || h.p.handover != nil,
		Start:    int64(s.LogStart), LocalStart: int64(max(s.LocalStart, s.LogStart)),
		HighWatermark: int64(s.HighWatermark),
		Written:       int64(s.Written), End: int64(s.LogEnd), Bytes: s.Bytes}
	if d := h.p.settledDir(id); d != nil && d.Lost && !r.Changing { // the core has taken the directory offline
		r.Offline = true
	}
	r.Corruption = h.n.corruptionOf(s.Topic, id.Partition)
	r.Corrupt = r.Corrupt || len(r.Corruption) > 0
	if p := h.n.W.Ledger.OraclePartition(s.Topic, id.Partition); p != nil {
		for _, read := range h.p.faultyReads {
			if read.part == p {
				r.Misread, r.LastMisread = true, int64(read.at)
			}
		}
	}
	r.Replaced, r.Moving = !here && h.isReplaced(id), h.p.settledDir(id) == nil
	return r
}

// isReplaced reports whether a replica is outdated, or is still assigned to a directory that was wiped.
func (h *logHost) isReplaced(id stream.ID) bool {
	n := h.n
	if slices.Contains(n.Outdated, id) {
		return true
	}
	if !n.Wiped && len(n.Outdated) == 0 && !n.W.Replicas.HasNewDisk(n.Self()) {
		return false
	}
	t, ok := h.p.Core.currentCore.Committed.TopicByID(id.Topic)
	return ok && int(id.Partition) < len(t.Partitions) &&
		!h.p.causes.HasDir(t.Partitions[id.Partition].DirectoryOf(n.Self()))
}

func (h *logHost) Reach(m mark.Mark) { h.n.W.Reach(m) }

func (h *logHost) FailedDirs() (failed oracle.DirSet) {
	for i, d := range h.p.Dirs {
		if d.Lost || d.Dir.Err() != nil {
			failed |= 1 << i
		}
	}
	return failed
}

func (h *logHost) Settings(img *image.Image) *model.LogSettings {
	if h.image != img {
		cfg := h.p.configAt(img)
		h.image, h.topics = img, nil
		h.settings = &model.LogSettings{Rack: cfg.Rack, RackAware: cfg.Replication.NearestReplica,
			Verifies: cfg.VerifiesTransactions, FetchMaxBytes: cfg.FetchMaxBytes, SessionSlots: cfg.FetchSessions,
			MaxTxnTimeoutMs: cfg.Transactions.MaxTimeoutMs, FirstEpoch: cfg.Transactions.FirstEpoch,
			ProducerExpiryMs: producerLifetimeMs(cfg), CommitTimeoutMs: cfg.Groups.CommitMs,
			LimitsProducers: cfg.ProducerStateBytes > 0}
	}
	return h.settings
}

func (h *logHost) Topic(img *image.Image, name string) *model.LogTopicRules {
	if h.Settings(img); h.topics == nil {
		h.topics = map[string]*model.LogTopicRules{}
	}
	if h.topics[name] == nil {
		node, t := h.p.configAt(img), h.p.topicAt(img, name)
		h.topics[name] = &model.LogTopicRules{Policy: t.Policy, MinISR: int(t.MinInsync), Deletes: t.Deletes,
			Tiered:    t.Tiering.On,
			Protected: node.Registry.Stores(name) || node.DeletionPaused}
		if t.MinInsyncUnset {
			h.topics[name].MinISR = 0
		}
	}
	return h.topics[name]
}

func (h *logHost) Trouble() (t model.LogTrouble) {
	n, w := h.n, h.n.W
	for i, applies := range [...]bool{n.anyDirFailed(),
		!w.Alone() && w.Now-h.p.answered > Time(n.Cfg.Replication.SessionMs/2)*Millisecond,
		h.p.Stopping, h.p.Withdrawn(), !h.p.Withdrawn()} { // in the order of the constants
		if applies {
			t |= 1 << i
		}
	}
	return t
}

func (h *logHost) Clock() model.LogClock {
	return model.LogClock{Ms: int64(h.n.W.Now / Millisecond), Wall: int64(h.n.wall())}
}

func (h *logHost) Dirs(img *image.Image) (list []model.LogDirState) {
	for i, d := range h.p.Dirs {
		list = append(list, model.LogDirState{Path: DirPath(i), Offline: d.Lost || d.Dir.Err() != nil,
			Cordoned: h.p.configAt(img).Cordoned(DirPath(i))})
	}
	return list
}

func (h *logHost) Segments(id stream.ID, topic string) (bases []record.Offset, data [][]byte) {
	if h.p.Where[id] == nil {
		return nil, nil
	}
	dir := fmt.Sprintf("%s%s-%d", h.p.Where[id].root, topic, id.Partition)
	names, _ := h.n.Disk.Names(dir) // a log without a directory is empty
	// The disk may be in the middle of a later swap, which has removed the segment that it replaces.
	for i, name := range names {
		if final, ok := strings.CutSuffix(name, ".swap"); ok && !slices.Contains(names, final) {
			names[i] = final
		}
	}
	paths := oracle.WrittenFiles(dir, names)
	for _, path := range paths {
		bases = append(bases, oracle.BaseOffset(path))
	}
	return bases, h.n.readUndamaged(dir, paths)
}

// producerLifetimeMs returns how long a broker must remember an idle producer.
func producerLifetimeMs(cfg *config.Node) int64 {
	if cfg.ProducerStateBytes > 0 {
		return min(cfg.ProducerExpirationMs, cfg.ProducerMinRetentionMs)
	}
	return cfg.ProducerExpirationMs
}
