package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const standardAuthorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// cliStep is a command line with its expected exit code and output. In line, two apostrophes are an empty argument and
// · is a space. The output must contain want, and must not contain wantNot.
type cliStep struct {
	line    string
	code    int
	want    string
	wantNot string
}

func runSteps(t *testing.T, steps []cliStep, more ...string) {
	t.Helper()
	for _, s := range steps {
		args := strings.Fields(s.line)
		for i := range args {
			args[i] = strings.NewReplacer("''", "", "·", " ").Replace(args[i])
		}
		var out bytes.Buffer
		code := command(t.Context(), append(args, more...), strings.NewReader(""), &out, &out)
		if code != s.code || !strings.Contains(out.String(), s.want) || s.wantNot != "" &&
			strings.Contains(out.String(), s.wantNot) {
			t.Errorf("%s: exit code %d, want %d and %q\n%s", s.line, code, s.code, s.want, out.String())
		}
	}
}

// A mistyped ACL command must not create or delete ACLs other than the intended ones.
func TestMistakesWithACLs(t *testing.T) {
	at := startNodeWith(t, "listeners=PLAINTEXT://127.0.0.1:0", standardAuthorizer, "super.users=User:ANONYMOUS",
		"allow.everyone.if.no.acl.found=true")
	runSteps(t, []cliStep{
		{"acl add --deny bob --operation read --topic orders --topic salaries", 0,
			"User:bob\tDENY\tREAD\tTOPIC\tsalaries", ""},
		{"acl delete --topic ''", exitUsage, "--topic is empty", "DENY"},
		{"acl delete --user '' --topic orders", exitUsage, "--user is empty", "DENY"},
		{"acl delete --topic orders --operation ''", exitUsage, "--operation is empty", "DENY"},
		{"acl list --user ''", exitUsage, "--user is empty", ""},
		{"acl add --deny '' --operation read --topic orders", exitUsage, "--deny is empty", ""},
		{"acl add --deny User: --operation read --topic orders", exitUsage, "user name is empty", ""},
		{"acl add --deny svc:billing --operation read --topic orders", 0, "User:svc:billing\tDENY", ""},
		{"acl explain svc:billing read topic:orders", 0, "denied\tDENY LITERAL orders", ""},
		{"acl add --deny user:carl --operation read --topic orders", 0, "User:carl\tDENY", ""},
		{"acl add --deny Svc:billing --operation read --topic orders", exitUsage, "User:Svc:billing", ""},
		{"acl add --allow Group:devs --operation read --topic orders", 0, "Group:devs has no members", ""},
		{"acl add --deny group:devs --operation read --topic orders", 0, "Group:devs\tDENY", ""},
		{"acl add --deny Group: --operation read --topic orders", exitUsage, "name is empty", ""},
		{"acl add --deny Group:·devs --operation read --topic orders", 0, "Group:devs\tDENY", ""},
		{"acl add --deny Group:dev* --operation read --topic orders", 0, "is not a wildcard", ""},
		{"acl add --deny Group:a,b --operation read --topic orders", 0, "is one group", ""},
		{"acl add --deny Group:CN=a,O=b --operation read --topic orders", 0, "no members", "is one group"},
		{"acl add --allow alice,bob --operation read --topic orders", exitUsage, "--allow alice --allow bob", ""},
		{"acl add --allow CN=svc:billing,O=Acme --operation read --topic orders", 0, "User:CN=svc:billing,O=Acme", ""},
		{"acl add --allow CN·=·ann,·O·=·Acme --operation read --topic orders", exitUsage, "write CN=ann,O=Acme", ""},
		{"acl add --deny bob --operation read --topic logs-*", exitUsage,
			"--topic logs- --resource-pattern-type prefixed", ""},
		{"acl add --deny bob --operation read --topic logs-* --resource-pattern-type prefixed", exitUsage,
			"--topic logs- --resource-pattern-type prefixed", ""},
		{"acl add --deny bob --operation read --topic * --resource-pattern-type prefixed", exitUsage,
			"omit the pattern type", ""},
		{"acl add --deny bob --operation read --group bill-*", exitUsage,
			"--group bill- --resource-pattern-type prefixed", ""},
		{"acl add --deny bob --operation read --group bill-* --resource-pattern-type literal", 0, "bill-*", ""},
		{"acl add --deny bob --operation read --topic a,b", exitUsage, "repeat --topic", ""},
		{"acl add --deny bob --operation read --topic logs- --resource-pattern-type match", exitUsage,
			"expected literal or prefixed", ""},
		{"acl add --deny bob --operation read --topic orders --host web-1", exitUsage, "single IP address", ""},
		{"acl add --deny bob --operation read --topic orders --host 10.0.0.0/33", exitUsage, "single IP address", ""},
		{"acl add --deny bob --operation write --group g", exitUsage, "read, delete, describe", ""},
		{"acl add --allow bob --producer --group g", exitUsage, "none of the selected operations applies", ""},
		{"acl explain bob read topic:logs-*", exitUsage, "valid topic name", ""},
		{"acl explain '' read topic:orders", exitUsage, "argument 1 of odradek acl explain is empty", ""},
		{"acl explain bob write group:g", exitUsage, "does not apply to", ""},
		{"acl explain bob all topic:orders", 0, "denied\tDENY LITERAL orders", ""},
		{"acl explain bob alter cluster", 0, "allowed", ""},
		{"acl add --deny ANONYMOUS --operation read --topic orders", 0, "is in super.users", ""},
		{"acl add --allow bob --operation read --topic orders", 0, "bob is still denied access to orders: DENY LITERAL",
			""},
		{"acl add --allow-principal User:dora --operation Read --topic orders", 0, "User:dora", ""},
		{"acl list --principal User:dora", 0, "User:dora", "bob"},
		{"acl add --allow dora --allow-host 10.0.0.1 --operation read --topic orders", exitUsage, "--host ADDRESS", ""},
		{"acl delete --topic order", 0, "nothing was deleted", ""},
		{"acl delete --user bob --topic orders", 0, "User:bob\tDENY\tREAD\tTOPIC\torders", "salaries"},
		{"topic delete --if-exists ''", exitUsage, "is empty", ""},
		{"config alter --topic orders --delete ''", exitUsage, "--delete is empty", ""},
		{"config describe --broker 1 super.user", 0, "returned no config named super.user", ""},
		{"consume orders --group ''", exitUsage, "--group is empty", ""},
		{"acl list --command-config ''", exitUsage, "--command-config is empty", ""},
	}, "--bootstrap="+at)
}

