package config

import (
	"slices"
	"strconv"

	"odradek/core/image"
)

// The broker defaults that delete data are facts of the cluster (design record 146). This file defines them, and
// applies them to a node. retentionvotes.go derives their values from the brokers' registrations.

const (
	offsetsRetentionKey = "offsets.retention.minutes"
	txnExpirationKey    = "transactional.id.expiration.ms"
	backupRetentionKey  = "backup.retention.ms"
)

// retentionKeys lists the retention defaults. The first one is the cleanup policy, and the others are limits.
var retentionKeys = [...]string{
	"log.cleanup.policy", "log.retention.ms", "log.retention.bytes", "log.local.retention.ms",
	"log.local.retention.bytes", "log.cleaner.delete.retention.ms", "log.cleaner.min.compaction.lag.ms",
	offsetsRetentionKey, txnExpirationKey, backupRetentionKey,
}

const policyIndex = 0

// retention holds a value for each of retentionKeys. The cleanup policy is an index into policyTexts.
type retention [len(retentionKeys)]int64

// The bits of a cleanup policy.
const (
	policyDeletes  = 1
	policyCompacts = 2
)

var policyTexts = [...]string{"", "delete", "compact", "compact,delete"}

// builtInRetention applies to a cluster whose brokers have never set the keys.
var builtInRetention = retention{policyDeletes, 7 * dayMs, -1, sameAsRetention, sameAsRetention, dayMs, 0,
	7 * dayMs / 60_000, 7 * dayMs, dayMs}

const dayMs = 86_400_000

// staticRetention returns the values that the node's own configuration gives, and which of them it sets explicitly.
func (n *Node) staticRetention() (r retention, stated [len(retentionKeys)]bool) {
	for i, name := range retentionKeys {
		k, _ := Find(NodeKeys, name)
		first := n.synonyms(k)[0]
		r[i], stated[i] = parseRetention(i, first.acting()), first.Source == FromFile
	}
	return r, stated
}

// parseRetention converts a valid value, so that values with the same meaning are equal.
func parseRetention(i int, text string) (value int64) {
	if i == policyIndex {
		for _, policy := range splitList(text) {
			value |= int64(max(slices.Index(policyTexts[:], policy), 0))
		}
		return value
	}
	value, _ = strconv.ParseInt(text, 10, 64)
	if k, _ := Find(NodeKeys, retentionKeys[i]); k.Min != sameAsRetention {
		return max(value, -1)
	}
	return value
}

// sameAsRetention is the value of a local limit that uses the limit of the whole log.
const sameAsRetention = -2

func formatRetention(i int, value int64) string {
	if i == policyIndex {
		return policyTexts[value]
	}
	return strconv.FormatInt(value, 10)
}

func isValidRetention(i int, value int64) bool {
	if i == policyIndex {
		return 0 <= value && value < int64(len(policyTexts))
	}
	k, _ := Find(NodeKeys, retentionKeys[i])
	return k.Min <= value && value <= k.Max
}

// safer returns the values that delete only what both r and other delete.
func (r retention) safer(other retention) retention {
	r[policyIndex] &= other[policyIndex]
	for i := policyIndex + 1; i < len(r); i++ {
		// As unsigned numbers, -1 (no limit) is the largest, and sameAsRetention the next.
		r[i] = int64(max(uint64(r[i]), uint64(other[i])))
	}
	return r
}

// replacedRetention returns the retention defaults of the cluster that differ from the node's own configuration.
func (n *Node) replacedRetention(img *image.Image) (entries []Entry) {
	for i, value := range n.appliedRetention(img) {
		if value != n.ownRetention[i] {
			entries = append(entries, Entry{retentionKeys[i], formatRetention(i, value)})
		}
	}
	return entries
}

// SameRetention reports whether the brokers' registrations in two images give this node the same retention defaults.
func (n *Node) SameRetention(a, b *image.Image) bool {
	return slices.Equal(n.replacedRetention(a), n.replacedRetention(b))
}

// static returns the value of a key below the dynamic configuration: the cluster's for a retention default, and
// otherwise that of the node's own configuration.
func (n *Node) static(name string) (string, bool) {
	if value, ok := lookup(n.dynamic.replaced, name); ok {
		return value, true
	}
	return lookup(n.given, name)
}

// ReplacedRetention is a retention default whose value in the node's own configuration does not apply.
type ReplacedRetention struct{ Key, Own, Applied string }

// ReplacedRetention lists the keys for which this node applies the value of the brokers' registrations. Call it on the
// result of At.
func (n *Node) ReplacedRetention() (list []ReplacedRetention) {
	for _, e := range n.dynamic.replaced {
		if k, _ := Find(NodeKeys, e.Key); n.synonyms(k)[0].Source == FromFile {
			i := slices.Index(retentionKeys[:], e.Key)
			list = append(list, ReplacedRetention{e.Key, formatRetention(i, n.ownRetention[i]), e.Value})
		}
	}
	return list
}
