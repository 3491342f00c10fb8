package metadata

import (
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// The active controller pauses retention and compaction on all brokers if its metadata may be older than their logs.
// See design record 36.

// PauseDeletionsAfterLoss is called when this controller becomes active. It pauses deletions if the operator has made
// it continue with its metadata, or if a peer has shown or lost newer metadata. The record precedes the registrations
// of the brokers, so each of them applies it before it opens a log.
func (l *Log) PauseDeletionsAfterLoss() {
	// If this process has registered, the cluster has already run on this metadata since the process started.
	own := l.Working().Controller(l.Self)
	if l.stale.pauseDue || l.stale.consent.has(toKeepMetadata) && (own == nil || own.IncarnationID != l.Incarnation) {
		l.pauseDeletions()
	}
}

// pauseForConflict pauses deletions once for each point that a peer shows, so that the operator can resume them.
func (l *Log) pauseForConflict(peer record.NodeID, p evidence.Point) {
	s := &l.stale
	if s.pausedFor == nil {
		s.pausedFor = map[record.NodeID]evidence.Point{}
	}
	if s.pausedFor[peer] != p && slices.Contains(s.reported, peer) {
		s.pausedFor[peer] = p
		l.pauseDeletions()
	}
}

// pauseDeletions sets the cluster-wide pause now, or when this controller becomes active.
func (l *Log) pauseDeletions() {
	if l.stale.pauseDue = !l.Active; l.stale.pauseDue || l.Working().TopicCount() == 0 {
		return
	}
	if value, _ := l.Working().ConfigValue(image.ResourceBroker, "", config.DeletionPausedKey); value == "true" {
		return
	}
	l.Append([]image.Record{&image.ConfigRecord{ResourceType: image.ResourceBroker, Name: config.DeletionPausedKey,
		Value: new("true")}})
	l.Note(contract.NoteDeletionsPaused, env.Text("remedy", "check the topics' retention and cleanup.policy, then "+
		"run: odradek config alter --brokers --delete "+config.DeletionPausedKey))
}
