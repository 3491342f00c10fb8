package metadata

import (
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
)

// PauseDeletionsAfterLoss is called when this controller becomes active. If the operator has made it continue with
// metadata that may be older than the logs, it pauses retention and compaction on all brokers. The record precedes the
// registrations of the brokers, so each of them applies it before it opens a log. See design record 36.
func (l *Log) PauseDeletionsAfterLoss() {
	img := l.Working()
	// If this process has registered, the cluster has already run on this metadata since the process started.
	own := img.Controller(l.Self)
	if !l.stale.keepsOwnMetadata || img.TopicCount() == 0 || own != nil && own.IncarnationID == l.Incarnation {
		return
	}
	l.Append([]image.Record{&image.ConfigRecord{ResourceType: image.ResourceBroker, Name: config.DeletionPausedKey,
		Value: new("true")}})
	l.Note(contract.NoteDeletionsPaused, env.Text("remedy", "check the topics' retention and cleanup.policy, then "+
		"run: odradek config alter --brokers --delete "+config.DeletionPausedKey))
}
