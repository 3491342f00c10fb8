package model

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
)

// This file models the replication defaults, which differ from Kafka's (design record 147).

const (
	factorProperty = "default.replication.factor"
	// atMostTag marks a replication factor as an upper limit. Its value is 1 if min.insync.replicas is one too.
	atMostTag = 10_147
)

// DefaultMinISR returns min.insync.replicas of a partition for which nothing sets it.
func DefaultMinISR(replicas int) int {
	if replicas < 3 {
		return 1
	}
	return 2
}

// factorForSize returns three, or the number of brokers that are registered and not cordoned if that is lower.
func factorForSize(img *image.Image) (factor int) {
	for b := range img.Brokers() {
		if !isCordoned(img, b) {
			factor++
		}
	}
	return min(max(factor, 1), 3)
}

// factorOf returns the replication factor of a new topic without an assignment. A cluster with fewer than three
// brokers may be waiting for more, unless it is a single node.
func (r *ruling) factorOf(t *kmsg.CreateTopicsRequestTopic) (int, errcode.Code) {
	factor, stated := int(t.ReplicationFactor), r.decision.Node.Admin.Static[factorProperty]
	_, isLimit := api.Tagged(&t.UnknownTags, atMostTag)
	switch {
	case factor == -1 && stated != "":
		factor, _ = strconv.Atoi(stated)
		return factor, errcode.None
	case factor == -1:
		factor = 3
	case !isLimit:
		return factor, errcode.None
	}
	size := factorForSize(r.image)
	if size < 3 && r.either() {
		return 0, errcode.InvalidReplicationFactor
	}
	return min(factor, size), errcode.None
}

// fitMinISR lowers min.insync.replicas of an internal topic along with its replication factor.
func fitMinISR(t *kmsg.CreateTopicsRequestTopic, configs map[string]string, factor int) {
	flag, isLimit := api.Tagged(&t.UnknownTags, atMostTag)
	value, err := strconv.Atoi(configs[minISRProperty])
	if !isLimit || err != nil {
		return
	}
	if slices.Equal(flag, []byte{1}) {
		factor = DefaultMinISR(factor)
	}
	configs[minISRProperty] = strconv.Itoa(min(value, factor))
}

// setDefault replaces the built-in default of a property in a description.
func setDefault(list []configEntry, name string, value int) {
	for i := range list {
		e := &list[i]
		if e.Name != name {
			continue
		}
		if e.Source == kmsg.ConfigSourceDefaultConfig {
			e.Value = new(strconv.Itoa(value))
		}
		if last := len(e.ConfigSynonyms) - 1; last >= 0 {
			e.ConfigSynonyms[last].Value = new(strconv.Itoa(value))
		}
	}
}

// setBrokerDefaults gives the description of a broker the defaults that a new topic would get.
func (v *view) setBrokerDefaults(list []configEntry) {
	factor, err := strconv.Atoi(v.broker.Admin.Static[factorProperty])
	if err != nil {
		factor = factorForSize(v.image)
	}
	if awaited := v.broker.Admin.AwaitedBrokers; err != nil && awaited != nil {
		factor = min(factor+awaited(v.image), 3)
	}
	setDefault(list, factorProperty, factor)
	setDefault(list, minISRProperty, DefaultMinISR(factor))
}
