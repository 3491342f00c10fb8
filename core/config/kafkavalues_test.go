package config

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// verdict is Apache Kafka's result for one value of a key.
type verdict struct {
	of, key, value, read string // of is "node" or "topic"; read is the value as Kafka normalizes it
	accepted             bool
}

var quotedValue = regexp.MustCompile(`("(?:[^"\\]|\\.)*")(?:=("(?:[^"\\]|\\.)*"))?`)

// kafkaVerdicts reads the values that Kafka accepts and rejects from testdata/kafka-values.txt, which
// scripts/kafka-keys writes.
func kafkaVerdicts(t *testing.T) (out []verdict) {
	t.Helper()
	text, err := os.ReadFile("testdata/kafka-values.txt")
	if err != nil {
		t.Fatal(err)
	}
	unquote := func(s string) string {
		value, err := strconv.Unquote(s)
		if err != nil {
			t.Fatalf("%s: %v", s, err)
		}
		return value
	}
	var of, key string
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if !strings.HasPrefix(line, " ") {
			of, key = fields[0], fields[1]
			continue
		}
		for _, m := range quotedValue.FindAllStringSubmatch(line, -1) {
			v := verdict{of, key, unquote(m[1]), unquote(m[1]), fields[0] == "takes"}
			if m[2] != "" {
				v.read = unquote(m[2])
			}
			out = append(out, v)
		}
	}
	return out
}

// singleNodeConfig is the configuration with which the Kafka results were generated.
var singleNodeConfig = []Entry{{"process.roles", "broker,controller"}, {"node.id", "1"}, {"log.dir", "/data"},
	{"listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093"},
	{"controller.listener.names", "CONTROLLER"}, {"controller.quorum.voters", "1@localhost:9093"}}

// documentedExceptions returns the keys that kafka-values.md documents under a heading. A trailing * matches any
// suffix.
func documentedExceptions(t *testing.T, heading string) map[string]bool {
	t.Helper()
	text, err := os.ReadFile("kafka-values.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, ok := strings.Cut(string(text), "\n### "+heading+"\n")
	if section, _, _ = strings.Cut(section, "\n#"); !ok {
		t.Fatalf("kafka-values.md has no heading %q", heading)
	}
	names := map[string]bool{}
	for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(section, -1) {
		names[m[1]] = false
	}
	return names
}

// covers reports whether any of the names matches key, and marks those that do.
func covers(names map[string]bool, key string) (found bool) {
	for name := range names { // any order: every name is checked
		if prefix, any := strings.CutSuffix(name, "*"); name == key || any && strings.HasPrefix(key, prefix) {
			names[name], found = true, true
		}
	}
	return found
}

// Odradek accepts, rejects and normalizes the same values as Apache Kafka. The exceptions are documented in
// kafka-values.md.
func TestValueValidationMatchesKafka(t *testing.T) {
	topics, err := ParseNode(singleNodeConfig)
	if err != nil {
		t.Fatal(err)
	}
	rejected, accepted := documentedExceptions(t, "Values that only Kafka accepts"),
		documentedExceptions(t, "Values that only Odradek accepts")
	verdicts := kafkaVerdicts(t)
	for _, v := range verdicts {
		k, _ := Known(v.key)
		if v.of == "topic" {
			k, _ = Find(TopicKeys, v.key)
		}
		if k == nil {
			t.Errorf("%s %s is not known", v.of, v.key)
			continue
		}
		if v.of == "node" {
			_, err = ParseNode(append(slices.Clone(singleNodeConfig), Entry{v.key, v.value}))
		} else {
			err = CheckTopic(topics, []Entry{{v.key, v.value}})
		}
		switch read := k.Read(v.value); {
		case v.accepted && err != nil && !covers(rejected, v.key):
			t.Errorf("%s %s=%q is accepted by Kafka, and rejected here: %v", v.of, v.key, v.value, err)
		case !v.accepted && err == nil && !covers(accepted, v.key):
			t.Errorf("%s %s=%q is rejected by Kafka, and accepted here", v.of, v.key, v.value)
		case v.accepted && err == nil && k.Type != Password && read != v.read:
			t.Errorf("%s %s=%q is read as %q, by Kafka as %q", v.of, v.key, v.value, read, v.read)
		}
	}
	if len(verdicts) < 5000 {
		t.Errorf("only %d values were compared", len(verdicts))
	}
	for _, names := range []map[string]bool{rejected, accepted} {
		for name, used := range names { // any order: independent cases
			if !used {
				t.Errorf("kafka-values.md explains %s, which no longer differs from Kafka", name)
			}
		}
	}
}