// The password of a user is the text that an editor shows in the password file, and the user name is the one that the
// client authenticates with.
func TestMistakesWithUsers(t *testing.T) {
	at := startNodeWith(t, "listeners=PLAIN://127.0.0.1:0,LOGIN://127.0.0.1:0",
		"listener.security.protocol.map=PLAIN:PLAINTEXT,LOGIN:SASL_PLAINTEXT", "inter.broker.listener.name=PLAIN",
		"sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512")
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	plain, marked, wide := file("plain", "pässword\n"), file("marked", "\ufeffpässword\r\n"),
		file("wide", "\xff\xfep\x00w\x00\r\x00\n\x00")
	runSteps(t, []cliStep{
		{"user add ann --new-password-file " + marked, 0, "", ""},
		{"user add bob --new-password-file " + wide, 0, "", ""},
		{"user add ann --new-password-file " + file("lines", "a\nb\n"), exitUsage, "more than one line", ""},
		{"user add ann --new-password-file " + file("large", strings.Repeat("a", passwordMax+1)), exitUsage,
			"larger than the limit", ""},
		{"user add ann --new-password-file ''", exitUsage, "--new-password-file is empty", ""},
		{"user add ann --password-file " + plain, exitUsage, "--new-password-file", ""},
		{"user add User:ann --new-password-file " + plain, exitUsage, "odradek user add ann", ""},
		{"user add '' --new-password-file " + plain, exitUsage, "is empty", ""},
		{"user add ann --mechanism PLAIN --new-password-file " + plain, exitUsage, "expected SCRAM-SHA-256", ""},
		{"user add ann --mechanism '' --new-password-file " + plain, exitUsage, "--mechanism is empty", ""},
		{"user add ann --mechanism scram-sha-512 --new-password-file " + marked, 0,
			"keeps the old password for SCRAM-SHA-256", ""},
		{"user list ''", exitUsage, "is empty", "ann"},
		{"user delete ''", exitUsage, "is empty", ""},
		{"user delete nobody bob", exitNotFound, "nobody", ""},
		{"user list", 0, "ann", "bob"},
	}, "--bootstrap="+at)
	runSteps(t, []cliStep{{"user add ann --new-password-file " + plain, 0, "ann cannot authenticate yet", ""},
		{"acl add --deny ann --topic orders --operation read", exitFailed,
			"configure every node with authorizer.class.name",
			""}}, "--bootstrap="+startNode(t))
}

