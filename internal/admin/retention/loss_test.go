package retention

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/internal/base/units"
)

var builtIn = Config{
	{"log.cleanup.policy", "delete", config.FromDefault}, {"log.retention.hours", "168", config.FromDefault},
	{"log.retention.bytes", "-1", config.FromDefault}, {"log.cleaner.min.compaction.lag.ms", "0", config.FromDefault},
	{"log.cleaner.max.compaction.lag.ms", "9223372036854775807", config.FromDefault},
	{"log.cleaner.delete.retention.ms", "86400000", config.FromDefault},
}

var sources = map[string]config.Source{"topic": config.FromTopic, "broker": config.FromBroker,
	"cluster": config.FromBrokerDefault, "file": config.FromFile}

// edited applies words such as topic:KEY=VALUE, broker:KEY (a reset), KEY=+ITEM and KEY=~ITEM (subtract).
func edited(c Config, words string) Config {
	for word := range strings.FieldsSeq(words) {
		source, assignment, _ := strings.Cut(word, ":")
		key, value, set := strings.Cut(assignment, "=")
		e := Edit{key, Set, units.Read(key, strings.TrimLeft(value, "+~"))}
		switch {
		case !set:
			e.Op = Reset
		case strings.HasPrefix(value, "+"):
			e.Op = Append
		case strings.HasPrefix(value, "~"):
			e.Op = Subtract
		}
		c = c.Apply(sources[source], []Edit{e})
	}
	return c
}

func lostKeys(before Config, change string) string {
	var keys []string
	for _, l := range Losses(before, edited(before, change)) {
		keys = append(keys, l.Key)
	}
	return strings.Join(keys, " ")
}

// Each limit is lowered, kept and raised under each policy, at each source, by a new value and by a reset.
func TestLimits(t *testing.T) {
	for _, l := range []struct {
		key, policy string
		ascending   []string
	}{
		{timeKey, "delete", []string{"0", "1s", "30d", "-1"}}, {sizeKey, "delete", []string{"0", "1GiB", "-1"}},
		{minLagKey, "compact", []string{"0", "1h"}}, {maxLagKey, "compact", []string{"1", "9223372036854775807"}},
		{tombstonesKey, "compact", []string{"0", "2d"}},
	} {
		name := config.DefaultKeys(l.key)[0].Name
		levels := []string{"topic:" + l.key, "broker:" + name, "cluster:" + name, "file:" + name}
		for _, policy := range []string{"", "delete", "compact", "compact,delete"} {
			base := edited(builtIn, "topic:cleanup.policy="+policy)
			for i, from := range l.ascending {
				for j, to := range l.ascending {
					want := ""
					if j < i && strings.Contains(policy, l.policy) {
						want = l.key
					}
					check := func(before, change, want string) {
						if got := lostKeys(edited(base, before), change); got != want {
							t.Errorf("policy %q with %s, then %s: got %q, want %q", policy, before, change, got, want)
						}
					}
					for at, level := range levels {
						check(level+"="+from, level+"="+to, want)
						for _, inherited := range levels[at+1:] {
							check(inherited+"="+from, level+"="+to, want)
							check(level+"="+from+" "+inherited+"="+to, level, want)
							check(level+"="+from, inherited+"="+to, "") // the more specific value still applies
						}
					}
				}
			}
		}
	}
}

