package config

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	"odradek/core/image"
	"odradek/core/record"
)

// A registration carries retention defaults as features named PREFIX+KEY=NUMBER, which every controller stores and
// which Apache Kafka and earlier releases ignore. A broker's vote for a key is the value that it states, or else the
// agreed one. Fenced brokers vote too: otherwise, the first broker to return from an outage would decide alone.
const (
	statedPrefix = "odradek.stated." // the broker's configuration has this value
	agreedPrefix = "odradek.agreed." // the last value for which all brokers voted, unless it is the built-in one
)

func retentionFeature(prefix string, i int, value int64) image.FeatureRange {
	return image.FeatureRange{Name: prefix + retentionKeys[i] + "=" + strconv.FormatInt(value, 10)}
}

// read replaces the values that the features with a prefix specify.
func (r *retention) read(features []image.FeatureRange, prefix string) {
	for _, f := range features {
		entry, ok := strings.CutPrefix(f.Name, prefix)
		if !ok {
			continue
		}
		name, text, _ := strings.Cut(entry, "=")
		value, err := strconv.ParseInt(text, 10, 64)
		if i := slices.Index(retentionKeys[:], name); i >= 0 && err == nil && isValidRetention(i, value) {
			r[i] = value
		}
	}
}

func voteOf(b *image.Broker) retention {
	vote := builtInRetention
	vote.read(b.Features, agreedPrefix)
	vote.read(b.Features, statedPrefix)
	return vote
}

// RetentionFeatures returns the features with which a broker registers its retention defaults.
func (n *Node) RetentionFeatures() []image.FeatureRange {
	features := []image.FeatureRange{{Name: image.DeletionMarker, Max: 1}}
	for i, value := range n.ownRetention {
		if n.statesRetention[i] {
			features = append(features, retentionFeature(statedPrefix, i, value))
		}
	}
	return features
}

// voters yields the brokers that follow these rules.
func voters(img *image.Image) iter.Seq[*image.Broker] {
	return func(yield func(*image.Broker) bool) {
		for b := range img.Brokers() {
			if image.Offers(b.Features, image.DeletionMarker) && !yield(b) {
				return
			}
		}
	}
}

// sharesRetention reports whether the cluster has voters, and no node runs Apache Kafka or an earlier release. Such a
// broker does not count while it is fenced, because a migration can leave its registration behind.
func sharesRetention(img *image.Image) (hasVoters bool) {
	for c := range img.Controllers() {
		if !image.Offers(c.Features, image.DeletionMarker) {
			return false
		}
	}
	for b := range img.Brokers() {
		votes := image.Offers(b.Features, image.DeletionMarker)
		if !votes && !b.Fenced {
			return false
		}
		hasVoters = hasVoters || votes
	}
	return hasVoters
}

// IsMixed reports whether a controller or a running broker belongs to Apache Kafka or to an earlier release.
func IsMixed(img *image.Image) bool { return !sharesRetention(img) }

// safestVote returns the values that delete only what all brokers would delete. The image must have a voter.
func safestVote(img *image.Image) (safest retention) {
	safest[policyIndex] = policyDeletes | policyCompacts
	for b := range voters(img) {
		safest = safest.safer(voteOf(b))
	}
	return safest
}

// appliedRetention returns the retention defaults for this node. In a mixed cluster, its own configuration applies.
// An omitted key keeps its agreed value until the broker restarts, so that the arrival of another node deletes nothing.
func (n *Node) appliedRetention(img *image.Image) retention {
	if sharesRetention(img) {
		return safestVote(img)
	}
	applied := builtInRetention
	if b, ok := img.Broker(n.NodeID); ok {
		applied.read(b.Features, agreedPrefix)
	}
	for i, isStated := range n.statesRetention {
		if isStated {
			applied[i] = n.ownRetention[i]
		}
	}
	return applied
}

// AgreedRetentionFeatures returns the features that the controller adds to a new registration of a broker. They hold
// the last values on which all brokers have agreed.
func AgreedRetentionFeatures(img *image.Image, id record.NodeID) (features []image.FeatureRange) {
	// While a cluster forms, the broker that happens to register first does not speak for the others.
	_, returns := img.Broker(id)
	if isForming := !returns && img.TopicCount() == 0; isForming || !sharesRetention(img) {
		return nil
	}
	var newest *image.Broker
	var disputed [len(retentionKeys)]bool
	safest := safestVote(img)
	for b := range voters(img) {
		if newest == nil || b.Epoch > newest.Epoch {
			newest = b
		}
		for i, value := range voteOf(b) {
			disputed[i] = disputed[i] || value != safest[i]
		}
	}
	// Only a registration starts a dispute, so the newest one has the values from before it.
	agreed := builtInRetention
	agreed.read(newest.Features, agreedPrefix)
	for i, value := range agreed {
		if !disputed[i] {
			value = safest[i]
		}
		if value != builtInRetention[i] {
			features = append(features, retentionFeature(agreedPrefix, i, value))
		}
	}
	return features
}

// IsAgreedRetention reports whether a feature is one of AgreedRetentionFeatures.
func IsAgreedRetention(f image.FeatureRange) bool { return strings.HasPrefix(f.Name, agreedPrefix) }

// IgnoredByOtherReleases reports whether a node of the cluster would ignore a dynamic value of a retention default.
func IgnoredByOtherReleases(img *image.Image, key string) bool {
	isStaticElsewhere := key == offsetsRetentionKey || key == txnExpirationKey || key == backupRetentionKey
	return isStaticElsewhere && !sharesRetention(img)
}

// BrokersAgreeToCompact reports whether the brokers' votes make topics compacted by default.
func BrokersAgreeToCompact(img *image.Image) bool {
	return sharesRetention(img) && safestVote(img)[policyIndex]&policyCompacts != 0
}

// RetentionDispute is a retention default for which the brokers vote differently.
type RetentionDispute struct {
	Key, Applied string
	Votes        map[int32]string // by broker
}

// RetentionDisputes lists the disputes that no cluster-wide dynamic value has settled.
func RetentionDisputes(img *image.Image) (list []RetentionDispute) {
	if !sharesRetention(img) {
		return nil
	}
	safest := safestVote(img)
	for i, name := range retentionKeys {
		d, disputed := RetentionDispute{name, formatRetention(i, safest[i]), map[int32]string{}}, false
		for b := range voters(img) {
			vote := voteOf(b)[i]
			d.Votes[int32(b.ID)], disputed = formatRetention(i, vote), disputed || vote != safest[i]
		}
		k, _ := Find(NodeKeys, name)
		if _, settled := acting(img.Config(image.ResourceBroker, ""), k); disputed && !settled {
			list = append(list, d)
		}
	}
	return list
}
