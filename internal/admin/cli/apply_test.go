package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/api"
	"odradek/internal/testkit/testcluster"
)

const (
	nativeInput = " -f testdata/apply/native.yaml --secrets testdata/apply/secrets"
	pruneAll    = " --prune --scope topics=* --scope users=* --scope acls=* --scope quotas=*"
	authorizer  = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
)

func writeManifest(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "input.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// securedNode has an authorizer, SCRAM, and the PLAIN users admin (a super user) and alice.
type securedNode struct {
	*testing.T
	address string
}

func startSecuredNode(t *testing.T) securedNode {
	return securedNode{t, startNodeWith(t, "listeners=SASL_PLAINTEXT://127.0.0.1:0", authorizer,
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512", "sasl.mechanism.inter.broker.protocol=PLAIN",
		"super.users=User:admin", "connection.failed.authentication.delay.ms=0",
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" `+
			`password="a" user_admin="a" user_alice="a";`)}
}

// as runs a command line, and checks its exit code and that its output contains each text of want.
// A user other than admin and alice is written as NAME:PASSWORD.
func (n securedNode) as(user, line string, code int, want ...string) result {
	n.Helper()
	name, password, scram := strings.Cut(user, ":")
	mechanism := "SCRAM-SHA-512"
	if !scram {
		mechanism, password = "PLAIN", "a"
	}
	r := runLine(n.T, fmt.Sprintf("%s --bootstrap %s -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=%s "+
		"-X sasl.username=%s -X sasl.password=%s", line, n.address, mechanism, name, password)+slowMachine(line))
	output := r.stdout + r.stderr
	for _, text := range want {
		if !strings.Contains(output, text) {
			n.Errorf("%s: the output lacks %q:\n%s", line, text, output)
		}
	}
	if r.code != code || strings.Contains(output, "s3cret") {
		n.Fatalf("%s: exit code %d, want %d and no password:\n%s", line, r.code, code, output)
	}
	return r
}

func slowMachine(line string) string {
	if strings.Contains(line, "--timeout") {
		return ""
	}
	return " --timeout 1m"
}

func (n securedNode) admin(line string, code int, want ...string) result {
	n.Helper()
	return n.as("admin", line, code, want...)
}

// unchanged fails if the cluster's state differs after do.
func (n securedNode) unchanged(do func()) {
	n.Helper()
	before := n.admin("export", 0).stdout
	do()
	if after := n.admin("export", 0).stdout; after != before {
		n.Fatalf("the cluster changed from\n%s\nto\n%s", before, after)
	}
}

func TestApplyAndExport(t *testing.T) {
	n := startSecuredNode(t)
	const input = nativeInput + " -f testdata/apply/strimzi.yaml"
	golden, err := os.ReadFile("testdata/apply/plan.txt")
	if err != nil {
		t.Fatal(err)
	}
	want := string(golden)
	n.unchanged(func() {
		n.admin("apply --dry-run"+input, 0, want, "skipping topic __consumer_offsets", "skipping topic legacy")
		n.admin("apply --check"+input, exitDiffers, want)
	})
	n.admin("apply"+input, 0, want, "applied 16 changes")
	n.admin("apply"+input, 0, "no changes", "passwords of existing users (3)")
	n.as("billing:billing-s3cret", "topic list", 0, "invoices.archive")
	n.as("shipping:shipping-s3cret", "topic list", 0, "Parcel_Events")
	n.as("tracking:tracking-s3cret", "topic list", 0)

	other := startSecuredNode(t)
	exported := n.admin("export --scope topics=* --scope acls=* --scope quotas=* --scope users=bill*", 0).stdout
	other.admin("apply --secrets testdata/apply/secrets -f "+writeManifest(t, exported), 0)
	other.admin("export", 0, exported)
	n.admin("apply --check"+pruneAll+" -f "+writeManifest(t, n.admin("export -o json", 0).stdout), 0)

	n.admin("topic alter invoices -c segment.ms=1h -c leader.replication.throttled.replicas=*", 0)
	var plan applyPlanJSON
	if err := json.Unmarshal([]byte(n.admin("apply --check -o json"+input, exitDiffers).stdout), &plan); err != nil {
		t.Fatal(err)
	}
	if c := plan.Changes; len(c) != 1 || c[0].Source != "testdata/apply/native.yaml:3" ||
		fmt.Sprint(c[0].Fields) != "[segment.ms: 3600000 -> (not set)]" {
		t.Errorf("the plan for a changed config is %+v", c)
	}
	n.admin("apply"+input, 0, "applied 1 change")
	n.admin("config describe --topic invoices", 0, "leader.replication.throttled.replicas\t*")
}

func TestApplyRejectsImpossiblePlansWhole(t *testing.T) {
	n := startSecuredNode(t)
	n.admin("topic create old a.b -p 2 -c retention.ms=-1", 0)
	const old = "kind: Topic\nname: old\n"
	n.unchanged(func() {
		for text, want := range map[string]string{
			old + "partitions: 1":                              ":1: topic old: cannot reduce the partition count",
			old + "replicationFactor: 2":                       ":1: topic old: cannot change the replication factor",
			old + "config:\n  retention.mss: 1":                ":4: topic old: ",
			old + "config:\n  retention.ms: soon":              ":4: topic old: ",
			old + "partitions: 20000":                          ":1: topic old: ",
			"{kind: Topic, name: a_b}":                         "collides with topic a.b",
			"{kind: Topic, name: new, replicationFactor: 2}":   "INVALID_REPLICATION_FACTOR",
			"{kind: User, name: ann}":                          "--secrets DIR",
			"{kind: User, name: ann, password: {env: NO_SET}}": `"NO_SET" is empty or not set`,
		} {
			valid := writeManifest(t, "{kind: Topic, name: aaa}")
			n.admin("apply --yes -f "+valid+" -f "+writeManifest(t, text), exitFailed, want, "nothing was changed")
		}
		n.admin("apply -f "+writeManifest(t, old), exitUsage, "from no limit to 7 days", "--yes")
		n.admin("apply --check -f "+writeManifest(t, old+"partitions: 1"), exitDiffers, "cannot reduce")
		n.admin("apply --dry-run -f "+writeManifest(t, "{kind: User, name: ann}"), 0, "would fail")
		for flags, want := range map[string]string{
			"":                                          "no input specified",
			nativeInput + " --prune":                    "--prune requires --scope",
			nativeInput + " --scope topics=*":           "add --prune",
			nativeInput + " --prune --scope topics":     "invalid --scope",
			nativeInput + " --prune --scope acls=*a":    "only at the end",
			nativeInput + " --rotate-password ann":      "matches no SCRAM user",
			nativeInput + " -f missing" + pruneAll:      "no such file",
			nativeInput + " -f " + t.TempDir():          "has no file",
			nativeInput + " -f " + os.DevNull:           "is empty",
			" -f " + writeManifest(t, "# a") + pruneAll: "defines no topic",
			" -f -": "standard input:1: the document must be a mapping",
		} {
			n.admin("apply --yes"+flags, exitUsage, want)
		}
	})
}

func TestApplyPrunes(t *testing.T) {
	n := startSecuredNode(t)
	n.admin("apply -f testdata/apply/strimzi.yaml"+nativeInput, 0)
	n.admin("topic create legacy _schemas other", 0)
	n.admin("acl add --allow billing --operation delete --topic invoices", 0)
	n.unchanged(func() {
		n.admin("apply"+nativeInput, 0, "no changes", "User:billing allow delete on topic invoices: not in the files")
		n.admin("apply --check"+nativeInput+pruneAll, exitDiffers)
		n.admin("apply"+nativeInput+pruneAll, exitUsage, "deletes 3 topics, deletes 2 users, deletes 5 ACLs", "--yes")
	})
	n.admin("apply --yes --prune --scope topics=* --scope acls=billing -f testdata/apply/strimzi.yaml"+nativeInput, 0,
		"delete\ttopic\tother", "2 to delete", "topic _schemas: not pruned")
	n.admin("apply --yes --scope topics=_*"+nativeInput+pruneAll, 0)
	n.admin("export", 0, "exported 2 topics, 1 user, 3 ACLs and 1 quota")
}

func TestApplyAsksOnTerminal(t *testing.T) {
	at := " --timeout 1m --bootstrap " + startNode(t)
	mustRun(t, "topic create extra"+at)
	line := "apply --prune --scope topics=* -f " + writeManifest(t, "{kind: Topic, name: kept}") + at
	for _, c := range []struct{ reply, topics string }{{"\n", "extra\t1\t1\n"}, {"yes\n", "kept\t1\t1\n"}} {
		keyboard, stdin := pty(t)
		if _, err := io.WriteString(keyboard, c.reply); err != nil {
			t.Fatal(err)
		}
		var stderr bytes.Buffer
		shown, code := onTerminal(t, strings.Fields(line), stdin, &stderr)
		if got := mustRun(t, "topic list"+at).stdout; got != c.topics || (code == 0) != (c.reply == "yes\n") ||
			!strings.Contains(shown, "delete  topic  extra") {
			t.Errorf("reply %q: exit code %d and topics %q\n%s%s", c.reply, code, got, shown, &stderr)
		}
	}
}

func TestApplyAsManagedUser(t *testing.T) {
	n := startSecuredNode(t)
	t.Setenv("DEPLOY_PASSWORD", "first-s3cret")
	user := " -f " + writeManifest(t, "{kind: User, name: deploy, password: {env: DEPLOY_PASSWORD}}")
	n.admin("apply"+user, 0)
	n.admin("acl add --allow deploy --operation all --cluster --topic *", 0)
	t.Setenv("DEPLOY_PASSWORD", "second-s3cret")
	n.as("deploy:first-s3cret", "apply"+user, 0, "no changes", "--rotate-password")
	n.as("deploy:first-s3cret", "apply --rotate-password deploy"+user+nativeInput, 0, "set the password")
	n.as("deploy:first-s3cret", "topic list", exitAuth)
	n.unchanged(func() {
		n.as("deploy:second-s3cret", "apply --yes"+nativeInput+pruneAll, 0, "user deploy: not pruned",
			"User:deploy allow all on cluster kafka-cluster: not pruned")
	})
}

func TestApplyDetectsHiddenTopics(t *testing.T) {
	n := startSecuredNode(t)
	n.admin("topic create team.a team.secret other", 0)
	team := " -f " + writeManifest(t, "{kind: Topic, name: team.a}\n---\n{kind: Topic, name: team.secret}")
	onlyA := " -f " + writeManifest(t, "{kind: Topic, name: team.a}")
	n.admin("acl add --allow alice --operation describe --operation describe-configs --topic team. "+
		"--resource-pattern-type prefixed", 0)
	n.as("alice", "apply --check"+team, 0)
	n.as("alice", "export --scope topics=team.*", 0, "team.secret", "may lack topics")
	n.as("alice", "apply --check --prune --scope topics=*"+team, exitAuth, "ACLs hide topics that match *")
	n.admin("acl add --allow alice --operation describe --cluster", 0)
	n.unchanged(func() {
		n.as("alice", "apply --yes --prune --scope topics=team.*"+onlyA, exitAuth, "DELETE on topic team.secret",
			"nothing was changed")
		n.as("alice", "apply --dry-run --prune --scope topics=team.*"+onlyA, 0, "would fail")
	})
	n.admin("acl add --deny alice --operation describe --topic team.secret", 0)
	n.as("alice", "apply --check"+team, exitAuth, "DESCRIBE on topic team.secret")
	n.as("alice", "apply --check --prune --scope topics=team.*"+onlyA, exitAuth, "that match team.secret")
	if r := n.as("alice", "export --scope topics=team.*", exitAuth); r.stdout != "" {
		t.Errorf("a partial export:\n%s", r.stdout)
	}
}

// TestApplyResumes makes each kind of change fail in turn. No topic may be deleted after a failure.
func TestApplyResumes(t *testing.T) {
	n := startSecuredNode(t)
	n.admin("topic create extra", 0)
	n.admin("acl add --allow ann --operation read --topic extra", 0)
	observeNetwork(t)
	line := "apply --yes" + nativeInput + pruneAll
	for _, key := range []api.Key{api.AlterUserSCRAM, api.CreateACLs, api.DeleteACLs, api.DeleteTopics} {
		n.admin(line+" --timeout 300ms -X client.id="+failingClientID(key), exitUnreachable)
		n.admin("topic list", 0, "extra")
	}
	n.admin(line, 0)
	n.admin("apply --check"+nativeInput+pruneAll, 0)
}

func TestApplyWaitsForMutationQuota(t *testing.T) {
	n := securedNode{t, startNodeWith(t, "listeners=PLAINTEXT://127.0.0.1:0", "controller.quota.window.num=1")}
	at := " --timeout 1m --bootstrap " + n.address
	mustRun(t, "quota set --default-client-id --mutations 20"+at)
	input := writeManifest(t, "{kind: Topic, name: a, partitions: 25}\n---\n{kind: Topic, name: b}")
	mustRun(t, "apply -f "+input+at)
	mustRun(t, "topic describe a b"+at)
}

// TestApplyRequestCount plans 5,000 topics. All of them exist only with -full-scale.
func TestApplyRequestCount(t *testing.T) {
	cluster := testcluster.InProcess(t, testcluster.Config{Settings: []string{"broker.session.timeout.ms=120000"}})
	at := " --timeout 10m --bootstrap " + cluster.Node(1).Address()
	network := observeNetwork(t)
	topics := func(n int, retention string) string {
		var text strings.Builder
		for i := range n {
			fmt.Fprintf(&text, "---\n{kind: Topic, name: t%d, partitions: 1, config: {retention.ms: %s}}\n",
				i, retention)
		}
		return " -f " + writeManifest(t, text.String())
	}
	existing := 20
	if *fullScale {
		existing = 5000
	}
	mustRun(t, "apply"+topics(existing, "1d")+at)
	var counts []int
	for _, n := range []int{10, 5000} {
		network.reset()
		r := runLine(t, "apply --check --prune --scope topics=*"+topics(n, "2d")+at)
		sent, _ := network.seen()
		if lines := strings.Count(r.stdout, "\n"); r.code != exitDiffers || lines != max(n, existing) {
			t.Fatalf("%d topics: exit code %d and %d changes\n%s", n, r.code, lines, r.stderr)
		}
		t.Logf("%d topics in the input and %d in the cluster: %d requests", n, existing, sent)
		counts = append(counts, sent)
	}
	if counts[1] > counts[0]+5 { // each 60 KiB of names takes a request, and the client may refresh metadata
		t.Errorf("%d requests for 10 topics, but %d for 5,000", counts[0], counts[1])
	}
}
