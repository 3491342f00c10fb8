package scenario

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/image"
)

// Rehearsal describes a real cluster before an upgrade of its feature levels. The scenarios of the rehearsal profile
// copy it, and generate clients, timing and faults at random.
type Rehearsal struct {
	Nodes  []Roles `json:"nodes"`
	Dirs   int     `json:"directories"` // log directories per broker
	Levels []Level `json:"levels"`
	// Settings holds the broker properties that RehearsedNodeKeys lists.
	Settings map[string]string `json:"settings" input:"optional,nullable"`
	Topics   []RehearsedTopic  `json:"topics"`
}

// Roles holds the roles of a node.
type Roles struct {
	Voter  bool `json:"voter"`
	Broker bool `json:"broker"`
}

// Level holds the finalized level of a feature, and the level to upgrade to.
type Level struct {
	Name string `json:"name"`
	From int16  `json:"from"`
	To   int16  `json:"to"`
}

// RehearsedTopic represents all topics with the same replication factor and configuration.
type RehearsedTopic struct {
	Name       string            `json:"name"`
	Partitions int32             `json:"partitions"`
	Replicas   int               `json:"replicas"`
	Configs    map[string]string `json:"configs" input:"optional,nullable"` // only the keys in RehearsedTopicKeys
}

// These are the properties that scenarios copy from the cluster. Timeouts and sizes keep the simulator's values,
// because with production values no session would expire and no segment would roll within a run.
var (
	RehearsedNodeKeys = []string{"auto.leader.rebalance.enable", "fetch.max.bytes",
		"max.incremental.fetch.session.cache.slots", "offsets.topic.replication.factor", "replica.fetch.max.bytes",
		"replica.fetch.response.max.bytes", "transaction.state.log.min.isr",
		"transaction.state.log.replication.factor"}
	RehearsedTopicKeys = []string{"cleanup.policy", "compression.type", "flush.messages", "flush.ms",
		"message.timestamp.type", "min.insync.replicas"}
)

// RehearsedFeatures lists the features whose levels a rehearsal simulates. Its quorum is always static.
var RehearsedFeatures = []string{image.MetadataVersion, image.EligibleLeaders, image.GroupVersion,
	image.TransactionVersion}

// level returns the upgrade of a feature. A feature that is not listed is disabled and stays so.
func (r *Rehearsal) level(name string) Level {
	if i := slices.IndexFunc(r.Levels, func(l Level) bool { return l.Name == name }); i >= 0 {
		return r.Levels[i]
	}
	return Level{Name: name}
}

// Check returns an error if the cluster cannot be simulated.
func (r *Rehearsal) Check() error {
	switch {
	case !slices.ContainsFunc(r.Nodes, func(n Roles) bool { return n.Voter }),
		!slices.ContainsFunc(r.Nodes, func(n Roles) bool { return n.Broker }),
		slices.Contains(r.Nodes, Roles{}):
		return errors.New("nodes: at least one voter and one broker are required, and every node needs a role")
	case r.Dirs < 1:
		return fmt.Errorf("directories: must be at least 1, got %d", r.Dirs)
	case len(r.Topics) == 0:
		return errors.New("topics: at least one topic is required")
	}
	if err := checkKeys(r.Settings, RehearsedNodeKeys, config.NodeKeys); err != nil {
		return fmt.Errorf("settings: %w", err)
	}
	for _, t := range r.Topics {
		if t.Partitions < 1 || t.Replicas < 1 {
			return fmt.Errorf("topic %q: partitions and replicas must be at least 1", t.Name)
		}
		if err := checkKeys(t.Configs, RehearsedTopicKeys, config.TopicKeys); err != nil {
			return fmt.Errorf("topic %q: %w", t.Name, err)
		}
	}
	return r.checkLevels()
}

func checkKeys(values map[string]string, allowed []string, table []config.Key) error {
	known := 0
	for _, name := range allowed {
		if value, set := values[name]; set {
			key, _ := config.Find(table, name)
			if err := key.Check(value); err != nil {
				return err
			}
			known++
		}
	}
	if known < len(values) {
		return fmt.Errorf("a rehearsal does not support this configuration key; the supported keys are %v", allowed)
	}
	return nil
}

func (r *Rehearsal) checkLevels() error {
	for _, l := range r.Levels {
		if !slices.Contains(RehearsedFeatures, l.Name) || l != r.level(l.Name) {
			return fmt.Errorf("feature %q is unknown or listed twice; the supported features are %v",
				l.Name, RehearsedFeatures)
		}
	}
	for _, f := range image.Supported() {
		switch l := r.level(f.Name); {
		case l.To < l.From:
			return fmt.Errorf("feature %s is already at level %d, and an upgrade cannot lower the level",
				l.Name, l.From)
		case l.From < f.Min || l.To > f.Max:
			return fmt.Errorf("cannot raise %s from %d to %d: this binary supports the levels %d-%d",
				l.Name, l.From, l.To, f.Min, f.Max)
		}
	}
	elr, metadata := r.level(image.EligibleLeaders), r.level(image.MetadataVersion)
	if elr.From > 0 && metadata.From < image.MetadataVersionElr ||
		elr.To > 0 && metadata.To < image.MetadataVersionElr {
		return fmt.Errorf("%s requires %s %d or higher", elr.Name, metadata.Name, image.MetadataVersionElr)
	}
	return nil
}

// RunsOn reports whether a release supports the cluster's current feature levels.
func (r *Rehearsal) RunsOn(release Release) bool {
	return release != nil && !slices.ContainsFunc(r.Levels, func(l Level) bool { return !release.Runs(l.Name, l.From) })
}
