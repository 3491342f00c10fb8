package health

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/internal/base/trouble"
)

const (
	retentionMs      = "log.retention.ms"
	retentionMinutes = "log.retention.minutes"
	retentionHours   = "log.retention.hours"
)

// uniformSettings are the broker properties that must be equal on all brokers, grouped by what they decide.
var uniformSettings = []struct {
	decides string
	keys    []string
}{
	{"which records are kept", []string{retentionMs, "log.retention.bytes", "log.cleanup.policy",
		"log.cleaner.delete.retention.ms", "log.cleaner.min.compaction.lag.ms"}},
	{"which writes are accepted", []string{"message.max.bytes", "min.insync.replicas",
		"log.message.timestamp.before.max.ms", "log.message.timestamp.after.max.ms", "transaction.max.timeout.ms"}},
	{"whether a failure can lose records", []string{"log.flush.interval.messages", "unclean.leader.election.enable"}},
	{"which timestamp a record gets", []string{"log.message.timestamp.type"}},
	{"how topics are created", []string{"auto.create.topics.enable", "num.partitions", "default.replication.factor"}},
	{"how long committed offsets are kept", []string{"offsets.retention.minutes"}},
}

// brokerConfigs are the properties of one broker, by key.
type brokerConfigs map[string]clientlib.ConfigEntry

// configsOf describes the properties that the checks need. They are optional, so it returns none after an error, such
// as a missing DESCRIBE_CONFIGS permission.
func (l *Checker) configsOf(ctx context.Context, broker int32) brokerConfigs {
	keys := []string{config.LeaderThrottledRate, config.FollowerThrottledRate, retentionMinutes, retentionHours}
	for _, group := range uniformSettings {
		keys = append(keys, group.keys...)
	}
	entries, _ := l.Client.Admin().Configs(ctx, clientlib.BrokerResource(broker), keys...)
	configs := brokerConfigs{}
	for _, e := range entries {
		configs[e.Name] = e
	}
	return configs
}

// effective returns the value of a property in a form that can be compared, or "" if the broker did not report it.
func (c brokerConfigs) effective(key string) (value string, isDefault bool) {
	if key == retentionMs {
		return c.retention()
	}
	e := c[key]
	if e.Value == nil {
		return "", true
	}
	items := strings.Split(strings.ReplaceAll(*e.Value, " ", ""), ",")
	slices.Sort(items)
	return strings.Join(items, ","), e.Default
}

// retention returns the retention time in milliseconds. Of the three properties, the finest one with a value applies.
func (c brokerConfigs) retention() (value string, isDefault bool) {
	for _, unit := range []struct {
		key string
		ms  int64
	}{{retentionMs, 1}, {retentionMinutes, 60_000}, {retentionHours, 3_600_000}} {
		if e := c[unit.key]; e.Value != nil {
			if n, err := strconv.ParseInt(*e.Value, 10, 64); err == nil {
				return fmt.Sprint(max(n*unit.ms, -1)), e.Default // every negative value means no limit
			}
		}
	}
	return "", true
}

// settings reports the properties that differ between brokers. They are notices, because a rolling restart that changes
// a property waits for a healthy cluster after each broker.
func (a *assessment) settings() {
	for _, group := range uniformSettings {
		for _, key := range group.keys {
			if values := a.differingValues(key); values != "" {
				a.add(Trouble{Urgency: Watch, Broker: -1, Key: "setting " + key,
					Text:   fmt.Sprintf("%s differs between brokers: %s", key, values),
					Effect: group.decides + " depends on the broker",
					Next:   trouble.Page + "#brokers-have-different-settings"})
			}
		}
	}
}

// differingValues lists the values of a property with their brokers. It returns "" if they are equal, or if all are
// defaults, which can differ between releases during an upgrade.
func (s *State) differingValues(key string) string {
	values, distinct, allDefault := map[int32]string{}, map[string]bool{}, true
	for id, configs := range s.configs {
		if value, isDefault := configs.effective(key); value != "" {
			values[id], distinct[value], allDefault = value, true, allDefault && isDefault
		}
	}
	if len(distinct) < 2 || allDefault {
		return ""
	}
	return trouble.ValuesByBroker(values)
}
