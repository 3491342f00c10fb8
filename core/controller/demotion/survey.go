package demotion

import (
	"slices"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// reconnectMs is the time in which a broker that was isolated reaches its peers again.
const reconnectMs = 5000

// coverage describes the reports of the unfenced brokers.
type coverage int

const (
	complete coverage = iota
	partial           // a report is overdue
	mixed             // a broker sends heartbeats without reports
)

// survey holds the measurements of the unfenced brokers at one time.
type survey struct {
	Thresholds
	coverage     coverage
	brokers      []*image.Broker
	disks, links devices
	before       *Demotion // the previous verdict
}

// devices holds the measurements of all disks, or of all links.
type devices struct {
	all     []measurement
	stalled []record.NodeID // the brokers that explain all stalls
}

// measurement is what the broker from has measured about the broker to. For a disk, they are the same.
type measurement struct {
	Waits
	from, to record.NodeID
	disk     *Disk // nil for a link
	lateMs   int32
	ageMs    int64 // of the report
}

func (m *measurement) involves(id record.NodeID) bool { return m.from == id || m.to == id }

func (m *measurement) involvesAny(ids []record.NodeID) bool {
	return slices.ContainsFunc(ids, m.involves)
}

func (d *Detector) takeSurvey(nowMs int64, img *image.Image, cfg *config.Node) *survey {
	s, current := &survey{Thresholds: ThresholdsOf(cfg), before: d.Verdict.Demoted}, map[record.NodeID]*Report{}
	s.StallMs += d.overload.stallMarginMs()
	for b := range img.Brokers() {
		switch r, ok := d.reports[b.ID]; {
		case b.Fenced || b.InControlledShutdown:
		case ok && r.epoch == b.Epoch && r.Report == nil:
			s.coverage = mixed
		case !ok || r.epoch != b.Epoch || nowMs-r.atMs > cfg.Replication.SessionMs:
			s.coverage = max(s.coverage, partial)
		default:
			s.brokers, current[b.ID] = append(s.brokers, b), r.Report
		}
	}
	for _, b := range s.brokers {
		r := d.reports[b.ID]
		for i := range r.Disks {
			s.disks.all = append(s.disks.all,
				measurement{r.Disks[i].Waits, b.ID, b.ID, &r.Disks[i], r.LateMs, nowMs - r.atMs})
		}
		for _, l := range r.Links {
			if peer := current[l.To]; peer != nil {
				l.Waits = l.SinceUnfencing(r.fenced.age(r.atMs))
				s.links.all = append(s.links.all, measurement{l.within(peer.ReadyMs), b.ID, l.To, nil,
					max(r.LateMs, peer.LateMs), nowMs - r.atMs})
			}
		}
	}
	s.attributeStalls(&s.disks)
	s.attributeStalls(&s.links)
	return s
}

// attributeStalls finds few brokers that are involved in all stalls, because a link has two ends. It repeatedly takes
// the broker with the most stalls. Among equals, it prefers a demoted one, and then the probed end of a link. Links to
// demoted brokers alone incriminate nobody else, because those of a rack recover one by one.
func (s *survey) attributeStalls(kind *devices) {
	var stalls []measurement
	for _, m := range kind.all {
		if c, _ := s.Classify(m.Waits, m.lateMs); c == Stalled && !s.isCongested(&m) {
			stalls = append(stalls, m)
		}
	}
	for len(stalls) > 0 {
		involved, probed, suspect := map[record.NodeID]int{}, map[record.NodeID]int{}, map[record.NodeID]bool{}
		for _, m := range stalls {
			involved[m.from]++
			involved[m.to]++
			probed[m.to]++
			suspect[m.from] = suspect[m.from] || s.before.Of(m.from) || !s.before.Of(m.to)
			suspect[m.to] = suspect[m.to] || s.before.Of(m.to) || !s.before.Of(m.from)
		}
		rank := func(b *image.Broker) []int {
			return []int{count(suspect[b.ID]), involved[b.ID], count(s.before.Of(b.ID)), probed[b.ID]}
		}
		id := slices.MaxFunc(s.brokers, func(a, b *image.Broker) int { return slices.Compare(rank(a), rank(b)) }).ID
		kind.stalled = append(kind.stalled, id)
		stalls = slices.DeleteFunc(stalls, func(m measurement) bool { return m.involves(id) })
	}
}

// isCongested reports whether a stalled link leads to a broker that responds slowly to others. That broker works
// through a queue, so it counts as slow.
func (s *survey) isCongested(m *measurement) bool {
	return m.disk == nil && slices.ContainsFunc(s.links.all, func(other measurement) bool {
		c, _ := s.Classify(other.Waits, other.lateMs)
		return other.to == m.to && c == Slow
	})
}

func count(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

func (s *survey) isOnline(id record.NodeID) bool {
	return slices.ContainsFunc(s.brokers, func(b *image.Broker) bool { return b.ID == id })
}

func (s *survey) isStalled(id record.NodeID) bool {
	return slices.Contains(s.disks.stalled, id) || slices.Contains(s.links.stalled, id)
}

// concerns reports whether a measurement counts for a broker. A link to a stalled broker counts only for that one.
func (d *devices) concerns(m *measurement, id record.NodeID) bool {
	return m.involves(id) && (slices.Contains(d.stalled, id) || !m.involvesAny(d.stalled))
}

// waitOf returns one figure of a broker's worst disk, or of the best link to it: any prober can be slow itself. It
// returns never if there is no measurement.
func (d *devices) waitOf(id record.NodeID, figure func(Waits) int32) int32 {
	ms := int32(never)
	for _, m := range d.all {
		switch {
		case m.to != id:
		case m.disk != nil && ms != never:
			ms = max(ms, figure(m.Waits))
		default:
			ms = min(ms, figure(m.Waits))
		}
	}
	return ms
}

// within discounts the waits that are older than ms. A broker is unfenced before it opens its listeners.
func (w Waits) within(ms int32) Waits {
	w.OpenMs = min(w.OpenMs, ms)
	if ms < (medianSeconds/2+1)*1000 {
		w.MedianMs = 0
	}
	return w
}

// SinceUnfencing discounts the waits of a broker's isolation, if it was unfenced only ms ago.
func (w Waits) SinceUnfencing(ms int32) Waits {
	if ms >= reconnectMs {
		return w
	}
	if w.OpenMs > ms {
		w.OpenMs = 0
	}
	w.MedianMs = 0
	return w
}
