package scenario

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core/contract"
)

// NodeOptions are the options of one node.
type NodeOptions struct {
	Voter, Broker bool
	SkewMs        int64
	// Kafkas makes the broker behave like an Apache Kafka broker: it sends heartbeats at Kafka's longer interval, and
	// does not identify itself as Odradek.
	Kafkas bool
}

func (o *NodeOptions) line() string {
	line := fmt.Sprintf("roles=%s skew=%dms", o.Roles(), o.SkewMs)
	if o.Kafkas {
		line += " with Apache Kafka's heartbeat timing"
	}
	return line
}

func (o *NodeOptions) Roles() string {
	var roles []string
	if o.Broker {
		roles = append(roles, "broker")
	}
	if o.Voter {
		roles = append(roles, "controller")
	}
	return strings.Join(roles, ",")
}

// generateKafkaTiming gives one broker Apache Kafka's heartbeat timing in a quarter of the seeds.
func generateKafkaTiming(o *Options) {
	rng := Source(o.Seed, ForKafkas)
	if i := rng.IntN(len(o.Nodes)); rng.IntN(4) == 0 && o.Nodes[i].Broker {
		o.Nodes[i].Kafkas = true
	}
}

// KafkaHeartbeatTiming returns Apache Kafka's default heartbeat interval and session timeout.
func KafkaHeartbeatTiming() []contract.KeyValue {
	return []contract.KeyValue{{Key: "broker.heartbeat.interval.ms", Value: "2000"},
		{Key: "broker.session.timeout.ms", Value: "9000"}}
}

// Session returns the value of broker.session.timeout.ms.
func (o *Options) Session() Time {
	ms := int64(1500)
	for _, kv := range o.Node {
		if kv.Key == "broker.session.timeout.ms" {
			ms, _ = strconv.ParseInt(kv.Value, 10, 64)
		}
	}
	return Time(ms) * Millisecond
}
