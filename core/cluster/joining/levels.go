package joining

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/controller"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/core/tier"
)

// levelsRemedy returns a remedy that lists the finalized feature levels that this node does not support.
func (j *Joining) levelsRemedy(kraft int16) string {
	if j.Committed.Feature(tier.Feature) > 0 && j.Config.Tier.URL == "" {
		return "the cluster uses tiered storage or backup: set " + config.TierURLKey + " to the same value as on the " +
			"other brokers"
	}
	if j.Committed.Feature(mirror.Feature) > 0 && j.Config.Mirror.Dir == "" {
		return "the cluster uses mirrors: set " + config.MirrorDirKey + ", or delete all mirrors and run odradek " +
			"cluster features downgrade " + mirror.Feature + "=0"
	}
	offered := controller.BrokerRegistration(j.Config, j.ClusterID, record.UUID{}, nil, -1).Features
	var unsupported, supported []string
	classify := func(name string, level int16) {
		i := slices.IndexFunc(offered, func(f kmsg.BrokerRegistrationRequestFeature) bool { return f.Name == name })
		switch {
		case i >= 0 && level >= offered[i].MinSupportedVersion && level <= offered[i].MaxSupportedVersion:
			supported = append(supported, fmt.Sprintf("%s %d", name, level))
		case i >= 0:
			unsupported = append(unsupported, fmt.Sprintf("%s %d (this release supports %d to %d)", name, level,
				offered[i].MinSupportedVersion, offered[i].MaxSupportedVersion))
		default:
			unsupported = append(unsupported,
				fmt.Sprintf("%s %d (this release does not support the feature)", name, level))
		}
	}
	for name, level := range j.Committed.Features() {
		classify(name, level)
	}
	if kraft > 0 {
		classify(image.KRaftFeature, kraft)
	}
	if len(unsupported) == 0 {
		return fmt.Sprintf("this release supports all of the cluster's finalized feature levels (%s): see the log of "+
			"the active controller for details", strings.Join(supported, ", "))
	}
	return fmt.Sprintf("the cluster has finalized %s: run a release that supports that level, or lower the level "+
		"with kafka-features.sh downgrade if Kafka permits the downgrade", strings.Join(unsupported, ", "))
}
