package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Tiering holds a topic's object store settings. It is comparable.
type Tiering struct {
	On           bool // remote.storage.enable, on a broker with a tier.url
	CopyDisabled bool // remote.log.copy.disable

	// LocalMs and LocalBytes limit the data on local disk. The config value -2 is replaced with the topic's retention,
	// and a negative value means no limit. They equal the topic's retention unless On is set and CopyDisabled is not.
	LocalMs, LocalBytes int64
	// LagMs and LagBytes are remote.copy.lag.ms and remote.copy.lag.bytes, with -1 replaced by the local retention
	// limit. A negative value means that this limit never triggers an upload. Both are 0 unless On is set.
	LagMs, LagBytes int64
}

// MayCopy reports whether the copy lag allows the upload of a closed segment, given the age of its newest record and
// the size of the segments after it. As in Kafka, a timestamp in the future does not delay the upload.
func (t *Tiering) MayCopy(ageMs, bytesAfter int64) bool {
	return t.LagMs == 0 || t.LagBytes == 0 || t.LagMs > 0 && (ageMs < 0 || ageMs >= t.LagMs) ||
		t.LagBytes > 0 && bytesAfter >= t.LagBytes
}

const deleteOnDisableKey = "remote.log.delete.on.disable"

// EnablesTiering reports whether a topic's entries have remote.storage.enable=true.
func EnablesTiering(entries []Entry) bool { return isTrue(entries, RemoteStorageKey) }

func isTrue(entries []Entry, key string) bool {
	value, _ := lookup(entries, key)
	return strings.EqualFold(trim(value), "true")
}

// readTiering sets t.Tiering. The other fields of t must already be set.
func (t *Topic) readTiering(v *values, hasStore bool) {
	t.Tiering = Tiering{On: hasStore && v.set[RemoteStorageKey] == "true",
		CopyDisabled: v.set["remote.log.copy.disable"] == "true", LocalMs: t.RetentionMs, LocalBytes: t.RetentionSize}
	if !t.Tiering.On {
		return
	}
	// A tiered topic is never compacted, even if the default cleanup.policy later changes to compact. Disabling tiered
	// storage for the topic instead would delete data.
	t.Compacted, t.Policy.Compacted = false, false
	localMs, localBytes := localRetention(v, "ms"), localRetention(v, "bytes")
	if !t.Tiering.CopyDisabled {
		t.Tiering.LocalMs, t.Tiering.LocalBytes = lowerLimit(localMs, t.RetentionMs),
			lowerLimit(localBytes, t.RetentionSize)
	}
	if t.Tiering.LagMs = v.long("remote.copy.lag.ms"); t.Tiering.LagMs < 0 {
		t.Tiering.LagMs = localMs
	}
	if t.Tiering.LagBytes = v.long("remote.copy.lag.bytes"); t.Tiering.LagBytes < 0 {
		t.Tiering.LagBytes = localBytes
	}
}

// localRetention returns local.retention.ms or local.retention.bytes with -2 resolved. -1 means no limit.
func localRetention(v *values, unit string) int64 {
	if local := v.long("local.retention." + unit); local != -2 {
		return local
	}
	return max(v.long("retention."+unit), -1)
}

// lowerLimit returns the lower of two limits, where a negative value means no limit.
func lowerLimit(a, b int64) int64 {
	if a < 0 || b < 0 {
		return max(a, b)
	}
	return min(a, b)
}

// checkTiering applies Kafka's rules for a topic with remote.storage.enable, with Kafka's messages.
func checkTiering(v *values) error {
	if v.set[RemoteStorageKey] != "true" {
		return nil
	}
	if slices.Contains(splitList(v.text("cleanup.policy")), "compact") {
		return kafkaError("Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy " +
			"being an empty list.")
	}
	return cmp.Or(checkLocalRetention(v, "bytes"), checkLocalRetention(v, "ms"), checkCopyLag(v, "bytes"),
		checkCopyLag(v, "ms"), checkCopyDisabled(v, "bytes"), checkCopyDisabled(v, "ms"))
}

// kafkaError returns an error with one of Kafka's messages, which do not follow Go's conventions for error strings.
func kafkaError(text string) error { return errors.New(text) }

func invalidValue(key string, value int64, reason string, args ...any) error {
	return kafkaError(fmt.Sprintf("Invalid value %d for configuration %s: ", value, key) + fmt.Sprintf(reason, args...))
}

func checkLocalRetention(v *values, unit string) error {
	totalKey, localKey := "retention."+unit, "local.retention."+unit
	switch total, local := v.long(totalKey), v.long(localKey); {
	case total < 0 || local == -2:
	case local == -1:
		return invalidValue(localKey, local, "Value must not be -1 as %s value is set as %d.", totalKey, total)
	case local > total:
		return invalidValue(localKey, local, "Value must not be more than %s property value: %d", totalKey, total)
	}
	return nil
}

func checkCopyLag(v *values, unit string) error {
	key := "remote.copy.lag." + unit
	if lag, local := v.long(key), localRetention(v, unit); local >= 0 && lag > local {
		return invalidValue(key, lag, "Value must not exceed local.retention.%s (effective value: %d)", unit, local)
	}
	return nil
}

func checkCopyDisabled(v *values, unit string) error {
	local := v.long("local.retention." + unit)
	if v.set["remote.log.copy.disable"] != "true" || local == -2 || local == v.long("retention."+unit) {
		return nil
	}
	return kafkaError(fmt.Sprintf("When `remote.log.copy.disable` is set to true, the `local.retention.%s` and "+
		"`retention.%[1]s` must be set to the identical value because there will be no more logs copied to the "+
		"remote storage.", unit))
}

// checkTieringChange rejects a change that would delete tiered data, unless remote.log.delete.on.disable is true.
func checkTieringChange(before, after []Entry) error {
	if !EnablesTiering(before) || EnablesTiering(after) || isTrue(after, deleteOnDisableKey) {
		return nil
	}
	return kafkaError("It is invalid to disable remote storage without deleting remote data. If you want to keep the " +
		"remote data and turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If " +
		"you want to disable remote storage and delete all remote data, please set " +
		"`remote.storage.enable=false,remote.log.delete.on.disable=true`.")
}
