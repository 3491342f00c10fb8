package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"odradek/node/configref"
)

func configExplain(args ...string) (string, error) {
	cmd := ConfigExplain()
	var out bytes.Buffer
	cmd.SetOut(&out)
	cmd.SilenceUsage, cmd.SilenceErrors = true, true
	cmd.SetArgs(append([]string{}, args...))
	err := cmd.Execute()
	return out.String(), err
}

func TestConfigExplain(t *testing.T) {
	for key, wants := range map[string][]string{
		"broker.session.timeout.ms": {"Default: 1500", "Kafka's default: 9000", "at least 1", "Dynamic: no"},
		"log.retention.ms":          {"Default: 604800000 Valid values: not 0 Dynamic: yes"},
		"flush.messages": {"(topic property)", "Kafka's default: 9223372036854775807",
			"Broker property: log.flush.interval.messages"},
		"compression.type":                  {"(broker property)", "(topic property)", "(client property)"},
		"consumer.session.timeout.ms":       {"(group property)", "Default: 45000"},
		"super.users":                       {"regardless of ACLs", "Default: (not set)"},
		"recorder.max.bytes":                {"flight recorder", "0 to 4294967296"},
		"listener.name.out.ssl.client.auth": {"mutual TLS", "required, requested, none"},
		"num.io.threads":                    {"Status: ignored"},
		"log.preallocate":                   {"Status: not supported", "the default only"},
		"zookeeper.connect":                 {"Removed in Kafka 4: KRaft"},
	} {
		out, err := configExplain(key)
		for _, want := range wants {
			if err != nil || !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
				t.Errorf("%s: error %v, and %q is not in\n%s", key, err, want, out)
			}
		}
	}
}

func TestConfigExplainJSON(t *testing.T) {
	out, err := configExplain("min.insync.replicas", "-o", "json")
	var got []configref.Property
	if err != nil || json.Unmarshal([]byte(out), &got) != nil || len(got) != 2 ||
		got[0].Scope != configref.Broker || got[1].Scope != configref.Topic || !got[0].Dynamic {
		t.Errorf("error %v, output:\n%s", err, out)
	}
}

func TestConfigExplainRejectsBadInput(t *testing.T) {
	for args, want := range map[string]string{
		"retension.ms":                 `did you mean "retention.ms"?`,
		"KAFKA_NUM_PARTITIONS":         `did you mean "num.partitions"?`,
		"ssl.keystore.password=secret": `unknown configuration key "ssl.keystore.password…"`,
		"":                             "expected one configuration key",
		"acks linger.ms":               "expected one configuration key",
		"acks -o yaml":                 "use -o json",
	} {
		_, err := configExplain(strings.Fields(args)...)
		if !errors.As(err, new(UsageError)) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want a usage error with %q", args, err, want)
		}
	}
}
