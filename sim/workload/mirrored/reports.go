package mirrored

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/mirror"
	"odradek/internal/services/mirroring"
	"odradek/sim/oracle/mirrorcheck"
	"odradek/sim/workload"
)

// awaitTrueReports waits until odradek mirror verify and odradek mirror status describe a mirror that has caught up as
// the model does. Oracle X6 limits the wait.
func (x *side) awaitTrueReports(s *workload.Script) {
	s.Insist(func() bool {
		err := x.command(s, "verify", x.checkVerification)
		if err == nil {
			err = x.command(s, "status", x.checkStatus)
		}
		if err != nil {
			s.Sleep(second)
		}
		if x.lag() != "" {
			x.awaitCaughtUp(s)
		}
		return err == nil
	})
}

func (x *side) checkVerification(session *mirroring.Session) error {
	v, err := mirroring.Verify(session, x.topics)
	if err != nil {
		return err
	}
	complete := true
	for _, l := range x.model.Logs(x.topics...) {
		source := x.model.SourceOf(l)
		if source == nil {
			continue // only this cluster had added the partition before the failback
		}
		want := mirroring.Comparison{Topic: l.Topic, Partition: l.ID.Partition, From: max(l.Start, source.Start),
			To: l.End, End: l.End, SourceEnd: source.End}
		if source.Start < l.Start { // this cluster deleted them before its failback
			want.Incomplete = fmt.Sprintf("this cluster lacks the offsets %d to %d", source.Start, l.Start-1)
			complete = false
		}
		if !slices.Contains(v.Partitions, want) {
			return fmt.Errorf("it reports %+v, without %+v", v.Partitions, want)
		}
	}
	if passes := v.Err() == nil; passes != complete {
		return fmt.Errorf("its verdict on %+v is %v", v, v.Err())
	}
	return nil
}

func (x *side) checkStatus(session *mirroring.Session) error {
	all, err := mirroring.Describe(session, mirrorcheck.Name)
	if err != nil {
		return err
	}
	status := all[0]
	for _, l := range x.model.Logs(x.topics...) {
		want := mirroring.PartitionStatus{Partition: l.ID.Partition, End: l.End, SourceEnd: l.End}
		if x.model.SourceOf(l) != nil && !slices.ContainsFunc(status.Topics, func(t mirroring.TopicStatus) bool {
			return t.Name == l.Topic && t.State == "copying" && t.ReadOnly && t.RecoveryPoint != nil && t.Lag() == 0 &&
				slices.Contains(t.Partitions, want)
		}) {
			return fmt.Errorf("it reports %+v, without %+v for %s", status.Topics, want, l.Topic)
		}
	}
	gaps := strings.Join(status.Gaps, "; ")
	if status.Paused || status.Error != "" || status.RecoveryPoint == nil ||
		strings.Contains(gaps, localTopic) != x.opt.OneSided {
		return fmt.Errorf("it reports %+v", *status)
	}
	return nil
}

// annotate adds the reports of a broker's state machines to its DescribeMirrors response, as the production host does.
func (x *side) annotate(response kmsg.Response) {
	resp, ok := response.(*mirror.DescribeResponse)
	if !ok || len(resp.Mirrors) == 0 {
		return
	}
	running, d := x.hosts[x.w.Nodes[resp.Broker-1]], &resp.Mirrors[0]
	if running == nil || running.generation != d.Generation {
		return
	}
	for _, h := range running.hosts {
		if !h.ended {
			h.machine.(interface{ Report() *mirroring.Report }).Report().Annotate(d)
		}
	}
}
