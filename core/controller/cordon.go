package controller

import (
	"slices"
	"strconv"

	"odradek/core/config"
	"odradek/core/controller/fitness"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// isCordoned reports whether a broker is excluded from new partitions.
func isCordoned(img *image.Image, b *image.Broker) bool {
	return (&fitness.View{Image: img}).Cordoned(b.ID)
}

func allCordoned(id record.NodeID) *Problem {
	return problem(errcode.InvalidReplicaAssignment,
		"The manual partition assignment includes broker %d, but all its log directories are cordoned.", id)
}

// checkCordons validates a change of this broker's cordoned.log.dirs. The broker does this itself, because the
// controller does not have its directory paths.
func (s *State) checkCordons(of resource, changes []change) *Problem {
	for _, c := range changes {
		if image.ResourceType(of.kind) != image.ResourceBroker || c.name != config.CordonedLogDirs || !c.sets() {
			continue
		}
		if of.name == "" {
			return problem(errcode.InvalidRequest, "Cannot update these configs at default cluster level, "+
				"broker id must be specified: [%s]", c.name)
		}
		if err := s.Config.CheckCordoned(*c.value); err != nil {
			return problem(errcode.InvalidRequest, "%v", err)
		}
	}
	return nil
}

// clearDrainSettings returns the records that remove the settings of a broker drain. Otherwise the next broker with the
// same ID would start cordoned and throttled.
func clearDrainSettings(img *image.Image, id record.NodeID) (records []image.Record) {
	name := strconv.Itoa(int(id))
	keys := []string{config.CordonedLogDirs, config.LeaderThrottledRate, config.FollowerThrottledRate}
	for _, e := range img.Config(image.ResourceBroker, name) {
		if slices.Contains(keys, e.Name) {
			records = append(records, &image.ConfigRecord{ResourceType: image.ResourceBroker, ResourceName: name,
				Name: e.Name})
		}
	}
	return records
}
