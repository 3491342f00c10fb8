package metadata

import (
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
)

// The active controller pauses retention and compaction on all brokers if its metadata may be older than their logs.
// See design record 36.

// PauseDeletionsAfterLoss is called when this controller becomes active. It pauses deletions if the operator has made
// it continue with its metadata, or if a peer has shown newer metadata. The record precedes the registrations of the
// brokers, so each of them applies it before it opens a log.
func (l *Log) PauseDeletionsAfterLoss() {
	// If this process has registered, the cluster has already run on this metadata since the process started.
	own := l.Working().Controller(l.Self)
	if l.stale.pauseDue || l.stale.keepsOwnMetadata && (own == nil || own.IncarnationID != l.Incarnation) {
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
