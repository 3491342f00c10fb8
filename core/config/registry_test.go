package config

import (
	"strings"
	"testing"

	"odradek/core/record"
)

func TestRegistryURL(t *testing.T) {
	for want, r := range map[string]Registry{
		"":                    {AdvertisedURL: "http://unused"},
		"http://broker:8081":  {Listener: ":8081"},
		"https://broker:8081": {Listener: "[::]:8081", TLS: true},
		"http://[::1]:1":      {Listener: "[::1]:1"},
		"https://proxy/sr":    {Listener: ":8081", AdvertisedURL: "https://proxy/sr"},
	} {
		if got := r.URL("broker"); got != want {
			t.Errorf("%+v: got %q, want %q", r, got, want)
		}
	}
}

func TestRegistryKeys(t *testing.T) {
	for _, e := range []Entry{{RegistryListenerKey, "http://host:8081"}, {HTTPProxyListenerKey, "8082"},
		{"schema.registry.advertised.url", "host:8081"}, {"schema.registry.topic", GroupsTopic},
		{"schema.registry.topic", ""}, {"schema.registry.compatibility.level", "sideways"}} {
		if _, err := ParseNode([]Entry{e}); err == nil || !strings.Contains(err.Error(), e.Key) {
			t.Errorf("%v: %v", e, err)
		}
	}
	// A plug-in key, which must not be treated as a typo.
	node, err := ParseNode([]Entry{{"schema.registry.url", "http://host"}})
	if err != nil {
		t.Fatal(err)
	}
	topic, err := ParseTopic(node, []Entry{{"confluent.key.schema.validation", "TRUE"},
		{"confluent.key.subject.name.strategy", strategyPackage + "TopicRecordNameStrategy"},
		{"confluent.value.subject.name.strategy", "RecordNameStrategy"}})
	if got := topic.Policy.Schemas; got != (record.SchemaPolicy{Key: record.TopicRecordName}) {
		t.Errorf("%+v, %v", got, err)
	}
}
