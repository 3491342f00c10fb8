package join

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/controller"
	"odradek/core/record"
	"odradek/node/doctor"
)

// kraftVersion is the feature whose level determines whether the voters are stored in the metadata log.
const kraftVersion = "kraft.version"

// checkFeatures compares the cluster's finalized feature levels with those that this release supports.
func (r *Running) checkFeatures() (out []doctor.Finding) {
	defaults, err := config.ParseNode(nil)
	if err != nil {
		panic("invariant: the default configuration is invalid: " + err.Error())
	}
	offered := controller.BrokerRegistration(defaults, r.ID, record.UUID{}, nil, -1).Features
	var supported []string
	for _, name := range slices.Sorted(maps.Keys(r.Levels)) {
		level := r.Levels[name]
		i := slices.IndexFunc(offered, func(f kmsg.BrokerRegistrationRequestFeature) bool { return f.Name == name })
		switch {
		case level == 0:
		case name == kraftVersion: // checkQuorum covers this feature.
		case i < 0:
			out = append(out, failed("features", r.downgradeCommand(name, 0),
				"the cluster has finalized %s %d, but this release does not support that feature",
				name, level))
		case level > offered[i].MaxSupportedVersion:
			out = append(out, failed("features", r.downgradeCommand(name, offered[i].MaxSupportedVersion),
				"the cluster has finalized feature %s at version %d, but this release supports versions %d to %d",
				name, level,
				offered[i].MinSupportedVersion,
				offered[i].MaxSupportedVersion))
		case level < offered[i].MinSupportedVersion:
			out = append(out,
				failed("features", r.kafkaToolCommand("kafka-features", fmt.Sprintf("upgrade --feature %s=%d", name,
					offered[i].MinSupportedVersion)),
					"the cluster has finalized feature %s at version %d, but this release needs at least version %d",
					name, level,
					offered[i].MinSupportedVersion))
		default:
			supported = append(supported, fmt.Sprintf("%s %d", name, level))
		}
	}
	if len(out) == 0 {
		out = append(out,
			passed("features", "this release supports the cluster's feature versions: %s", strings.Join(supported,
				", ")))
	}
	return out
}

// downgradeCommand returns the command that lowers a feature level.
func (r *Running) downgradeCommand(name string, level int16) string {
	return r.kafkaToolCommand("kafka-features",
		fmt.Sprintf("downgrade --feature %s=%d    # if Kafka rejects this, wait for an "+
			"Odradek release that supports the version", name, level))
}

// checkTieredStorage checks whether the cluster uses Kafka's tiered storage.
func (r *Running) checkTieredStorage() []doctor.Finding {
	const topic = "__remote_log_metadata"
	if len(r.partitionsOf(topic)) == 0 {
		return nil
	}
	return []doctor.Finding{failed("tiered",
		r.kafkaToolCommand("kafka-configs", "--alter --entity-type topics --entity-name "+
			"TOPIC --add-config remote.storage.enable=false,remote.log.delete.on.disable=true"+
			"    # for each topic with tiered storage"),
		"the topic %s exists, so the cluster uses tiered storage; Odradek cannot read remote segments", topic)}
}

// partitionsOf returns the partitions of a topic.
func (r *Running) partitionsOf(name string) (out []Partition) {
	for _, p := range r.Partitions {
		if p.Topic == name {
			out = append(out, p)
		}
	}
	return out
}
