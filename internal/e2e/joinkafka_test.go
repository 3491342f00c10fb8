package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/checks/need"
	"odradek/internal/e2e/brokers"
)

// finding is one of odradek doctor's, as it prints it.
type finding struct {
	Check     string
	Well      bool
	Found, Do string
}

// TestOutsideJoinKafka has odradek doctor --join look at Apache Kafka with Kafka's own configuration: of a fresh cluster nothing stands in the way, and what is only finalized has its advice.
// Where __consumer_offsets has another number of partitions than the configuration, that is found.
func TestOutsideJoinKafka(t *testing.T) {
	need.Long(t)
	t.Parallel()
	classpath := java(t)
	odradek, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	kafka, err := brokers.StartKafka(classpath, dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer kafka.End()
	look := func(set ...string) (wrong []finding, all map[string]finding, code int) {
		t.Helper()
		args := []string{"doctor", "--join", kafka.Address, "-o", "json", filepath.Join(dir, "server.properties")}
		for _, s := range set {
			args = append(args, "--set", s)
		}
		out, err := exec.CommandContext(deadline(t, time.Minute), odradek, args...).Output()
		if ended := new(exec.ExitError); errors.As(err, &ended) {
			code = ended.ExitCode()
		} else if err != nil {
			t.Fatal(err)
		}
		var list []finding
		if err := json.Unmarshal(out, &list); err != nil {
			t.Fatalf("exit code %d, %v: %s", code, err, out)
		}
		all = map[string]finding{}
		for _, f := range list {
			if all[f.Check] = f; !f.Well {
				wrong = append(wrong, f)
			}
		}
		return wrong, all, code
	}
	wrong, all, code := look()
	if code != 0 || len(wrong) > 0 {
		t.Fatalf("of a fresh cluster it says %+v, exit code %d", wrong, code)
	}
	for check, want := range map[string]string{"features": "metadata.version 33", "directories": brokers.ClusterID,
		"node.id": kafka.Address} {
		if !strings.Contains(all[check].Found, want) {
			t.Errorf("%s: %q is not in %+v", check, want, all[check])
		}
	}
	if !strings.Contains(all["features"].Found, "streams.version 1") {
		t.Errorf("%+v", all["features"])
	}

	client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Address))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for { // which makes the topic, with the one partition that Kafka's configuration says
		found := kadm.NewClient(client).FindGroupCoordinators(ctx, "g")["g"]
		if found.Err == nil {
			break
		}
		if ctx.Err() != nil {
			t.Fatal(found.Err)
		}
	}
	if wrong, _, code = look(); code != 0 {
		t.Errorf("with the configuration by which the topic was made it says %+v", wrong)
	}
	wrong, _, code = look("offsets.topic.num.partitions=50")
	if code != 10 || len(wrong) != 1 || !strings.Contains(wrong[0].Found,
		"__consumer_offsets has 1 partition, but offsets.topic.num.partitions is 50 on this node") ||
		!strings.HasSuffix(wrong[0].Do, "--set offsets.topic.num.partitions=1") {
		t.Errorf("with another number it says %+v, exit code %d", wrong, code)
	}
}
