package objectstore

import (
	"context"
	"slices"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/object/jobs"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/sim/clock"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// host runs the jobs of one process.
type host struct {
	store          *Store
	node           *cluster.Node
	life           uint32
	runner         *jobs.Runner
	tasks          []*task
	current        *task
	lastCorruptKey string // the key of the latest corrupt download
}

// task is a job that is suspended in a request.
type task struct {
	id contract.JobID
	*cluster.Coroutine
}

// prngReader adapts a PRNG to io.Reader, to provide deterministic salts.
type prngReader struct{ rng *prng.Source }

func (r prngReader) Read(p []byte) (int, error) {
	r.rng.Bytes(p)
	return len(p), nil
}

// Keys returns the encryption keys of a run.
func Keys(o *scenario.TierOptions) object.Keyring {
	if !o.Encrypted {
		return nil
	}
	return object.Keyring{{1}, {2}}
}

// hostOf returns the job runner of a node's running process.
func (s *Store) hostOf(n *cluster.Node) *host {
	if h := s.hosts[n.ID]; h != nil && h.life == n.Life {
		return h
	}
	s.hosts[n.ID].close()
	h := &host{store: s, node: n, life: n.Life}
	h.runner = jobs.New(jobs.Config{Store: client{h}, Prefix: scenario.TierPrefix, Keys: Keys(s.opt),
		Random: prngReader{&s.rng}, Logs: cluster.Views(n), Cache: memory.New().Mount(), Codec: s.w.Codec,
		Limits: s.w.Opt.Limits})
	s.hosts[n.ID] = h
	return h
}

func (s *Store) close() {
	for _, h := range s.hosts {
		h.close()
	}
}

func (h *host) close() {
	if h == nil {
		return
	}
	for _, t := range slices.Clone(h.tasks) {
		t.Cancel()
	}
	h.tasks = nil
}

// Start implements cluster.Objects.
func (s *Store) Start(n *cluster.Node, job *contract.Job) {
	h, t := s.hostOf(n), &task{id: job.ID}
	t.Coroutine = cluster.NewCoroutine(func() {
		if ev := h.runner.Do(context.Background(), job); !n.Cut {
			cluster.Complete(n, ev)
		}
	})
	h.tasks = append(h.tasks, t)
	s.Resume(n, job.ID)
}

// Resume implements cluster.Objects.
func (s *Store) Resume(n *cluster.Node, id contract.JobID) {
	h := s.hostOf(n)
	at := slices.IndexFunc(h.tasks, func(t *task) bool { return t.id == id })
	h.current = h.tasks[at]
	if !h.current.Resume() {
		h.tasks = slices.Delete(h.tasks, at, at+1)
	}
}

// wait suspends the running job.
func (h *host) wait(d clock.Time) {
	t, n := h.current, h.node
	n.W.After(d, cluster.Event{Kind: cluster.EvObject, Who: n.ID, Life: h.life, N: uint64(t.id)})
	t.Suspend()
}

// Answer implements cluster.Objects.
func (s *Store) Answer(n *cluster.Node, job *contract.Job) contract.Event {
	return s.hostOf(n).runner.Answer(job)
}

// Pin implements cluster.Objects.
func (s *Store) Pin(n *cluster.Node, x stream.Extent) (vfs.File, func(), error) {
	return s.hostOf(n).runner.Pin(x)
}
