package workload

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// logDirMover is an operator that moves replicas between the log directories of one broker after another, and sometimes
// redirects a move in progress. It also corrupts batches if the scenario asks for that.
type logDirMover struct {
	pacing
	driver *Driver
	client *Client
	line   *Line
	rng    prng.Source
	done   bool // finished with the current broker
}

func (c *Client) addLogDirMover() {
	s := &logDirMover{driver: c.W, client: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForShifter)}
	s.line = c.add("s", s)
	s.line.to = func() string { return scenario.Pick(&s.rng, s.driver.Bootstrap()...) }
}

func (s *logDirMover) Poll(now Time) kmsg.Request {
	w := s.driver
	if s.waits(now) || w.Phase != cluster.PhaseSafety {
		return nil
	}
	if s.done {
		s.done = false
		s.line.drop("for another broker")
		return nil
	}
	s.nextAt = now + 1 + Time(s.rng.N(uint64(w.Opt.Disks.Every)))
	if !s.client.known || w.Newest == nil || w.Newest.TopicCount() == 0 {
		return nil
	}
	if b := w.RandomFaultParams(&s.rng); w.Opt.Disks.Rots && b.Small%2 == 0 && s.driver.Rot(b.N, &b) {
		w.RecordFault(scenario.BitRot, b.N.Name)
	}
	if w.Opt.Dirs == 1 {
		return nil
	}
	req := &kmsg.AlterReplicaLogDirsRequest{Version: int16(scenario.Between(&s.rng, 1, 2))}
	t := scenario.Pick(&s.rng, slices.Collect(w.Newest.Topics())...)
	for i := range t.Partitions { // includes partitions that the broker does not host yet
		req.Dirs = append(req.Dirs, kmsg.AlterReplicaLogDirsRequestDir{Dir: cluster.DirPath(s.rng.IntN(w.Opt.Dirs)),
			Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: t.Name, Partitions: []int32{int32(i)}}}})
	}
	s.busy = true
	return req
}

// Answered ignores the results, which the reference model checks.
func (s *logDirMover) Answered(kmsg.Request, kmsg.Response) {
	s.busy, s.done = false, s.rng.IntN(2) == 0
}
