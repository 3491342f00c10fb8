package follower

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/lifecycle"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// The controller hears in which directory each partition lies (KIP-858), where the metadata log
// says something else.

// BeginReports begins to report: recovery is over.
func (f *Follower) BeginReports() {
	f.reportingEnabled = true
	f.ReportAllDirectories()
}

// ReportAllDirectories looks at all partitions.
func (f *Follower) ReportAllDirectories() {
	if f.reportingEnabled {
		f.ReportDirectory(f.replica.SortedReplicas()...)
	}
}

// ReportDirectory looks at partitions that may lie elsewhere than the committed image says.
func (f *Follower) ReportDirectory(ids ...stream.ID) {
	if !f.reportingEnabled {
		return
	}
	for _, id := range ids {
		if _, ok := f.directoryToReport(id); ok {
			f.unreported = append(f.unreported, id)
		}
	}
	f.SendReports()
}

// AllReported reports whether the controller knows where each partition lies.
func (f *Follower) AllReported() bool { return len(f.unreported) == 0 }

// recordsDirectories reports whether the metadata name directories at all.
func (f *Follower) recordsDirectories() bool {
	return f.Committed.Feature(image.MetadataVersion) >= image.MetadataVersionDirectories
}

// directoryRecorded tells the controller again where a partition has changed since it was told, and
// the committed image says something else: a request that got no answer may have come late, or the
// replica was moved away and back unnoticed. While it was away, a report of it was refused.
func (f *Follower) directoryRecorded(id stream.ID, p *image.Partition) {
	s := f.states[id]
	if s == nil || p == nil || s.reportUnconfirmed || s.reportedInEpoch == p.PartitionEpoch {
		return
	}
	accepted, recorded := s.reported != record.UUID{}, p.DirectoryOf(f.Self)
	if accepted && s.reported != recorded || !accepted && recorded == image.DirUnassigned {
		s.reportUnconfirmed = accepted // without such a report the image alone says what differs
		f.ReportDirectory(id)
	}
}

// directoryToReport returns where a partition lies, or is about to, if the committed image says
// something else.
func (f *Follower) directoryToReport(id stream.ID) (dir record.UUID, differs bool) {
	rep, here := f.replica.Replicas[id]
	if !here || !f.recordsDirectories() {
		return dir, false
	}
	p := f.replica.CommittedPartition(rep)
	if p == nil {
		return dir, false
	}
	switch m := f.replica.Moves.Of(id); {
	case f.reportsAsLost(rep, p):
		dir = image.DirLost
	case m.Bound() && rep.Failed() == errcode.None:
		dir = f.logdir.Dirs[m.Dir].ID
	default:
		dir = f.logdir.Dirs[rep.Dir].ID
	}
	switch s := f.states[id]; {
	case s != nil && s.reportUnconfirmed:
		return dir, true
	case s != nil && s.reported != record.UUID{}:
		return dir, s.reported != dir
	}
	return dir, p.DirectoryOf(f.Self) != dir
}

// directoriesReported enters what the controller has written down.
func (f *Follower) directoriesReported(sent map[stream.ID]record.UUID, r *kmsg.AssignReplicasToDirsResponse) {
	for i := range r.Directories {
		for j := range r.Directories[i].Topics {
			t := &r.Directories[i].Topics[j]
			for _, p := range t.Partitions {
				id := stream.ID{Topic: t.TopicID, Partition: p.Partition}
				if _, here := f.replica.Replicas[id]; !here {
					continue
				}
				s := f.state(id)
				if s.reportUnconfirmed = false; p.ErrorCode == 0 {
					s.reported = sent[id]
				}
				if p.ErrorCode == 0 && sent[id] == image.DirLost && f.Stop == env.Serving {
					f.replica.QueueChanges(id) // its repair has waited for that
				}
			}
		}
	}
}

// maxReported is how many partitions one request names (Kafka's MAX_ASSIGNMENTS_PER_REQUEST).
const maxReported = 2250

// SendReports tells the controller of some partitions at a time, until it has heard of all.
func (f *Follower) SendReports() {
	if f.report != nil || len(f.unreported) == 0 || f.lifecycle.Epoch == 0 || f.Stop != env.Serving {
		return
	}
	req := kmsg.NewPtrAssignReplicasToDirsRequest()
	req.BrokerID, req.BrokerEpoch = int32(f.Self), f.lifecycle.Epoch
	n := min(f.Config.Limits.Of(maxReported), len(f.unreported))
	sent := map[stream.ID]record.UUID{}
	for _, id := range f.unreported[:n] {
		if dir, ok := f.directoryToReport(id); ok && sent[id] == (record.UUID{}) {
			s := f.state(id)
			sent[id], s.reportUnconfirmed = dir, true
			s.reportedInEpoch = f.replica.CommittedPartition(f.replica.Replicas[id]).PartitionEpoch
			addAssignment(req, dir, id)
		}
	}
	if len(req.Directories) == 0 {
		f.unreported = f.unreported[n:]
		f.SendReports()
		return
	}
	f.report = &report{n, sent}
	if !f.lifecycle.AskController(req, env.Continuation{Kind: env.CallDirectories}) {
		f.OnReported(nil)
	}
}

// report is a request on its way.
type report struct {
	named int // of the unreported partitions, from the first on
	dirs  map[stream.ID]record.UUID
}

// OnReported takes the answer to it.
func (f *Follower) OnReported(resp kmsg.Response) {
	sent := f.report
	f.report = nil
	r, ok := resp.(*kmsg.AssignReplicasToDirsResponse)
	if !ok || r.ErrorCode != 0 {
		f.After(env.Key(env.TimerDirectories, 0), lifecycle.RetryBackoffMs)
		return
	}
	f.directoriesReported(sent.dirs, r)
	// What was refused by itself is gone, or not this broker's, or nobody else has what is lost
	// here.
	named := f.unreported[:sent.named]
	f.unreported = f.unreported[sent.named:]
	for _, id := range named {
		if rep := f.replica.Replicas[id]; rep != nil {
			f.directoryRecorded(id, f.replica.CommittedPartition(rep))
		}
	}
	f.SendReports()
}

func addAssignment(req *kmsg.AssignReplicasToDirsRequest, dir record.UUID, id stream.ID) {
	d := -1
	for i := range req.Directories {
		if req.Directories[i].ID == dir {
			d = i
		}
	}
	if d < 0 {
		d = len(req.Directories)
		out := kmsg.NewAssignReplicasToDirsRequestDirectory()
		out.ID = dir
		req.Directories = append(req.Directories, out)
	}
	topics := &req.Directories[d].Topics
	if n := len(*topics); n == 0 || (*topics)[n-1].TopicID != id.Topic {
		out := kmsg.NewAssignReplicasToDirsRequestDirectoryTopic()
		out.TopicID = id.Topic
		*topics = append(*topics, out)
	}
	t := &(*topics)[len(*topics)-1]
	p := kmsg.NewAssignReplicasToDirsRequestDirectoryTopicPartition()
	p.Partition = id.Partition
	t.Partitions = append(t.Partitions, p)
}
