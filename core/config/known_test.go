package config

import (
	"slices"
	"strings"
	"testing"
)

// shipped is config/server.properties as Apache Kafka 4.3 ships it, without comments.
var shipped = []Entry{
	{"process.roles", "broker,controller"}, {"node.id", "1"}, {"controller.quorum.bootstrap.servers", "localhost:9093"},
	{"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"}, {"inter.broker.listener.name", "PLAINTEXT"},
	{"advertised.listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093"}, {"controller.listener.names", "CONTROLLER"},
	{"listener.security.protocol.map", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL"},
	{"num.network.threads", "3"}, {"num.io.threads", "8"}, {"socket.send.buffer.bytes", "102400"}, {"socket.receive.buffer.bytes", "102400"},
	{"socket.request.max.bytes", "104857600"}, {"log.dirs", "/tmp/kraft-combined-logs"}, {"num.partitions", "1"}, {"num.recovery.threads.per.data.dir", "1"},
	{"offsets.topic.replication.factor", "1"}, {"share.coordinator.state.topic.replication.factor", "1"}, {"share.coordinator.state.topic.min.isr", "1"},
	{"transaction.state.log.replication.factor", "1"}, {"transaction.state.log.min.isr", "1"}, {"log.flush.interval.messages", "10000"},
	{"log.flush.interval.ms", "1000"}, {"log.retention.hours", "168"}, {"log.retention.bytes", "1073741824"}, {"log.segment.bytes", "1073741824"},
	{"log.retention.check.interval.ms", "300000"},
}

func TestKafkasOwnFileIsAccepted(t *testing.T) {
	n, err := ParseNode(shipped)
	if err != nil {
		t.Fatal(err)
	}
	if len(n.Listeners) != 1 || n.Listeners[0] != (Listener{"PLAINTEXT", "", 9092}) || n.Advertised[0].Host != "localhost" {
		t.Errorf("listens on %+v, advertises %+v: the controller's are left out", n.Listeners, n.Advertised)
	}
	if n.Topic.RetentionMs != 168*3_600_000 || n.Topic.FlushMessages != 10000 {
		t.Errorf("topics get %+v", n.Topic)
	}
	if inert := Inert(shipped); !slices.Contains(inert, "num.io.threads") || slices.Contains(inert, "log.retention.hours") {
		t.Errorf("without effect: %v", inert)
	}
}

// Our keys are Kafka's, with its types and defaults, but for those named here.
func TestKeysAreKafkas(t *testing.T) {
	ours := []string{LeaderThrottledRate, FollowerThrottledRate, AlterLogDirsRate, // Kafka has these in the metadata alone
		// Two are of Kafka's authorizer.
		"admin.listener", "cluster.color", "cluster.name", "log.scrub.days", IgnoreCase, machineKey,
		"allow.everyone.if.no.acl.found", "super.users", largeGroupKey, firstEpochKey}
	ours = append(ours, "client.telemetry.enable", telemetryEndpointKey, LimitScale, DeletionPausedKey, WriteBehindKey)
	ours = append(ours, "producer.id.min.retention.ms", "producer.state.max.bytes", alternateDelegationKey)
	ours = append(ours, DemotedKey, DemotionEnableKey, DemotionSlowKey, HealingDelayKey, HealingGoalsKey)
	ours = append(ours, HealingExcludedBrokersKey, HealingExcludedTopicsKey, HealingModeKey, HealingOverridesKey)
	differ := map[string]string{
		"sasl.login.read.timeout.ms": "a provider that does not answer must not hold a login for ever",
		"listeners":                  "only this machine unless told otherwise", "log.dir": "./odradek-data, by the command", "node.id": "a node needs no configuration",
		"process.roles": "a node needs no configuration", "log.flush.interval.messages": "durable", "log.segment.delete.delay.ms": "see its key",
		"queued.max.request.bytes": "everything has a limit", "socket.receive.buffer.bytes": "faster by a tenth, and the system bounds it", "socket.send.buffer.bytes": "readers get a third more, for less processor time",
		"socket.connection.setup.timeout.ms": "decision 8", "socket.connection.setup.timeout.max.ms": "decision 8",
		"broker.heartbeat.interval.ms": "decision 8", "broker.session.timeout.ms": "decision 8",
		"controller.quorum.fetch.timeout.ms": "decision 8", "group.consumer.heartbeat.interval.ms": "members hear of partitions with their next heartbeat", "group.consumer.min.heartbeat.interval.ms": "likewise",
		"log.retention.ms": "log.retention.hours' default", "log.roll.ms": "log.roll.hours' default", "log.roll.jitter.ms": "log.roll.jitter.hours' default",
		"log.flush.interval.ms": "log.flush.scheduler.interval.ms' default", "listener.security.protocol.map": "the order of a map",
	}
	differ["follower.fetch.last.tiered.offset.enable"] = "a new replica copies about one segment"
	ourFamilies := []string{"authorizer.groups.", "backup.", "http.proxy.", "mirror.", "schema.registry.", "tier.",
		"topic.policy.", "iceberg.", AuthorizerEnableKey}
	kafkas := map[string][]string{}
	for line := range strings.Lines(kafkaKeys) {
		if fields := strings.Fields(line); len(fields) > 1 {
			kafkas[fields[0]] = fields[1:]
		}
	}
	if len(kafkas) < 300 {
		t.Fatalf("%d keys of Kafka's", len(kafkas))
	}
	for i := range NodeKeys {
		k := &NodeKeys[i]
		kafka, ok := kafkas[k.Name]
		if !ok {
			if !slices.Contains(ours, k.Name) && !inList(ourFamilies, k.Name) {
				t.Errorf("%s is no key of Kafka's", k.Name)
			}
			continue
		}
		kind, _, _ := strings.Cut(kafka[0], ":")
		if want := typesByName[kind]; k.Type != want && !(k.Type == Double && want == Number) {
			t.Errorf("%s is of type %d, Kafka's is %s", k.Name, k.Type, kafka[0])
		}
		def := ""
		if len(kafka) > 1 && kafka[1] != "null" {
			def = kafka[1]
		}
		if _, may := differ[k.Name]; k.Default != def && !may {
			t.Errorf("%s has the default %q, Kafka's is %q", k.Name, k.Default, def)
		}
	}
}

func TestCoarserUnits(t *testing.T) {
	for _, c := range []struct {
		given []Entry
		ms    int64
		name  string // the synonym that counts
	}{
		{[]Entry{{"log.retention.hours", "2"}}, 7_200_000, "log.retention.hours"},
		{[]Entry{{"log.retention.hours", "2"}, {"log.retention.minutes", "3"}}, 180_000, "log.retention.minutes"},
		{[]Entry{{"log.retention.ms", "5"}, {"log.retention.minutes", "3"}}, 5, "log.retention.ms"},
		{[]Entry{{"log.retention.hours", "-1"}}, -1, "log.retention.hours"},
		{nil, 604_800_000, "log.retention.ms"},
	} {
		n, err := ParseNode(c.given)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range TopicSettings(n, nil) {
			if s.Key.Name == "retention.ms" && s.Synonyms[0].Name != c.name {
				t.Errorf("%v: retention.ms comes from %s", c.given, s.Synonyms[0].Name)
			}
		}
		if n.Topic.RetentionMs != c.ms {
			t.Errorf("%v: retention.ms is %d", c.given, n.Topic.RetentionMs)
		}
	}
}

// Kafka's scheduler flushes relaxed topics as often as it runs, unless another time is given.
func TestFlushScheduler(t *testing.T) {
	for _, c := range []struct {
		given []Entry
		ms    int64
	}{{[]Entry{{"log.flush.scheduler.interval.ms", "1000"}}, 1000}, {[]Entry{{"log.flush.scheduler.interval.ms", "1000"}, {"log.flush.interval.ms", "50"}}, 50}} {
		if n, err := ParseNode(c.given); err != nil || n.Topic.FlushMs != c.ms {
			t.Errorf("%v: flush.ms is %d, %v", c.given, n.Topic.FlushMs, err)
		}
	}
}

// TestControllerWithItsBrokersKeys: compose files give controllers the keys of their brokers, too.
func TestControllerWithItsBrokersKeys(t *testing.T) {
	own := []Entry{{"process.roles", "controller"}, {"node.id", "1"},
		{"controller.quorum.voters", "1@h:9093,2@i:9093,3@j:9093"}, {"controller.listener.names", "CONTROLLER"},
		{"listeners", "CONTROLLER://:9093"}}
	for _, of := range []Entry{{"inter.broker.listener.name", "PLAINTEXT"},
		{"security.inter.broker.protocol", "PLAINTEXT"}, {"group.initial.rebalance.delay.ms", "0"},
		{"advertised.listeners", "CONTROLLER://h:9093"}} {
		if n, err := ParseNode(append(slices.Clone(own), of)); err != nil || n.InterBroker != "" {
			t.Errorf("%s: %v", of.Key, err)
		}
	}
	brokers := append(slices.Clone(own), Entry{"process.roles", "broker"}, Entry{"node.id", "4"},
		Entry{"listeners", "PLAINTEXT://:9092"}, Entry{"inter.broker.listener.name", "INNER"})
	if _, err := ParseNode(brokers); err == nil {
		t.Error("a broker has no listener of that name, and starts")
	}
}
