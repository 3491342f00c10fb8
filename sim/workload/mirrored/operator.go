package mirrored

import (
	"fmt"
	"slices"
	"strings"

	"odradek/clientlib/proto"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/internal/services/mirroring"
	"odradek/sim/oracle/mirrorcheck"
	"odradek/sim/workload"
)

// operate is the operator's script, which follows the procedures in the manual. During the fault phase, the clusters
// swap their roles several times. After the faults, the mirror must become equal to its source, and a final cutover
// must lose no data.
func (r *run) operate(s *workload.Script) {
	primary := r.sides[0]
	r.step = "creating the topics"
	for _, name := range r.topics {
		primary.createTopic(s, name)
	}
	primary.startApps()
	s.SleepUpTo(second)
	primary.other.createMirror(s)
	if r.isUnusual() {
		x := r.sides[s.Random().IntN(2)]
		x.launch("elections", x.raiseLeaderEpochs)
	}
	for n := 0; n < r.opt.Switches && (n == 0 || r.inFaultPhase()); n++ {
		s.SleepUpTo(1500 * millisecond)
		primary = primary.other
		if s.OneIn(3) {
			primary.promote(s)
		} else {
			primary.failover(s)
		}
		primary.alterMirror(s, mirror.Delete)
		primary.startApps()
		s.SleepUpTo(700 * millisecond)
		primary.other.failBack(s)
	}
	standby := primary.other
	if s.OneIn(4) {
		standby.alterMirror(s, mirror.Pause)
		s.SleepUpTo(second)
		standby.alterMirror(s, mirror.Resume)
	}
	checkOneSided := func() {}
	if r.opt.OneSided {
		checkOneSided = standby.diverge(s)
	}
	r.step = "waiting for the end of the faults"
	s.Insist(func() bool { return !r.inFaultPhase() })
	primary.stopApps(s)
	standby.cutOver(s)
	checkOneSided()
	standby.startApps()
	standby.stopApps(s)
	standby.runAndWait(s, standby.readOwnLogs)
	r.finished = true
}

// createMirror sends the request of `odradek mirror create`. It omits the command's connectivity test of the source,
// which needs the production host.
func (x *side) createMirror(s *workload.Script) {
	spec := mirror.Spec{Topics: x.topics, Groups: []string{pipelineGroup + "*"}, Throttle: x.opt.Throttle,
		Replicas: x.replicas()}
	if x.declaresOutputs() {
		spec.Writes = []string{pipelineGroup + "*=", pipelineGroup + "=" + ordersTopic}
	}
	if x.copiesACLs() {
		spec.ACLs = []string{appPrincipal + "*"}
	}
	if x.opt.OneSided {
		spec.Topics = append(slices.Clone(x.topics), oneSidedPrefix+"*")
	}
	settings := x.localSettings()
	if !x.opt.Compacted && !x.opt.Deletes { // the overrides apply to all topics
		settings = append(settings, x.tierSettings()...)
	}
	slices.SortFunc(settings, func(a, b [2]string) int { return strings.Compare(a[0], b[0]) })
	for _, kv := range settings {
		spec.Configs = append(spec.Configs, mirror.Config{Name: kv[0], Value: kv[1]})
	}
	x.step = "creating the mirror"
	x.runAndWait(s, func(s *workload.Script) {
		s.Insist(func() bool {
			if p := x.other.w.Nodes[0].P; p != nil && p.Booted {
				s.Call(proto.Any(), &mirror.AlterRequest{Action: mirror.Create, Name: mirrorcheck.Name, Spec: spec,
					Source: p.View.ClusterID})
			}
			return x.model.Image.Mirror(mirrorcheck.Name) != nil
		})
	})
}

func (x *side) alterMirror(s *workload.Script, action mirror.Action) {
	s.Insist(func() bool {
		return x.command(s, action.String(), func(session *mirroring.Session) error {
			return mirroring.Change(session, mirrorcheck.Name, action, false)
		}) == nil || x.model.Image.Mirror(mirrorcheck.Name) == nil
	})
}

