package leader

import (
	"cmp"
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/replica"
	"odradek/core/stream"
)

// OnDescribeMirrors responds with the committed state of the mirrors, and with the offsets of the mirrored partitions
// that this broker leads.
func (l *Leader) OnDescribeMirrors(r *contract.Request) {
	req := r.Body.(*mirror.DescribeRequest)
	response := req.ResponseKind().(*mirror.DescribeResponse)
	response.Broker, response.Now, response.Offset = l.Self, l.Now.Wall, l.Committed.Offset()
	for m := range l.Committed.Mirrors() {
		if req.Name != "" && req.Name != m.Name {
			continue
		}
		d := mirror.Description{Mirror: *m}
		for t, state := range l.Committed.MirroredTopics(m.Name) {
			d.Topics = append(d.Topics, l.describeMirrored(t, state))
		}
		slices.SortFunc(d.Topics, func(a, b mirror.TopicDescription) int { return cmp.Compare(a.Name, b.Name) })
		response.Mirrors = append(response.Mirrors, d)
	}
	l.Answer(r, response)
}

func (l *Leader) describeMirrored(t *image.Topic, state *mirror.Topic) mirror.TopicDescription {
	d := mirror.TopicDescription{Topic: *state, Name: t.Name, ID: t.ID}
	if state.State != mirror.Copying { // only a rejoin needs the config, and this request is frequent
		cfg, _ := config.StoredTopic(l.NodeConfig(), config.Entries(l.Committed, image.ResourceTopic, t.Name))
		d.Compacted = cfg.Compacted
	}
	for i, p := range t.Partitions {
		d.Epochs = append(d.Epochs, p.LeaderEpoch)
		rep := l.replica.Replicas[stream.ID{Topic: t.ID, Partition: int32(i)}]
		if rep == nil || !rep.Leading() || rep.Assigned().LeaderEpoch != p.LeaderEpoch {
			continue
		}
		// A rejoin must not compare the logs during a deletion, which could remove records that the mirror has copied.
		if !state.Held || rep.RequestedStart() == rep.Start {
			d.Logs = append(d.Logs, l.describeLog(rep, state))
		}
	}
	return d
}

func (l *Leader) describeLog(rep *replica.Replica, state *mirror.Topic) mirror.Log {
	open, _ := rep.OpenTransactions()
	m := rep.Mirroring()
	log := mirror.Log{Partition: rep.ID.Partition, LeaderEpoch: m.Epoch, Start: rep.LogStart(),
		Stable: rep.LastStable(), HighWatermark: rep.ReadEnd(), End: rep.Ends.Log, Fixed: rep.Cleaned,
		Transactions: int32(open), Checked: m.CheckedIn == state.Generation, SourceEpoch: m.SourceEpoch}
	if state.ReadOnly() {
		log.SeparateIDs = !l.mayCollide(rep, state, mirror.FirstPrivateID(l.Committed.NextProducerID(), 0))
	}
	if rep.Pointer.InUse() {
		log.Fixed = max(log.Fixed, rep.Pointer.End)
	}
	if len(rep.Lost) > 0 {
		log.Fixed = log.End
	}
	return log
}
