package mirrorcmd_test

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/core/image"
	mirrormetrics "odradek/internal/services/mirroring/metrics"
	"odradek/internal/testkit/need"
	"odradek/node/metrics"
)

const authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// awaitMetric waits until the page /metrics has a value for the mirror named m.
func (c *cluster) awaitMetric(name string, value int) {
	c.t.Helper()
	page, _ := metrics.Handlers(c.nodes.Node(1).Node,
		metrics.Bounded{Collector: mirrormetrics.New(c.services[1].Stats)})
	line := fmt.Sprintf("%s{mirror=\"m\"} %d\n", name, value)
	need.Eventually(c.t, line, func() bool {
		w := httptest.NewRecorder()
		page.ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
		return strings.Contains(w.Body.String(), line)
	})
}

func (c *cluster) awaitReported(text string) {
	c.t.Helper()
	need.Eventually(c.t, "the status reports "+text, func() bool {
		_, _, stderr := c.try("mirror status m", "")
		return strings.Contains(stderr, text)
	})
}

func TestCommandsNameEveryKindOfMissingState(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	secured := []string{authorizer, "super.users=User:ANONYMOUS", "share.coordinator.state.topic.num.partitions=1",
		"share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1",
		"default.replication.factor=1"}
	a, b := start(t, "a", 2, secured...), start(t, "b", 1, secured...)
	b.run("topic create erased")
	secrets := t.TempDir()
	password := filepath.Join(secrets, "alice", "password")
	a.check(os.Mkdir(filepath.Dir(password), 0o700))
	a.write(password, "secret-password")
	a.run("user add alice --new-password-file " + password)
	names := []string{"only in this cluster: erased", "alice (SCRAM", "not selected: unselected", "delegation tokens"}
	for line, name := range map[string]string{
		"topic create t -r 2":                                     "min.insync.replicas: t",
		"topic create _schemas":                                   "schemas in _schemas",
		"topic create _connect":                                   "not selected: _connect",
		"topic create fast -c flush.messages=9":                   "flush.messages=9",
		"acl add --allow bob --operation read --topic t":          "for User:bob",
		"quota set --user carol --produce 10MB":                   "for user carol",
		"config alter --brokers max.connections=999":              "max.connections=999",
		"config alter --group w share.auto.offset.reset=earliest": "group w",
	} {
		a.run(line)
		names = append(names, name)
	}
	a.commitOffset("unselected", "t", 0)
	a.produce("t", 0, "job")
	a.run("consume t --share w -n 1")
	names = append(names, "share groups is not copied: w")
	b.mirror(a, "--topic * --group app*")
	for _, name := range names {
		b.awaitReported(name)
	}
	b.awaitMetric("odradek_mirror_gaps", len(names)-1)
	b.expectExit("mirror rejoin m --save unused --source "+a.file, 0, names[0])
	for _, line := range []string{"create m --topic * --group app*", "failover m --dry-run",
		"promote m --idle 10ms --source " + a.file} {
		code, _, stderr := b.try("mirror "+line, "")
		for _, name := range names {
			if code != 0 || !strings.Contains(stderr, name) {
				t.Errorf("%s exits with %d, and must name %q:\n%s", line, code, name, stderr)
			}
		}
	}

	file := filepath.Join(t.TempDir(), "access.yaml")
	b.write(file, a.run("export --scope users=* --scope acls=* --scope quotas=*"))
	b.run("apply -f " + file + " --secrets " + secrets)
	need.Eventually(t, "the warnings end", func() bool {
		gaps := fmt.Sprint(b.status().Gaps)
		return strings.Contains(gaps, "_connect") && !strings.Contains(gaps, "alice") &&
			!strings.Contains(gaps, "bob") && !strings.Contains(gaps, "carol")
	})
}

// Each case fails the status and moves the metric. Only a stopped topic with uncopied records holds offsets back.
func TestBadTopicsAndGroups(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	deny := func(a *cluster, operation, resource string) {
		a.run("acl add --allow * --operation all " + resource)
		a.run("acl add --deny ANONYMOUS --operation " + operation + " " + resource)
	}
	create := func(a *cluster, topic string) {
		a.run("topic create " + topic)
		a.produce(topic, 0, "x y")
	}
	for _, c := range []struct {
		name, reported string
		cause          func(a, b *cluster)
		offset         int64
	}{
		{"unreadable", "copied: new", func(a, _ *cluster) { deny(a, "read", "--topic new"); create(a, "new") }, 3},
		{"undescribed", "copied: new",
			func(a, _ *cluster) { deny(a, "describe-configs", "--topic new"); create(a, "new") }, 3},
		{"collision", "copied: a.b", func(a, b *cluster) { create(b, "a_b"); create(a, "a.b") }, 3},
		{"conflict", "copied: new", func(a, b *cluster) { create(b, "new"); create(a, "new") }, 3},
		{"deleted", "copied: out", func(a, _ *cluster) { a.run("topic delete out") }, 3},
		{"denied group", "OffsetFetch other", func(a, _ *cluster) { deny(a, "describe", "--group other") }, 3},
		{"recreated", "held back: app", func(a, _ *cluster) { a.run("topic delete out"); create(a, "out") }, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, b := start(t, "a", 1, authorizer, "allow.everyone.if.no.acl.found=true"), start(t, "b", 1)
			a.run("topic create in out")
			a.produce("in", 0, "1 2 3")
			a.commitOffset("app", "in", 1)
			a.commitOffset("other", "out", 0)
			b.mirror(a, "--topic *")
			b.sync()
			b.awaitMetric("odradek_mirror_failing", 0)
			c.cause(a, b)
			a.commitOffset("app", "in", 3)
			b.awaitReported(c.reported)
			b.awaitMetric("odradek_mirror_failing", 1)
			need.Eventually(t, "the offset", func() bool { return b.offset("app", "in").Offset == c.offset })
			equal(t, "the offset that the source no longer returns", b.offset("other", "out").Offset, 0)
			if c.offset < 3 {
				b.sync()
				b.run("mirror alter m --exclude out")
				need.Eventually(t, "the released offset", func() bool { return b.offset("app", "in").Offset == 3 })
			}
		})
	}
}

func TestOriginsOfOffsetsSurviveARestart(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	a.produce("t", 0, "1 2 3")
	a.commitOffset("deleted", "t", 2)
	a.commitOffset("moved", "t", 2)
	b.mirror(a, "--topic t")
	b.sync()
	b.commitOffset("moved", "t", 2)
	b.stop(1)
	a.run("group delete deleted")
	a.run("group delete moved")
	b.restart(1)
	b.sync()
	equal(t, "the copy", b.offset("deleted", "t").Offset, -1)
	b.expectExit("mirror promote m --idle 10ms --source "+a.file, 0, "source lacks: moved")
	equal(t, "the client's offset", b.offset("moved", "t").Offset, 2)
}

func TestFailoverOfSchemasSkipsIDs(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t _schemas -c cleanup.policy=compact")
	b.mirror(a, "--topic * --topic _schemas*")
	b.sync()
	for _, topic := range []string{"t", "_schemas"} {
		b.run("mirror failover m -y --topic " + topic)
		_, skips := b.nodes.Node(1).Image().ConfigValue(image.ResourceBroker, "", config.RegistryRestoredKey)
		equal(t, "IDs are skipped after the failover of "+topic, skips, topic == "_schemas")
	}
}
