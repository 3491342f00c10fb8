package controller

import (
	"math"

	"odradek/core/controller/demotion"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// Sessions is who was heard from, and when: known to the active controller alone, and begun anew by the next one.
type Sessions struct {
	heard map[record.NodeID]session
	// leaves holds for a broker that shuts down up to where others must have read the log: they know then what they lead in its place.
	leaves map[record.NodeID]record.Offset
	full   FullDirs

	detector demotion.Detector

	reports map[record.NodeID]brokerReports
	// histories holds the directory histories of the registrations that this controller has accepted.
	histories map[record.NodeID][]evidence.Directory

	// grewAt is when a broker last registered for the first time. It is valid only if hasGrown is set.
	grewAt   int64
	hasGrown bool

	streamsUntil int64 // until when streams groups count as in use

	producerIDGap record.ProducerID // the number of IDs to skip before the next block
}

type session struct {
	at     int64         // monotonic time
	offset record.Offset // up to which the broker has read the metadata log; NoOffset: not heard yet

	graceMs int64 // that the broker has asked for in its last heartbeat
}

// Begin gives every broker a whole session: a new controller knows of none since when it is silent, and one that is fenced may be starting.
func (v *Sessions) Begin(img *image.Image, now int64) {
	*v = Sessions{heard: map[record.NodeID]session{}, leaves: map[record.NodeID]record.Offset{},
		reports: map[record.NodeID]brokerReports{}, histories: map[record.NodeID][]evidence.Directory{}}
	v.grewAt, v.hasGrown = now, img.TopicCount() == 0 // the previous controller may have seen the cluster forming
	for b := range img.Brokers() {
		v.touch(b.ID, now, record.NoOffset)
	}
}

func (v *Sessions) touch(id record.NodeID, now int64, offset record.Offset) {
	v.heard[id] = session{at: now, offset: offset}
}

func (v *Sessions) forget(id record.NodeID) {
	delete(v.heard, id)
	delete(v.leaves, id)
	delete(v.reports, id)
}

func (v *Sessions) lives(id record.NodeID, now, timeout int64) bool {
	s, ok := v.heard[id]
	return ok && now-s.at < timeout
}

// Renew gives every broker a whole session again: this node itself was away, so their silence says nothing.
func (v *Sessions) Renew(now int64) {
	for id, s := range v.heard { // any order: each by itself
		s.at = now
		v.heard[id] = s
	}
}

// foreignSessionMs is the shortest session of a broker of Kafka's: it shows a sign of life every two
// seconds, whatever the nodes of this release do.
const foreignSessionMs = 9000

// sessionTime is for how many nanoseconds a broker may be silent: broker.session.timeout.ms.
func (s *State) sessionTime(b *image.Broker) int64 {
	ms := s.Config.Replication.SessionMs
	if !b.Ours() {
		ms = max(ms, foreignSessionMs)
	}
	if b.Ours() {
		ms += LimitGrace(s.Config, max(s.GraceMs, s.Sessions.heard[b.ID].graceMs))
	}
	return ms * 1_000_000
}

// SessionMs returns the current session timeout of a broker, including any grace period.
func (s *State) SessionMs(b *image.Broker) int64 { return s.sessionTime(b) / 1_000_000 }

// SessionEnds returns when the next unfenced broker's session is over if nothing is heard; math.MaxInt64: never. This node's own broker lives as this node does.
func (s *State) SessionEnds(img *image.Image) int64 {
	end := int64(math.MaxInt64)
	for b := range img.Brokers() {
		if s.watched(b) {
			end = min(end, s.Sessions.heard[b.ID].at+s.sessionTime(b))
		}
	}
	return end
}

func (s *State) watched(b *image.Broker) bool { return !b.Fenced && b.Incarnation != s.Incarnation }

// Silent returns the broker whose session is over, if there is one: the first by id.
func (s *State) Silent(img *image.Image) (*image.Broker, bool) {
	for b := range img.Brokers() {
		if s.watched(b) && !s.Sessions.lives(b.ID, s.Now, s.sessionTime(b)) {
			return b, true
		}
	}
	return nil, false
}

// Fence returns the records that fence a broker: it leaves the ISRs, its partitions get other leaders, and last of all it is fenced, as in RegisterBroker.
func (s *State) Fence(img *image.Image, b *image.Broker) []image.Record {
	s.Sessions.forget(b.ID)
	return s.away(img, &image.BrokerRegistrationChangeRecord{BrokerID: b.ID, BrokerEpoch: b.Epoch, Fenced: 1})
}

// away returns the records by which a broker is gone that has lost nothing: it may come back.
func (s *State) away(img *image.Image, r *image.BrokerRegistrationChangeRecord) []image.Record {
	return append(s.newElection(img, r).departed(r.BrokerID, nothingLost), r)
}
