package config

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/image"
	"odradek/core/record"
)

// This file defines how a topic is replicated if no setting specifies that (design record 147).

const (
	// ReplicationFactorKey is the property that sets Node.ReplicationFactor.
	ReplicationFactorKey = "default.replication.factor"
	// UsualReplicas is the default replication factor in a cluster that has enough brokers.
	UsualReplicas = 3

	// brokerRoleFeature marks the registration of a controller that is also a broker.
	brokerRoleFeature = "odradek.broker"
)

// DefaultMinInsync returns min.insync.replicas for a partition if no setting specifies it. The partition then stays
// writable while one replica is down.
func DefaultMinInsync(replicas int) int {
	if replicas >= UsualReplicas {
		return 2
	}
	return 1
}

// MinInsyncFor returns min.insync.replicas for a partition. replicas omits those that a reassignment is adding.
func (t *Topic) MinInsyncFor(replicas int) int {
	if t.MinInsyncUnset {
		return DefaultMinInsync(replicas)
	}
	return int(t.MinInsync)
}

// ReplicationFeatures returns the features with which a broker registers the replication defaults that it states.
func (n *Node) ReplicationFeatures() (features []image.FeatureRange) {
	for _, key := range []string{ReplicationFactorKey, MinInsync} {
		if value := n.ownNumber(key); value > 0 {
			features = append(features, image.FeatureRange{Name: statedPrefix + key + "=" + strconv.Itoa(value)})
		}
	}
	return features
}

// ownNumber returns the value of a key in the node's configuration, or 0 if that omits the key.
func (n *Node) ownNumber(key string) int {
	text, _ := lookup(n.given, key)
	value, _ := strconv.Atoi(strings.TrimSpace(text))
	return value
}

// StatedIn returns the value of a replication default in a broker's registration, or 0 if there is none.
func StatedIn(features []image.FeatureRange, key string) int {
	for _, f := range features {
		if text, ok := strings.CutPrefix(f.Name, statedPrefix+key+"="); ok {
			value, _ := strconv.Atoi(text)
			return max(value, 0)
		}
	}
	return 0
}

// Stated returns the value of a replication default in this node's configuration, or else the highest one that a
// registered broker states. It returns 0 if all of them omit the key.
func (n *Node) Stated(img *image.Image, key string) (value int) {
	if own := n.ownNumber(key); own > 0 {
		return own
	}
	for b := range img.Brokers() {
		value = max(value, StatedIn(b.Features, key))
	}
	return value
}

// RoleFeatures returns the features with which a controller announces that it will also register as a broker.
func (n *Node) RoleFeatures() []image.FeatureRange {
	if !n.Broker {
		return nil
	}
	return []image.FeatureRange{{Name: brokerRoleFeature, Max: 1}}
}

// AwaitedBrokers returns the voters that are expected to register as brokers, but have not done so. A voter that has
// never started is assumed to have the roles of this node, if this node is a voter.
func (n *Node) AwaitedBrokers(img *image.Image, voters []record.NodeID) []record.NodeID {
	controllersRegister := img.Feature(image.MetadataVersion) >= image.MetadataVersionControllers
	return slices.DeleteFunc(slices.Clone(voters), func(id record.NodeID) bool {
		if _, isRegistered := img.Broker(id); isRegistered {
			return true
		}
		if c := img.Controller(id); c != nil {
			return !image.Offers(c.Features, brokerRoleFeature)
		}
		return !n.Broker || !n.Controller || !controllersRegister
	})
}

// DefaultFactor returns the replication factor of a topic that is created without one, once the cluster has formed.
func (n *Node) DefaultFactor(img *image.Image, voters []record.NodeID) int16 {
	if stated := n.Stated(img, ReplicationFactorKey); stated > 0 {
		return int16(stated)
	}
	return n.FactorForSize(img, voters)
}

// FactorForSize returns the replication factor that suits the number of brokers, including those that are down or
// have yet to start.
func (n *Node) FactorForSize(img *image.Image, voters []record.NodeID) int16 {
	brokers := len(n.AwaitedBrokers(img, voters)) + PlaceableBrokers(img)
	return int16(min(max(brokers, 1), UsualReplicas))
}

// PlaceableBrokers counts the registered brokers that are not cordoned.
func PlaceableBrokers(img *image.Image) (n int) {
	for b := range img.Brokers() {
		if !IsCordoned(img, b.ID) {
			n++
		}
	}
	return n
}

// IsCordoned reports whether an operator has excluded a broker from new replicas. The broker's dynamic configuration
// takes effect before its next heartbeat, and under metadata versions that do not record cordoned directories.
func IsCordoned(img *image.Image, id record.NodeID) bool {
	b, ok := img.Broker(id)
	value, _ := img.ConfigValue(image.ResourceBroker, strconv.Itoa(int(id)), CordonedLogDirs)
	return ok && b.TakesNothing() || strings.TrimSpace(value) == All
}

// ShowDefault replaces the built-in default of a setting whose default depends on the topic or the cluster.
func ShowDefault(settings []Setting, key string, value int) {
	for i := range settings {
		if s := &settings[i]; s.Key.Name == key {
			s.Synonyms[len(s.Synonyms)-1].Value = strconv.Itoa(value)
		}
	}
}
