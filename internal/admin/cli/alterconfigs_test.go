package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"testing"
	"time"
)

// awaitConfig waits until the broker reports a value, because a change reaches it after the response.
func awaitConfig(t *testing.T, describe, want string) {
	t.Helper()
	deadline := time.Now().Add(time.Minute)
	for !strings.Contains(mustRun(t, "config describe "+describe).stdout, "\t"+want+"\t") {
		if time.Now().After(deadline) {
			t.Fatalf("%s never became %s", describe, want)
		}
	}
}

func TestAlterWarnsBeforeDeletingRecords(t *testing.T) {
	at := " --timeout 1m --bootstrap " + startNodeWith(t, "listeners=PLAINTEXT://127.0.0.1:0", "log.retention.hours=48")
	mustRun(t, "topic create plain"+at)
	mustRun(t, "topic create long -c retention.ms=30d"+at)
	mustRun(t, "topic create short -c retention.ms=1h"+at)
	mustRun(t, "topic create table -c cleanup.policy=compact -c min.compaction.lag.ms=1h"+at)
	for _, c := range [][2]string{
		{"topic alter plain -c retention.ms=1d", "topic plain: retention.ms changes from 2 days to 1 day"},
		{"topic alter plain -c retention.ms=2d", ""},
		{"topic alter long --delete retention.ms", "topic long: retention.ms changes from 30 days to 2 days"},
		{"topic alter short --delete retention.ms", ""},
		{"topic alter table -c retention.ms=1s", ""},
		{"topic alter table --delete min.compaction.lag.ms", "topic table: min.compaction.lag.ms changes from 1 hour"},
		{"config alter -t table --append cleanup.policy=delete", "topic table: cleanup.policy changes"},
		{"config alter --brokers log.retention.ms=1m", "topic plain: retention.ms changes from 2 days to 1 minute"},
		{"config alter --broker 1 log.retention.bytes=1GiB", "topics long, plain, short: retention.bytes changes"},
		{"config alter --brokers log.cleaner.delete.retention.ms=1h", "topic table: delete.retention.ms changes"},
		{"config alter --brokers log.cleanup.policy=compact", "topics long, plain, short: cleanup.policy changes"},
		{"config alter --brokers log.retention.ms=3d", ""},
	} {
		got := mustRun(t, c[0]+" --dry-run"+at).stderr
		got, _, _ = strings.Cut(got, "dry run: ")
		if !strings.Contains(got, c[1]) || strings.Count(got, "\n") != min(len(c[1]), 1) {
			t.Errorf("%s: printed %q, want %q", c[0], got, c[1])
		}
	}
	mustRun(t, "config alter --brokers log.retention.ms=3d"+at)
	awaitConfig(t, "--broker 1 log.retention.ms"+at, "259200000")
	got := mustRun(t, "config alter --brokers --delete log.retention.ms"+at).stderr
	if !strings.Contains(got, "topic plain: retention.ms changes from 3 days to 2 days") {
		t.Errorf("the reset of a default printed %q", got)
	}
	awaitConfig(t, "--topic plain retention.ms"+at, "172800000") // without a terminal, the change is applied
}

func TestAlterAsksOnTerminal(t *testing.T) {
	at := " --timeout 1m --bootstrap " + startNode(t)
	mustRun(t, "topic create orders"+at)
	for _, c := range []struct {
		arguments, reply, stored string
		code                     int
		asks                     bool
	}{
		{"retention.ms=1d", "no\n", "604800000", 1, true},
		{"retention.ms=1d --dry-run", "no\n", "604800000", 0, false},
		{"retention.ms=1d", "yes\n", "86400000", 0, true},
		{"retention.ms=1h --yes", "no\n", "3600000", 0, false},
		{"retention.ms=2h", "no\n", "7200000", 0, false},
	} {
		keyboard, stdin := pty(t)
		if _, err := io.WriteString(keyboard, c.reply); err != nil {
			t.Fatal(err)
		}
		shown, code := onTerminal(t, strings.Fields("topic alter orders -c "+c.arguments+at), stdin, &bytes.Buffer{})
		if code != c.code || strings.Contains(shown, "Type yes") != c.asks {
			t.Fatalf("%+v: exit code %d\n%s", c, code, shown)
		}
		awaitConfig(t, "--topic orders retention.ms"+at, c.stored)
	}
}

func TestApplyMarksChangesThatDeleteRecords(t *testing.T) {
	n := startSecuredNode(t)
	input := func(config string) string {
		return " -f " + writeManifest(t, "{kind: Topic, name: orders, config: {"+config+"}}")
	}
	n.admin("apply"+input("retention.ms: 1d"), 0, "retention.ms=86400000\t(retention.ms: 1 day)")
	n.admin("acl add --allow alice --operation alter-configs --operation describe --topic orders", 0)
	for _, c := range []struct {
		user, config string
		destructive  bool
	}{
		{"admin", "retention.ms: 1s", true}, {"admin", "retention.ms: 2d", false}, {"admin", "", false},
		{"admin", "retention.ms: 1d, cleanup.policy: compact", true},
		{"alice", "retention.ms: 2d", false}, {"alice", "", true}, // alice cannot read the broker's default
	} {
		var plan applyPlanJSON
		out := n.as(c.user, "apply --check -o json"+input(c.config), exitDiffers).stdout
		if err := json.Unmarshal([]byte(out), &plan); err != nil {
			t.Fatal(err)
		}
		if plan.Changes[0].Destructive != c.destructive || (len(plan.Warnings) > 0) != c.destructive {
			t.Errorf("%+v: %s", c, out)
		}
	}
	n.unchanged(func() {
		n.admin("apply"+input("retention.ms: 1s"), exitUsage, "(retention.ms: 1 day -> 1 second)", "--yes")
	})
	n.admin("apply --yes"+input("retention.ms: 1s"), 0, "applied 1 change")

	n.admin("acl add --allow alice --operation alter-configs --cluster", 0)
	n.as("alice", "config alter --brokers log.cleaner.delete.retention.ms=1h", 0, "any topics that ACLs hide")
}

func TestAmbiguousUnitsAreRejected(t *testing.T) {
	at := " --timeout 1m --bootstrap " + startNode(t)
	mustRun(t, "topic create orders"+at)
	const months, bits = "minutes or months", "bits or bytes"
	for _, c := range [][2]string{
		{"topic create other -c retention.ms=6M", months},
		{"topic alter orders -c retention.ms=6M", months},
		{"config alter --brokers log.retention.ms=6M", months},
		{"apply -f " + writeManifest(t, "{kind: Topic, name: a, config: {retention.ms: 6M}}"), months},
		{"consume orders --from -6M", months},
		{"group reset-offsets g --topic orders --by-duration 6M", months},
		{"quota set --user ann --produce 100Mb/s", bits},
		{"apply -f " + writeManifest(t, "{kind: Quota, user: a, limits: {producer_byte_rate: 1Gb}}"), bits},
		{"cluster balance --throttle 100Mb", bits},
	} {
		if r := runLine(t, c[0]+at); r.code != exitUsage || !strings.Contains(r.stderr, c[1]) {
			t.Errorf("%s: exit code %d\n%s", c[0], r.code, r.stderr)
		}
	}
}
