package cli

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"odradek/internal/testkit/streamstest"
)

// hookedWriter calls a function before its first write.
type hookedWriter struct {
	hook func()
	text strings.Builder
}

func (w *hookedWriter) Write(data []byte) (int, error) {
	if hook := w.hook; hook != nil {
		w.hook = nil
		hook()
	}
	return w.text.Write(data)
}

// exportDuring fills a topic, and calls event when the export has written its first record. An export reads at most two
// fetch responses ahead, and each response has one record.
func exportDuring(s schemaShell, topic string, event func(fill func())) (code int, exported, log string) {
	fill := func() {
		large := `{"partition":0,"value":"` + strings.Repeat("x", 270_000) + "\"}\n"
		s.run("topic create "+topic+" -p 2", 0)
		s.eventuallyPrints("topic offsets "+topic, "\t1\t0\t")
		s.run("topic import "+topic+" < "+strings.Repeat(large, 6)+
			strings.Repeat(`{"partition":1,"value":"v"}`+"\n", 3), 0)
	}
	fill()
	stdout, stderr := &hookedWriter{hook: func() { event(fill) }}, &strings.Builder{}
	code = command(s.Context(), []string{"topic", "export", topic, "-X", "max.partition.fetch.bytes=1", "--timeout=2m"},
		strings.NewReader(""), stdout, stderr)
	return code, exportedPositions(stdout.text.String()), stderr.String()
}

func testChangesDuringAnExport(s schemaShell) {
	deleting := func(arguments string) func(func()) {
		return func(func()) { s.run("topic delete-records --yes "+arguments, 0) }
	}
	code, exported, log := exportDuring(s, "later", deleting("later:1 --before 2"))
	if code != 0 || exported != "0:0 0:1 0:2 0:3 0:4 0:5 1:2" || !strings.Contains(log, "offsets 0 to 1 of later-1") {
		s.Errorf("deletion in a later partition: exit code %d, records %s\n%s", code, exported, log)
	}
	code, exported, log = exportDuring(s, "current", deleting("current:0 --before 5"))
	if code != exitFailed || strings.Contains(exported, "0:5") || !strings.Contains(log, "deleted during the export") {
		s.Errorf("deletion in the current partition: exit code %d, records %s\n%s", code, exported, log)
	}
	code, _, log = exportDuring(s, "replaced", func(fill func()) {
		s.run("topic delete replaced", 0)
		fill()
	})
	if code == 0 || !strings.Contains(log, "the export is incomplete") {
		s.Errorf("replaced topic: exit code %d\n%s", code, log)
	}
}

func testImportLimits(s schemaShell) {
	s.run("topic create limited -c max.message.bytes=1000 -c message.timestamp.before.max.ms=1d", 0)
	const small = `{"value":"0123456789012345678901234567890123456789"}` + "\n"
	sized := func(n int) string { return `{"value":"` + strings.Repeat("x", n) + `"}` }
	dated := func(d time.Duration) string {
		return fmt.Sprintf(`{"value":"v","timestamp":%d}`, time.Now().Add(d).UnixMilli())
	}
	const largest = 930 // allow 70 bytes for the batch and record headers
	for line, want := range map[string]string{sized(largest + 1): "max.message.bytes",
		dated(2 * time.Hour): "message.timestamp.after.max.ms", dated(-25 * time.Hour): "timestamp.before.max.ms"} {
		s.write("limited.jsonl", small+line+"\n"+small)
		s.run("topic import limited limited.jsonl", exitUsage, "line 2: ", want, "nothing was imported")
	}
	s.prints("topic export limited", "")
	s.run("topic import limited < "+strings.Repeat(small, 100)+sized(largest)+"\n"+`{"value":"v","timestamp":-1}`, 0,
		"102 records imported")
	s.run("topic import limited -X compression.type=gzip < "+sized(5000), 0, "1 record imported")
	s.run("topic import limited -n 5 < "+small+small+"{", exitUsage, "identical input with --skip-lines 2 -n 3")
	for _, command := range []string{"export source", "import limited --dry-run"} {
		s.run("topic "+command+" --until 1769860800", 0, "@1769860800000")
	}
}

func testDeletionGuards(s schemaShell) {
	s.run("topic create guarded", 0)
	s.run("topic create latest -c cleanup.policy=compact", 0)
	const record = ` < {"key":"k","value":"v"}`
	s.run("topic import guarded"+record, 0)
	s.run("topic import latest"+record, 0)
	for _, future := range []string{"2262-01-01T00:00Z", "@1769860800000000", "--1h"} {
		s.run("topic delete-records guarded --yes --before="+future, exitUsage, "in the future")
	}
	for _, flag := range []string{"--dry-run", "--yes"} {
		s.run("topic delete-records guarded latest --before latest "+flag, exitFailed, "nothing was deleted")
	}
	s.prints("topic offsets guarded --at earliest", "guarded\t0\t0\t-\n")

	keyboard, stdin := pty(s.T)
	plan, log := &hookedWriter{hook: func() {
		s.run("topic delete guarded", 0)
		s.run("topic create guarded", 0)
		s.run("topic import guarded"+record, 0)
		_, _ = io.WriteString(keyboard, "yes\n")
	}}, &strings.Builder{}
	command(s.Context(), strings.Fields("topic delete-records guarded --before latest --timeout 2m"), stdin, plan, log)
	if got := exportedPositions(s.run("topic export guarded", 0)); got != "0:0" ||
		!strings.Contains(log.String(), "again") {
		s.Errorf("the topic that was created during the prompt has the records %q\n%s", got, log)
	}
}

