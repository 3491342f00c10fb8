package controller

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
)

// checkMinInsync enforces a single min.insync.replicas for all brokers while eligible leader replicas are enabled. A
// replica is eligible because the ISR was too small to commit without it, which is true only if the leader used the
// same minimum as the controller. A per-broker value from an earlier release may be deleted. The error messages are
// Kafka's.
func checkMinInsync(img *image.Image, broker string, before []config.Entry, changes []change) *Problem {
	if img.Feature(image.EligibleLeaders) == 0 {
		return nil
	}
	for _, c := range changes {
		if c.name != config.MinInsync {
			continue
		}
		old, wasSet := find(before, c.name)
		removed := c.op == kmsg.IncrementalAlterConfigOpDelete
		switch {
		case broker == "" && removed:
			return problem(errcode.InvalidConfig, "Cluster-level %s cannot be removed while ELR is enabled.", c.name)
		case broker != "" && !(wasSet && (removed || *c.value == old)):
			return problem(errcode.InvalidConfig, "Broker-level %s cannot be altered while ELR is enabled.", c.name)
		}
	}
	return nil
}

// UniteMinInsync returns the records that give all brokers the same min.insync.replicas, as Kafka does when it enables
// eligible leader replicas. It is needed because an earlier release allowed deleting the cluster-wide value and setting
// per-broker values. The first records empty the ELRs that a lower minimum makes outdated, so every prefix is safe.
// joining holds the registration that follows the records, if there is one.
func (s *State) UniteMinInsync(img *image.Image, joining ...*image.RegisterBrokerRecord) []image.Record {
	if img.Feature(image.EligibleLeaders) == 0 {
		return nil
	}
	records := s.clusterWideMinInsync(img, joining...)
	if len(records) == 0 {
		return nil
	}
	return append(s.EmptyOutdatedELRs(s.newElection(img, records...).img), records...)
}

// minInsyncToStore returns the cluster-wide value that a cluster without one needs, or 0 if it needs none. Brokers of
// Apache Kafka and of earlier releases do not know config.DefaultMinInsync, so they need their own default.
func (s *State) minInsyncToStore(img *image.Image, joining []*image.RegisterBrokerRecord) int {
	value := s.Config.Stated(img, config.MinInsync)
	for b := range img.Brokers() {
		if !image.Offers(b.Features, image.DeletionMarker) {
			value = max(value, 1)
		}
	}
	for _, r := range joining {
		value = max(value, config.StatedIn(r.Features, config.MinInsync))
		if !image.Offers(r.Features, image.DeletionMarker) {
			value = max(value, 1)
		}
	}
	return value
}

func (s *State) clusterWideMinInsync(img *image.Image, joining ...*image.RegisterBrokerRecord) []image.Record {
	var out []image.Record
	set := func(broker string, value *string) {
		out = append(out, &image.ConfigRecord{ResourceType: image.ResourceBroker, ResourceName: broker, Name: config.MinInsync, Value: value})
	}
	if _, ok := find(config.Entries(img, image.ResourceBroker, ""), config.MinInsync); !ok {
		if value := s.minInsyncToStore(img, joining); value > 0 {
			set("", new(strconv.Itoa(value)))
		}
	}
	for _, id := range img.Configured(image.ResourceBroker) { // an unregistered broker can return
		if _, ok := find(config.Entries(img, image.ResourceBroker, id), config.MinInsync); ok && id != "" {
			set(id, nil)
		}
	}
	return out
}

// EmptyOutdatedELRs returns the records that empty the ELR of each partition whose ISR can commit records, which the
// members of the ELR then lack. An earlier release left such partitions if it failed in the middle of a large change of
// min.insync.replicas.
func (s *State) EmptyOutdatedELRs(img *image.Image) (records []image.Record) {
	e := s.newElection(img)
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			if len(p.Elr) == 0 || len(p.Isr) == 0 {
				continue
			}
			if c := e.change(t, i, ask{}); c != nil && c.Elr != nil {
				records = append(records, c)
			}
		}
	}
	return records
}
