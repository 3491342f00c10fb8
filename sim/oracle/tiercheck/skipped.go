package tiercheck

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// skippedRange is a range of offsets that an upload has left out.
type skippedRange struct {
	stream   stream.ID
	from, to record.Offset
}

func (o *Objects) wasSkipped(b batchID) bool {
	return slices.ContainsFunc(o.skipped, func(r skippedRange) bool {
		return r.stream == b.stream && r.from < b.next && b.base < r.to
	})
}

// CheckSkippedOffsets verifies that an upload leaves out offsets only if the leader's log is corrupt, and
// that it never moves the start of the backup past them (oracle O2). These offsets then count as a lost object.
func (o *Objects) CheckSkippedOffsets(s *oracle.Step, core Core) {
	for i := range s.Effects.Jobs {
		job := s.Effects.Jobs[i].Tier
		if s.Effects.Jobs[i].Kind != contract.JobTier || job.Kind != contract.TierUpload || len(job.Ranges) == 0 {
			continue
		}
		t, exists := o.Image.TopicByID(job.Stream.Topic)
		local, _ := core.Replica(job.Stream)
		from, to := max(local.LocalStart, local.LogStart), job.Ranges[0].From
		if !job.All {
			from = max(from, job.Pointer.End)
		}
		if !exists || to <= from {
			continue
		}
		if job.All || !local.Corrupt {
			o.run.Broken("O2", fmt.Sprintf("an upload of %s-%d leaves out the offsets %d to %d", t.Name,
				job.Stream.Partition, from, to-1))
		}
		o.skipped = append(o.skipped, skippedRange{job.Stream, from, to})
		if l := o.byID[job.Stream]; l != nil {
			l.lost = append(l.lost, lostRange{from, to})
		}
	}
}