func testTimesBefore1970(s schemaShell) {
	const at = "1969-12-31T23:59:59.999Z" // -1 ms, which a broker would take as a request for the log end offset
	s.prints("group reset-offsets early --topic source:0 --export --to-datetime "+at, "source,0,0\n")
	if got := exportedPositions(s.run("consume source -p 0 -o json --from "+at, 0)); got != "0:0 0:1 0:2" {
		s.Errorf("consume printed the records %q", got)
	}
}

func testInputTopicsAreNotInternal(s schemaShell) {
	s.run("topic create app-cdc-changelog app-store-changelog web-v2-a-changelog web-v2-b-changelog", 0)
	s.run("group reset-offsets app --topic app-cdc-changelog --to-earliest --execute", 0)
	s.prints("group delete-internal-topics app --dry-run", "app-store-changelog\n")
	streamstest.Join(s.T, os.Getenv(bootstrapVariable), "web", "one", "web-v2-a-changelog")
	s.prints("group delete-internal-topics web-v2 --dry-run", "web-v2-b-changelog\n")
}

func TestACLSelectorsAndTokenResources(t *testing.T) {
	at := startNodeWith(t, "listeners=SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN",
		"sasl.mechanism.inter.broker.protocol=PLAIN", standardAuthorizer, "super.users=User:admin",
		"delegation.token.secret.key=secret", "offsets.topic.num.partitions=1",
		`listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule `+
			`required username="admin" password="a" user_admin="a" user_ann="a";`)
	as := func(user string, steps ...cliStep) {
		t.Helper()
		runSteps(t, steps, "--bootstrap="+at, "--timeout=2m", "-Xsecurity.protocol=SASL_PLAINTEXT",
			"-Xsasl.mechanism=PLAIN", "-Xsasl.password=a", "-Xsasl.username="+user)
	}
	as("admin", []cliStep{
		{"acl add --allow bob --deny bob --operation read --topic t --host 10.0.0.1 --host 10.0.0.2", 0, "DENY", ""},
		{"acl list --permission deny --host 10.0.0.2", 0, "DENY\tREAD\tTOPIC\tt\tLITERAL\t10.0.0.2", "ALLOW"},
		{"acl delete --user bob --resource-pattern-type prefixed", 0, "nothing was deleted", ""},
		{"acl delete --permission deny", exitUsage, "specify --user", ""},
		{"acl delete --user bob --permission=", exitUsage, "--permission is empty", ""},
		{"acl delete --user bob --host=", exitUsage, "--host is empty", ""},
		{"acl delete --user bob --permission any", exitUsage, "expected allow or deny", ""},
		{"acl delete --user bob --host 10.0.0.1", 0, "10.0.0.1", "10.0.0.2"},
		{"acl delete --user bob --permission Deny", 0, "DENY", "ALLOW"},
		{"acl list --user bob", 0, "ALLOW\tREAD\tTOPIC\tt\tLITERAL\t10.0.0.2", "DENY"},
		{"acl add --allow ann --operation create_tokens --user-principal bob", 0, "USER\tUser:bob\tLITERAL", ""},
		{"acl add --allow eve --operation describe_tokens --user-principal *", 0, "USER\t*\tLITERAL", ""},
		{"acl add --allow eve --operation describe --delegation-token id", 0, "DELEGATION_TOKEN\tid", ""},
		{"acl add --allow eve --operation read --delegation-token id", exitUsage, "--operation describe or all", ""},
		{"acl add --allow eve --operation read --user-principal bob", exitUsage, "create_tokens, describe_tokens", ""},
		{"acl add --allow eve --operation all --user-principal svc-*", exitUsage, "not a wildcard", ""},
		{"acl delete --user-principal Group:billing", exitUsage, "expected a user", ""},
		{"acl delete --delegation-token=", exitUsage, "is empty", ""},
		{"acl delete --delegation-token id", 0, "DELEGATION_TOKEN", "USER"},
		{"topic create shop-v2-a-changelog", 0, "", ""},
		{"acl add --allow ann --operation all --topic * --group shop", 0, "", ""},
	}...)
	as("ann", []cliStep{
		{"token create --owner bob", 0, "User:bob", ""},
		{"token create --owner carol", exitAuth, "", ""},
		{"group delete-internal-topics shop --yes", exitUsage, "name each topic with --topic", ""},
		{"group delete-internal-topics shop --yes --topic shop-v2-a-changelog", 0, "deleted 1 of 1", ""},
	}...)
}
