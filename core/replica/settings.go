package replica

import (
	"slices"

	"odradek/core/config"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/partition"
	"odradek/core/stream"
)

// settingsOf is what a topic's configuration says of its partitions. Nothing of an internal topic
// goes by retention, whoever made it: a group may come back for its offsets at any time. The log start of a
// read-only topic follows that of its source.
func settingsOf(node *config.Node, topic string, cfg *config.Topic, readOnly bool) partition.Settings {
	if config.InternalTopic(topic) || readOnly {
		kept := *cfg
		kept.RetentionMs, kept.RetentionSize = -1, -1
		cfg = &kept
	}
	return partition.Settings{FlushMessages: cfg.FlushMessages, FlushMs: cfg.FlushMs, MinInsync: cfg.MinInsync,
		Roll: stream.RollLimits{Bytes: cfg.SegmentBytes, Ms: cfg.SegmentMs,
			Index: stream.IndexLimits{Interval: cfg.IndexInterval, Bytes: cfg.IndexBytes}},
		JitterMs: cfg.SegmentJitterMs, DeleteDelayMs: cfg.DeleteDelayMs,
		SyncsMarkers: cfg.Compacted || cfg.Tiering.On || node.Tier.BacksUp(topic),
		Retention:    stream.Retention{Ms: cfg.RetentionMs, Bytes: cfg.RetentionSize}, Deletes: cfg.Deletes,
		Compaction: stream.Compaction{On: cfg.Compacted, MinLagMs: cfg.MinLagMs, MaxLagMs: cfg.MaxLagMs,
			DirtyRatio: cfg.DirtyRatio, TombstonesMs: cfg.TombstonesMs}}
}

// DefaultsChanged queues every partition: topics without entries of their own get something else
// from now on.
func (l *Logs) DefaultsChanged() {
	if l.Stop == env.Serving {
		l.QueueChanges(l.SortedReplicas()...)
	}
}

// Configure brings a running replica's settings in line with the committed image, and reports
// whether they have changed. The policy of its batches is the connections' to read.
func (l *Logs) Configure(rep *Replica, facts *partition.Facts) (changed bool) {
	set, defaults := l.Committed.Config(image.ResourceTopic, rep.Topic), l.NodeConfig()
	readOnly := l.ReadOnly(rep)
	if rep.defaults == defaults && slices.Equal(rep.configs, set) && rep.readOnly == readOnly {
		return false
	}
	rep.configs, rep.defaults, rep.readOnly = set, defaults, readOnly
	cfg, _ := config.StoredTopic(defaults, config.Entries(l.Committed, image.ResourceTopic, rep.Topic))
	rep.MaxBatch = cfg.Policy.MaxMessageBytes
	rep.configureStored(defaults, rep.Topic, &cfg)
	settings := settingsOf(defaults, rep.Topic, &cfg, readOnly)
	if settings == rep.Settings {
		return false
	}
	sooner := settings.FlushMs < rep.FlushMs
	if rep.Configure(settings, facts) {
		l.Sync(rep)
	}
	if l.Fetchers.Copies(rep.ID) && !rep.Settled() && !rep.Cutting() { // what it claims next must be durable
		l.Sync(rep)
	}
	l.Fetchers.Count(rep.Position())
	if sooner {
		rep.flushing = false // the timer under way may come too late; it does no harm
	}
	l.FlushLater(rep)
	return true
}
