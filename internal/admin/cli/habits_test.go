package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// Flags and commands from Kafka's tools either work, or fail with a hint that names the Odradek equivalent.
func TestKafkaHabits(t *testing.T) {
	at := startNode(t)
	file := filepath.Join(t.TempDir(), "client.properties")
	if err := os.WriteFile(file, []byte("acks=1\nkey.serializer=org.apache.kafka.common.serialization.StringSerializer\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		line, in    string
		code        int
		out, stderr string // expected substrings of stdout and stderr
	}{
		{"topics create --topic orders --partitions 2 --replication-factor 1 --config retention.ms=5000 --bootstrap-server AT", "", 0, "orders\t2\t1", ""},
		{"topic describe --topic orders --bootstrap-server AT", "", 0, "orders\t1\t", ""},
		{"producer --topic orders --broker-list AT --compression-codec zstd --request-required-acks 1 --producer-property linger.ms=0 -p 0", "one\ntwo\n", 0, "", "2 records sent"},
		{"produce --topic orders --bootstrap-server AT --producer.config FILE -p 0", "three\n", 0, "",
			"does not use: key.serializer"},
		{"consumer --topic orders --from-beginning --max-messages 2 --bootstrap-server AT", "", 0, "one\ntwo\n", ""},
		{"consume --topic orders --partition 0 --offset 2 --bootstrap-server AT", "", 0, "three\n", ""},
		{"consume --topic orders --from-beginning --offset 1 --bootstrap-server AT", "", exitUsage, "",
			"cannot be combined"},
		{"group --describe --group readers --bootstrap-server AT", "", exitUsage, "", "odradek group describe"},
		{"consume --topic orders --timeout-ms 500 --bootstrap-server AT", "", exitUsage, "", "--timeout 5s"},
		{"configs alter --entity-type topics --bootstrap-server AT", "", exitUsage, "", "--topic NAME"},
		{"topic --list --bootstrap-server AT", "", exitUsage, "", "odradek topic list"},
		{"topic list --bootstrp AT", "", exitUsage, "", "did you mean --bootstrap?"},
		{"kafka-console-consumer.sh --topic orders", "", exitUsage, "", "odradek consume"},
		{"topic delete --topic orders --if-exists --bootstrap-server AT", "", 0, "orders\n", ""},
	} {
		var out, stderr bytes.Buffer
		typed := strings.NewReplacer("AT", at, "FILE", file).Replace(c.line)
		code := command(t.Context(), strings.Fields(typed), strings.NewReader(c.in), &out, &stderr)
		if code != c.code || !strings.Contains(out.String(), c.out) || !strings.Contains(stderr.String(), c.stderr) {
			t.Errorf("%s: exit code %d, %q\n%s", c.line, code, out.String(), stderr.String())
		}
	}
}

func TestNoCommand(t *testing.T) {
	root := &cobra.Command{Use: "odradek"}
	root.AddCommand(Commands()...)
	for typed, want := range map[string]string{"list": "odradek topic list",
		"kafka-storage.sh": "formats its log directories automatically", "topci": "did you mean odradek topic?",
		"kafka-consumer-groups.sh": "odradek group", "xyzzy": "see odradek --help"} { // any order: independent
		if err := NoCommand(root, typed); !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", typed, err)
		}
	}
}
