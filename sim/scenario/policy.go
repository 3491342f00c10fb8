package scenario

import (
	"strings"

	"odradek/core/base/prng"
	"odradek/core/config"
)

// addTopicPolicy adds probers, and a topic policy that some of their requests break.
func addTopicPolicy(rng *prng.Source, o *Options) {
	o.Probers = true
	o.set(config.PolicyExemptKey, `.{1,7}|.{9,}|[^p].*`) // all names but those of the admin probers
	o.set(config.PolicyNameKey, Pick(rng, `probed.*`, `probed.a|probed`))
	o.set(config.PolicyRulesKey, strings.Join([]string{Pick(rng, "partitions<=2", "partitions>=2", "partitions<=1"),
		Pick(rng, "replication.factor<=1", "replication.factor<=2", "replication.factor>=2"),
		Pick(rng, "retention.ms<=604800000", "max.message.bytes>=5001", "cleanup.policy=delete")}, ","))
}