func TestPoliciesSynonymsAndTiering(t *testing.T) {
	const tiered, compacted = "topic:remote.storage.enable=true", "topic:cleanup.policy=compact"
	const paused = "cluster:" + config.DeletionPausedKey
	for _, c := range [][3]string{
		{"", compacted, policyKey},
		{"", paused + "=true", ""},
		{"", paused, ""},
		{paused + "=true", paused, config.DeletionPausedKey},
		{paused + "=true", paused + "=false", config.DeletionPausedKey},
		{paused + "=true topic:retention.ms=-1", paused, ""},
		{paused + "=true topic:retention.ms=-1 " + compacted, paused, config.DeletionPausedKey},
		{"", "topic:cleanup.policy=", ""},
		{"", "topic:cleanup.policy=+compact", policyKey},
		{"", "cluster:log.cleanup.policy=+compact", policyKey},
		{"topic:cleanup.policy=delete", "cluster:log.cleanup.policy=compact", ""},
		{"topic:cleanup.policy=", "topic:cleanup.policy=compact,delete", policyKey + " " + policyKey},
		{compacted, "topic:cleanup.policy=delete", policyKey},
		{compacted, "topic:cleanup.policy=+delete", policyKey},
		{compacted, "topic:cleanup.policy", policyKey},
		{compacted, "topic:cleanup.policy=delete topic:retention.ms=-1", ""},
		{compacted, "topic:cleanup.policy=delete topic:retention.ms=-1 topic:retention.bytes=1GiB", policyKey},
		{compacted + " file:log.cleanup.policy=compact", "topic:cleanup.policy", ""},
		{compacted + ",delete", "topic:cleanup.policy=~compact", ""},
		{compacted + ",delete", "topic:cleanup.policy=delete,compact", ""},
		{"file:log.cleanup.policy=compact", "topic:cleanup.policy=+compact", policyKey}, // in Kafka
		{"file:log.cleanup.policy=compact cluster:log.cleanup.policy=", "topic:cleanup.policy=~delete", policyKey},
		{"file:log.cleanup.policy=compact", "topic:cleanup.policy=~compact", policyKey},
		{"topic:retention.ms=30d", "topic:retention.ms", timeKey},
		{"topic:retention.ms=1s", "topic:retention.ms", ""},
		{"topic:retention.ms=2h file:log.retention.hours=1", "topic:retention.ms", timeKey},
		{"topic:retention.ms=30d file:log.retention.hours=-1", "topic:retention.ms", ""},
		{"cluster:log.retention.ms=2h file:log.retention.minutes=119", "cluster:log.retention.ms", timeKey},
		{"file:log.retention.minutes=60 file:log.retention.hours=9", "cluster:log.retention.ms=1h", ""},
		{"", "file:log.retention.hours=167", timeKey},
		{"file:log.retention.ms=7d", "file:log.retention.hours=1", ""},
		{tiered, "topic:remote.storage.enable=FALSE", config.RemoteStorageKey},
		{tiered, "topic:remote.storage.enable", config.RemoteStorageKey},
		{tiered, "topic:remote.log.copy.disable=true", ""},
		{tiered, "topic:local.retention.ms=1s cluster:log.local.retention.bytes=1", ""},
		{tiered, "topic:retention.ms=1s", timeKey},
		{tiered, "cluster:log.cleanup.policy=compact,delete", ""},
		{"", tiered + " topic:segment.ms=1s", ""},
	} {
		if got := lostKeys(edited(builtIn, c[0]), c[1]); got != c[2] {
			t.Errorf("%s, then %s: got %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func TestLossText(t *testing.T) {
	hidden := slices.DeleteFunc(slices.Clone(builtIn), func(s Setting) bool { return s.Name == "log.retention.hours" })
	for _, c := range []struct {
		before       Config
		change, want string
	}{
		{builtIn, "topic:retention.ms=6m", "retention.ms changes from 7 days to 6 minutes, so"},
		{builtIn, "topic:retention.ms=7", "from 7 days to 7 ms,"},
		{builtIn, "topic:retention.ms=604799999", "from 7 days to about 7 days (604799999 ms),"},
		{builtIn, "topic:retention.bytes=1GiB", "from no limit to 1 GiB,"},
		{edited(builtIn, "topic:cleanup.policy=compact"), "topic:cleanup.policy", "beyond retention.ms (7 days)"},
		{edited(hidden, "topic:retention.ms=1s"), "topic:retention.ms", "from 1 second to the broker's default,"},
	} {
		losses := Losses(c.before, edited(c.before, c.change))
		if len(losses) != 1 || !strings.Contains(losses[0].String(), c.want) {
			t.Errorf("%s: got %v, want %q", c.change, losses, c.want)
		}
	}
}