// client.properties is accepted in the encodings that editors and shells produce. A mistyped security property is an
// error, because the command would otherwise connect to the wrong cluster or without protection.
func TestMistakesInClientProperties(t *testing.T) {
	at := startNodeWith(t, "listeners=SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN",
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="pw";`)
	runSteps(t, []cliStep{{"topic list --bootstrap ''", exitUsage, "--bootstrap is empty", ""}})
	dir := t.TempDir()
	text := "bootstrap.servers=" + at + "\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n" +
		"sasl.username=ann\nsasl.password=pw\n"
	wide := []byte("\xff\xfe")
	for _, r := range text {
		wide = append(wide, byte(r), 0)
	}
	for _, c := range []struct {
		text string
		more string
		code int
		say  string
	}{
		{text, "", 0, ""},
		{"\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), "", 0, ""},
		{string(wide), "", 0, ""},
		{strings.ReplaceAll(text, "SASL_PLAINTEXT", `"SASL_PLAINTEXT"`), "", 0, ""},
		{string(wide[2:]), "", exitUsage, "save it as UTF-8"},
		{strings.ReplaceAll(text, "security.protocol", "security.protcol"), "", exitUsage,
			"line 2: unknown security property security.protcol: did you mean security.protocol?"},
		{strings.ReplaceAll(text, "SASL_PLAINTEXT", "TLS"), "", exitUsage,
			"client.properties, line 2: invalid client property security.protocol=TLS"},
		{strings.ReplaceAll(text, "SASL_PLAINTEXT", "TLS"), "-Xsecurity.protocol=SASL_PLAINTEXT", 0, ""},
		{text, "-Xsecurity.protocol=TLS", exitUsage, "-X: invalid client property security.protocol=TLS"},
		{text + "sasl.password=old\n", "--password-file=" + filepath.Join(dir, "pw"), 0, ""},
		{"bootstrap.servers=" + at, "--password-file=" + filepath.Join(dir, "pw"), exitUsage, "security.protocol"},
	} {
		path := filepath.Join(dir, "client.properties")
		if err := os.WriteFile(path, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "pw"), []byte("pw\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		args := []string{"topic", "list", "--config", path}
		if c.more != "" {
			args = append(args, c.more)
		}
		if code := command(t.Context(), args, strings.NewReader(""), &out, &out); code != c.code ||
			!strings.Contains(out.String(), c.say) {
			t.Errorf("%.60q %s: exit code %d, want %d and %q\n%s", c.text, c.more, code, c.code, c.say, out.String())
		}
	}
}

// A user who changes their own password is disconnected as soon as the mechanism in use changes, so that mechanism must
// change last.
func TestOwnPassword(t *testing.T) {
	at := startNodeWith(t, "listeners=SASL_PLAINTEXT://127.0.0.1:0",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="pw";`)
	dir := t.TempDir()
	for _, name := range []string{"old", "new"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(name+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	as := func(mechanism, user, password string) string {
		return " -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=" + mechanism + " -X sasl.username=" + user +
			" -X sasl.password=" + password
	}
	for _, mechanism := range []string{"SCRAM-SHA-256", "SCRAM-SHA-512"} {
		runSteps(t, []cliStep{
			{"user add ann --new-password-file " + dir + "/old" + as("PLAIN", "admin", "pw"), 0, "", ""},
			{"user add ann --new-password-file " + dir + "/new" + as(mechanism, "ann", "old"), 0, "", ""},
			{"topic list" + as("SCRAM-SHA-256", "ann", "old"), exitAuth, "", ""},
			{"topic list" + as("SCRAM-SHA-512", "ann", "old"), exitAuth, "", ""},
			{"topic list" + as("SCRAM-SHA-256", "ann", "new"), 0, "", ""},
			{"user delete ann" + as(mechanism, "ann", "new"), 0, "", ""},
			{"user list" + as("PLAIN", "admin", "pw"), 0, "", "ann"},
		}, "--bootstrap="+at)
	}
}
