package retention

import (
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/internal/base/units"
)

// Loss is a change to the effective value of a config that allows brokers to delete records that they previously kept.
type Loss struct {
	Key      string // a topic property
	From, To string // with units
	Effect   string
	Unknown  bool // the new value is a default that the broker has not revealed, so the worst case is assumed
}

func (l Loss) String() string {
	return l.Key + " changes from " + l.From + " to " + l.To + ", so " + l.Effect
}

// limits are the properties whose reduction deletes records, each with the cleanup policy under which it applies.
var limits = []struct{ key, policy, effect string }{
	{timeKey, "delete", "retention can delete the records that are older"},
	{sizeKey, "delete", "retention can delete the oldest records of each partition that is larger"},
	{minLagKey, "compact", "compaction can remove the overwritten records that the lag protected"},
	{maxLagKey, "compact", "compaction can remove overwritten records earlier"},
	{tombstonesKey, "compact", "compaction can remove tombstones before consumers have read them"},
}

// Losses returns the reasons why a topic can lose records when its config changes. For unknown values, it assumes the
// worst case: the old value kept all records, and the new value keeps none.
func Losses(before, after Config) (losses []Loss) {
	add := func(key, effect string) {
		if from, to := before.value(key), after.value(key); from != to {
			losses = append(losses, Loss{key, describe(key, from), describe(key, to), effect, !to.known})
		}
	}
	if before.tiered() && !after.tiered() {
		add(config.RemoteStorageKey, "the brokers delete the records that are only in the object store")
	}
	if !before.applies("compact", false) && after.applies("compact", true) {
		add(policyKey, "compaction can remove all but the newest record of each key")
	}
	if bounds := after.bounds(); bounds != "" && !before.applies("delete", false) && after.applies("delete", true) {
		add(policyKey, "retention can delete the records beyond "+bounds)
	}
	if before.paused() && !after.paused() {
		if bounds := after.bounds(); bounds != "" && after.applies("delete", true) {
			add(config.DeletionPausedKey, "retention can delete the records beyond "+bounds)
		}
		if after.applies("compact", true) {
			add(config.DeletionPausedKey, "compaction can remove all but the newest record of each key")
		}
	}
	for _, l := range limits {
		if before.applies(l.policy, true) && after.applies(l.policy, true) &&
			after.value(l.key).limit(0) < before.value(l.key).limit(unlimited) {
			add(l.key, l.effect)
		}
	}
	return losses
}

func (c Config) paused() bool { return c.value(config.DeletionPausedKey).has("true", false) }

func (c Config) tiered() bool { return c.value(config.RemoteStorageKey).has("true", false) }

// applies reports whether brokers apply a cleanup policy to the topic. They never compact a tiered topic.
func (c Config) applies(policy string, ifUnknown bool) bool {
	return c.value(policyKey).has(policy, ifUnknown) && (policy != "compact" || !c.tiered())
}

// bounds describes the topic's retention limits, or returns "" if it has none.
func (c Config) bounds() string {
	var parts []string
	for _, key := range []string{timeKey, sizeKey} {
		if v := c.value(key); v.limit(0) != unlimited {
			parts = append(parts, key+" ("+describe(key, v)+")")
		}
	}
	return strings.Join(parts, " or ")
}

// describe writes a value with its unit. It adds the exact number if the unit rounds it.
func describe(key string, v value) string {
	n, err := strconv.ParseInt(v.text, 10, 64)
	exact := v.text + " " + key[strings.LastIndex(key, ".")+1:]
	switch rounded := units.Format(key, v.text); {
	case !v.known:
		return "the broker's default"
	case err != nil:
		return strconv.Quote(v.text)
	case n < 0 || n == unlimited:
		return "no limit"
	case rounded == "":
		return exact
	case units.Read(key, rounded) != v.text:
		return "about " + rounded + " (" + exact + ")"
	default:
		return rounded
	}
}
