package replica

import (
	"slices"

	"odradek/core/config"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// settingsOf derives the partition settings from a topic's configuration. Retention never applies to an internal topic,
// however it was created, because a group may need its offsets at any time. The log start of a read-only topic follows
// that of its source.
func settingsOf(node *config.Node, topic string, cfg *config.Topic, readOnly bool) partition.Settings {
	if config.InternalTopic(topic) || readOnly {
		kept := *cfg
		kept.RetentionMs, kept.RetentionSize = -1, -1
		cfg = &kept
	}
	return partition.Settings{FlushMessages: cfg.FlushMessages, FlushMs: cfg.FlushMs, MinInsync: cfg.MinInsync,
		MinInsyncUnset: cfg.MinInsyncUnset,
		Roll: stream.RollLimits{Bytes: cfg.SegmentBytes, Ms: cfg.SegmentMs,
			Index: stream.IndexLimits{Interval: cfg.IndexInterval, Bytes: cfg.IndexBytes}},
		JitterMs: cfg.SegmentJitterMs, DeleteDelayMs: cfg.DeleteDelayMs,
		SyncsMarkers: cfg.Compacted || cfg.Tiering.On || node.Tier.BacksUp(topic),
		Retention:    stream.Retention{Ms: cfg.RetentionMs, Bytes: cfg.RetentionSize}, Deletes: cfg.Deletes,
		Compaction: stream.Compaction{On: cfg.Compacted, MinLagMs: cfg.MinLagMs, MaxLagMs: cfg.MaxLagMs,
			DirtyRatio: cfg.DirtyRatio, TombstonesMs: cfg.TombstonesMs}}
}

// DefaultsChanged queues all partitions, because the default topic configuration has changed.
func (l *Logs) DefaultsChanged() {
	if l.Stop == env.Serving {
		l.QueueChanges(l.SortedReplicas()...)
	}
}

// Configure applies the committed configuration to a running replica, and reports whether its settings have changed.
// The connections read the batch validation settings themselves.
func (l *Logs) Configure(rep *Replica, facts *partition.Facts) (changed bool) {
	set, defaults := l.Committed.Config(image.ResourceTopic, rep.Topic), l.NodeConfig()
	readOnly := l.ReadOnly(rep)
	if rep.defaults == defaults && slices.Equal(rep.configs, set) && rep.readOnly == readOnly {
		return false
	}
	rep.configs, rep.defaults, rep.readOnly = set, defaults, readOnly
	l.configureHold(rep)
	cfg, _ := config.StoredTopic(defaults, config.Entries(l.Committed, image.ResourceTopic, rep.Topic))
	rep.MaxBatch, rep.PausedUntil = cfg.Policy.MaxMessageBytes, cfg.PausedUntil
	rep.configureStored(defaults, rep.Topic, &cfg)
	settings := settingsOf(defaults, rep.Topic, &cfg, readOnly)
	if settings == rep.Settings {
		return false
	}
	sooner := settings.FlushMs < rep.FlushMs
	if rep.Configure(settings, facts) {
		l.Sync(rep)
	}
	if l.Fetchers.Copies(rep.ID) && !rep.Settled() && !rep.Cutting() { // its next fetch offset must be durable
		l.Sync(rep)
	}
	l.Fetchers.Count(rep.Position())
	if sooner {
		rep.flushTimerSet = false // the pending timer may be too late; an extra one is harmless
	}
	l.FlushLater(rep)
	return true
}
