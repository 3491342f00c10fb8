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

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

// finding is one entry of the JSON output of odradek doctor.
type finding struct {
	Check  string
	Passed bool `json:"well"`
	Found  string
	Remedy string `json:"do"`
}

// TestOutsideJoinKafka runs odradek doctor --join against Apache Kafka, with Kafka's own configuration file. For a new
// cluster, the command must report no problems, and it must list the finalized feature versions. It must also detect
// that the partition count of __consumer_offsets differs from the configured one.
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
	runDoctor := func(set ...string) (problems []finding, all map[string]finding, code int) {
		t.Helper()
		args := []string{"doctor", "--join", kafka.Address, "-o", "json", filepath.Join(dir, "server.properties")}
		for _, s := range set {
			args = append(args, "--set", s)
		}
		out, err := exec.CommandContext(deadline(t, time.Minute), odradek, args...).Output()
		if exitErr := new(exec.ExitError); errors.As(err, &exitErr) {
			code = exitErr.ExitCode()
		} else if err != nil {
			t.Fatal(err)
		}
		var list []finding
		if err := json.Unmarshal(out, &list); err != nil {
			t.Fatalf("exit code %d, %v: %s", code, err, out)
		}
		all = map[string]finding{}
		for _, f := range list {
			if all[f.Check] = f; !f.Passed {
				problems = append(problems, f)
			}
		}
		return problems, all, code
	}
	problems, all, code := runDoctor()
	if code != 0 || len(problems) > 0 {
		t.Fatalf("findings for a new cluster: %+v, exit code %d", problems, code)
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
	for { // this creates the topic, with the one partition that is configured
		found := kadm.NewClient(client).FindGroupCoordinators(ctx, "g")["g"]
		if found.Err == nil {
			break
		}
		if ctx.Err() != nil {
			t.Fatal(found.Err)
		}
	}
	if problems, _, code = runDoctor(); code != 0 {
		t.Errorf("findings with a matching configuration: %+v", problems)
	}
	problems, _, code = runDoctor("offsets.topic.num.partitions=50")
	if code != 10 || len(problems) != 1 || !strings.Contains(problems[0].Found,
		"__consumer_offsets has 1 partition, but offsets.topic.num.partitions is 50 on this node") ||
		!strings.HasSuffix(problems[0].Remedy, "--set offsets.topic.num.partitions=1") {
		t.Errorf("findings with a different partition count: %+v, exit code %d", problems, code)
	}
}
