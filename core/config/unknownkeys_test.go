package config

import (
	"slices"
	"strings"
	"testing"
)

// A server.properties file from Kafka may contain plug-in keys and removed keys, which are logged and ignored.
// Misspelled and security-related keys are rejected.
func TestUnknownKeysAreIgnoredOrRejected(t *testing.T) {
	plugIn := []Entry{{"metric.reporters", "com.linkedin.kafka.cruisecontrol.metricsreporter.CruiseControlMetricsReporter"}, {"cruise.control.metrics.reporter.bootstrap.servers", "h:9092"},
		{"cruise.control.metrics.reporter.ssl.keystore.password", "hunter2"}, {"confluent.support.metrics.enable", "false"}, {"zookeeper.connection.timeout.ms", "18000"},
		{"log.message.format.version", "3.0-IV1"}, {"retention.ms", "5"}, {"process.roles", "broker,controller"}, {"zookeeper.connect", "h:2181"}}
	if _, err := ParseNode(plugIn); err != nil {
		t.Error(err)
	}
	reported := strings.Join(Foreign(plugIn), "\n")
	for _, want := range []string{"cruise.control.metrics.reporter.bootstrap.servers",
		"zookeeper.connection.timeout.ms (removed in Kafka 4: ",
		"retention.ms (a topic property; the broker property is log.retention.ms)"} {
		if !strings.Contains(reported, want) {
			t.Errorf("%q is missing from\n%s", want, reported)
		}
	}
	if strings.Contains(reported, "hunter2") || strings.Contains(reported, "metric.reporters") {
		t.Errorf("the warning reveals too much:\n%s", reported)
	}
	// These entries result from a missing line continuation and from a missing separator.
	broken := []Entry{{`"hunter2";`, ""}, {"ssl.keystore.password;hunter2", ""}}
	if reported := Foreign(broken); strings.Contains(strings.Join(reported, ""), "hunter2") || len(reported) != 2 ||
		len(Hide(broken)) != 0 {
		t.Errorf("logged %q, recorded %v", reported, Hide(broken))
	}
	for key, want := range map[string]string{ // any order: independent cases
		"num.partition": `did you mean "num.partitions"?`, "Num_Partitions": `did you mean "num.partitions"?`, "log.retention.minute": `did you mean "log.retention.minutes"?`,
		"zookeeper.connect": "set process.roles", "ssl.no.such.key": "security plug-in",
		"strimzi.authorization.enabled": "security plug-in",
		"opa.authorizer.url":            "security plug-in",
	} {
		if _, err := ParseNode([]Entry{{key, "x"}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", key, err, want)
		}
	}
}

// Setting a broker property on a topic suggests the topic property.
func TestBrokerKeyOnTopicSuggestsTopicKey(t *testing.T) {
	n, err := ParseNode(nil)
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{"log.retention.ms": "retention.ms", "log.retention.hours": "retention.ms", "log.retention.minutes": "retention.ms", "log.retention.bytes": "retention.bytes",
		"log.roll.hours": "segment.ms", "message.max.bytes": "max.message.bytes", "log.cleaner.min.cleanable.ratio": "min.cleanable.dirty.ratio", "retention.mss": "retention.ms"} { // any order: each by itself
		if err := CheckTopic(n, []Entry{{key, "1"}}); err == nil || !strings.Contains(err.Error(), `"`+want+`"`) {
			t.Errorf("%s: %v does not name %s", key, err, want)
		}
	}
}

// The value of a possible password is hidden, for any listener or plug-in.
func TestSecretValuesAreRedacted(t *testing.T) {
	secret := []string{"ssl.keystore.password", "listener.name.outside.ssl.key.password", "listener.name.outside.plain.sasl.jaas.config", "listener.name.a.b.ssl.truststore.password",
		"listener.name.outside.no.such.key", "rsm.config.aws.secret.access.key", "cruise.control.metrics.reporter.ssl.key.password"}
	plain := []string{"num.partitions", "num.io.threads", "listener.name.outside.ssl.client.auth", "listener.name.outside.max.connections", "super.users"}
	var entries []Entry
	for _, name := range slices.Concat(secret, plain) {
		entries = append(entries, Entry{name, "1"})
		if hidden := Shown(name).Type == Password; hidden != slices.Contains(secret, name) {
			t.Errorf("%s is hidden: %t", name, hidden)
		}
	}
	for _, e := range Hide(entries) {
		if (e.Value == Hidden) != slices.Contains(secret, e.Key) {
			t.Errorf("%s=%s is recorded", e.Key, e.Value)
		}
	}
	if got := Unprotected([]string{"num.io.threads", "ssl.keymanager.algorithm", "principal.builder.class", "listener.name.x.sasl.login.class"}); len(got) != 3 {
		t.Errorf("Unprotected returned %q", got)
	}
}

// A broker never advertises a wildcard host. It registers the machine's host name instead, and rejects a wildcard for
// another node.
func TestWildcardHostIsNeverAdvertised(t *testing.T) {
	for _, c := range []struct {
		entries []Entry
		wants   bool
		want    string
	}{
		{nil, false, "127.0.0.1"},
		{[]Entry{{"listeners", "PLAINTEXT://0.0.0.0:9092"}}, true, "m"},
		{[]Entry{{"listeners", "PLAINTEXT://0.0.0.0:9092"}, {"advertised.listeners", "PLAINTEXT://:9092"}}, true, "m"},
		{[]Entry{{"listeners", "PLAINTEXT://0.0.0.0:9092"}, {"advertised.listeners", "PLAINTEXT://h:0"}}, false, "h"},
		{[]Entry{{"listeners", "PLAINTEXT://:9092"}, {machineKey, "n"}}, false, "n"},
	} {
		n, err := ParseNode(c.entries)
		if err != nil {
			t.Fatal(err)
		}
		e, wants := n.WantsMachine("m")
		if wants {
			if n, err = ParseNode(append(slices.Clone(c.entries), e)); err != nil {
				t.Fatal(err)
			}
		}
		if port := n.Registered()[0].Port; port != 9092 {
			t.Errorf("%v: port %d is registered", c.entries, port)
		}
		if got := n.Registered()[0].Host; wants != c.wants || got != c.want {
			t.Errorf("%v: %q is registered, want %q; wants the machine's name: %t", c.entries, got, c.want, wants)
		}
	}
	for _, host := range []string{"0.0.0.0", "[::]"} {
		if _, err := ParseNode([]Entry{{"advertised.listeners", "PLAINTEXT://" + host + ":9092"}}); err == nil || !strings.Contains(err.Error(), "clients cannot connect to") {
			t.Errorf("%s: %v", host, err)
		}
	}
}

func TestRiskySettingsAreReported(t *testing.T) {
	for _, c := range []struct {
		entries []Entry
		want    string
	}{
		{nil, ""},
		{[]Entry{{"log.dirs", "/data/a"}, {"default.replication.factor", "3"}}, ""},
		{[]Entry{{"log.dirs", "/tmp/kraft-combined-logs"}}, "log.dirs"},
		{[]Entry{{"unclean.leader.election.enable", "TRUE"}}, "unclean.leader.election.enable"},
		{[]Entry{{"log.retention.bytes", "0"}}, "log.retention.bytes"},
		{[]Entry{{"log.retention.ms", "168"}}, "log.retention.ms"},
		{[]Entry{{"default.replication.factor", "3"}, {"min.insync.replicas", "1"}}, "min.insync.replicas"},
	} {
		n, err := ParseNode(c.entries)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, r := range n.Risks() {
			got = append(got, r.Key)
		}
		if strings.Join(got, ",") != c.want {
			t.Errorf("%v risks %v, want %s", c.entries, got, c.want)
		}
	}
}