// countTopics returns how many topics are in any of the states.
func (x *side) countTopics(states ...mirror.State) (n int) {
	for _, name := range x.topics {
		if t, ok := x.model.Image.Topic(name); ok && x.model.Image.Mirrored(t.ID) != nil &&
			slices.Contains(states, x.model.Image.Mirrored(t.ID).State) {
			n++
		}
	}
	return n
}

// failBack makes the former primary cluster a mirror. In half of the cases, its applications are still running.
func (x *side) failBack(s *workload.Script) {
	if s.OneIn(2) || x.opt.Recreates {
		x.stopApps(s)
	}
	x.createMirror(s)
	s.Insist(func() bool { return x.rejoin(s) && x.countTopics(mirror.Copying, mirror.Stopped) == len(x.topics) })
	x.stopApps(s)
}

// rejoin runs odradek mirror rejoin, and reports whether it has succeeded.
func (x *side) rejoin(s *workload.Script) bool {
	x.deleteUpToLocalEnds(s)
	x.model.BeginRejoin()
	return x.command(s, "rejoin", func(session *mirroring.Session) error {
		plan, err := mirroring.PlanRejoin(session, mirrorcheck.Name, nil)
		if err != nil {
			return err
		}
		return mirroring.Rejoin(session, plan, modelSaver{x.model})
	}) == nil
}

// modelSaver passes the records that a rejoin saves to the oracle, instead of writing files.
type modelSaver struct{ model *mirrorcheck.Cluster }

type savedFile struct {
	records []mirrorcheck.Record
	commit  func([]mirrorcheck.Record)
}

func (v modelSaver) Create(topic string, partition int32, undecided bool) (mirroring.RecordFile, error) {
	return &savedFile{commit: func(records []mirrorcheck.Record) {
		if !undecided {
			v.model.Saved(topic, partition, records)
		}
	}}, nil
}

func (f *savedFile) Write(offset record.Offset, _ record.UnixMillis, r *record.Record) error {
	f.records = append(f.records, mirrorcheck.Record{Offset: offset, Key: string(r.Key), Value: string(r.Value),
		Tombstone: r.Value == nil})
	return nil
}

func (f *savedFile) Commit() error {
	f.commit(f.records)
	return nil
}

// catchUp waits until the mirror has a recovery point after the source's last write, and then compares the logs of the
// two clusters (oracles X5 and X6).
func (x *side) catchUp(s *workload.Script) {
	x.awaitCaughtUp(s)
	x.runAndWait(s, func(s *workload.Script) {
		for _, l := range x.model.Logs(x.topics...) {
			x.compare(s, "X5", l, x.model.SourceOf(l), l.End)
		}
	})
}

func (x *side) awaitCaughtUp(s *workload.Script) {
	s.Insist(func() bool {
		if x.countTopics(mirror.Stopped, mirror.Conflict) > 0 {
			x.rejoin(s)
			return false
		}
		x.step = "waiting for the mirror to catch up: " + x.lag()
		return x.lag() == "" && x.awaitRecoveryPoint(s) && x.lag() == ""
	})
}

// lag describes a partition of the source that is not copied completely, or returns "".
func (x *side) lag() string {
	for _, source := range x.other.model.Logs(x.topics...) {
		logs := x.model.Logs(source.Topic)
		if i := int(source.ID.Partition); i >= len(logs) || x.model.SourceOf(logs[i]) != source ||
			logs[i].End != source.End || !source.Settled() {
			return fmt.Sprintf("%s-%d is not copied up to offset %d", source.Topic, i, source.End)
		}
	}
	return ""
}

// awaitRecoveryPoint waits up to two seconds for a new recovery point that covers all topics, and reports whether there
// is one.
func (x *side) awaitRecoveryPoint(s *workload.Script) bool {
	since := x.wall()
	return s.Within(2*second, func() bool {
		return !slices.ContainsFunc(x.model.Logs(x.topics...), func(l *mirrorcheck.Log) bool {
			return x.model.RecoveryPoint(l) < since
		})
	})
}
