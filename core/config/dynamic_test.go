package config

import (
	"maps"
	"testing"

	"odradek/core/image"
)

// Topic defaults follow the precedence of each key's sources, regardless of which node computes them.
func TestTopicDefaultsFollowDynamicConfigs(t *testing.T) {
	n, err := ParseNode([]Entry{{"log.retention.hours", "2"}, {"log.flush.interval.messages", "5"}, {"min.insync.replicas", "2"}})
	if err != nil {
		t.Fatal(err)
	}
	entry := func(key, value string) []image.ConfigEntry {
		return []image.ConfigEntry{{Name: key, Value: value}}
	}
	for _, d := range []dynamic{
		{},
		{own: entry("log.retention.ms", "-7"), cluster: entry("log.retention.ms", "9")},
		{own: entry("log.retention.ms", "no number"), cluster: entry("log.retention.ms", "9")},
		{own: entry("min.insync.replicas", "3"), cluster: entry("min.insync.replicas", "4"), eligible: true},
		{own: entry("min.insync.replicas", "3")},
		{cluster: entry("log.flush.interval.messages", " 1 ")},
		{cluster: entry("num.partitions", "3")},
	} {
		next := n.with(d)
		want, err := next.defaults()
		if err != nil {
			t.Fatal(err)
		}
		if !maps.Equal(next.topicDefaults.set, want.set) {
			t.Errorf("%+v: topics get %v, want %v", d, next.topicDefaults.set, want.set)
		}
		if next.FlushesEach() {
			t.Errorf("%+v overrides the node's static flush setting", d)
		}
	}
}

func BenchmarkAt(b *testing.B) {
	n, err := ParseNode(nil)
	if err != nil {
		b.Fatal(err)
	}
	d := dynamic{cluster: []image.ConfigEntry{{Name: "log.retention.ms", Value: "9"}}}
	b.ReportAllocs()
	for b.Loop() {
		n.with(d)
	}
}

// Kafka's dynamic broker properties are accepted, and take effect if they are implemented. Properties that would weaken
// security are rejected.
func TestDynamicBrokerProperties(t *testing.T) {
	set := func(key, value string) error { return CheckBrokerChange(nil, []Entry{{key, value}}) }
	accepted := map[string]string{"log.cleaner.backoff.ms": "15001", "sasl.kerberos.min.time.before.relogin": "58000",
		"num.io.threads": "9", "log.cleaner.threads": "2"}
	for key, value := range accepted { // any order: independent cases
		if err := set(key, value); err != nil {
			t.Error(err)
		}
	}
	for key, value := range map[string]string{"num.io.threads": "0", "advertised.listeners": "PLAINTEXT://h:1",
		"ssl.keystore.location": "/k", "super.users": "User:a", "process.roles": "broker", "nobody.knows": "1"} {
		if err := set(key, value); err == nil {
			t.Errorf("%s=%s is accepted", key, value)
		}
	}
	n, err := ParseNode([]Entry{{"producer.id.expiration.ms", "5"}, {"log.cleaner.backoff.ms", "7"}})
	if err != nil {
		t.Fatal(err)
	}
	changed := n.with(dynamic{cluster: []image.ConfigEntry{{Name: "log.cleaner.backoff.ms", Value: "9"},
		{Name: "num.io.threads", Value: "4"}}, own: []image.ConfigEntry{{Name: "log.cleaner.backoff.ms", Value: "11"}}})
	if changed.Cleaner.BackoffMs != 11 || changed.ProducerExpirationMs != 5 || !changed.Cleaner.Enabled {
		t.Errorf("the effective settings are %+v, %d", changed.Cleaner, changed.ProducerExpirationMs)
	}
	if again := changed.with(dynamic{}); again.Cleaner != n.Cleaner {
		t.Errorf("after the revert: %+v, was %+v", again.Cleaner, n.Cleaner)
	}
	shown := 0
	for _, s := range NodeSettings(changed) {
		if s.Key.Name == "num.io.threads" && s.Value() == "4" && s.Source() == FromBrokerDefault && !s.ReadOnly {
			shown++
		}
	}
	if shown != 1 {
		t.Errorf("num.io.threads is shown %d times", shown)
	}
}
