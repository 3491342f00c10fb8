package commands

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/internal/base/input/repeatflag/flagtest"
	"odradek/internal/base/input/textfile/variants"
	"odradek/internal/testkit/testcerts"
	"odradek/internal/testkit/testcluster"
)

type commandResult struct {
	stdout, stderr string
	code           int
}

func runCommand(t *testing.T, stdin string, args ...string) commandResult {
	var stdout, stderr strings.Builder
	tree := Root(nil)
	tree.SetArgs(args)
	tree.SetIn(strings.NewReader(stdin))
	tree.SetOut(&stdout)
	tree.SetErr(&stderr)
	if err := tree.ExecuteContext(t.Context()); err != nil {
		return commandResult{stdout.String(), stderr.String() + err.Error(), ExitCode(err)}
	}
	return commandResult{stdout.String(), stderr.String(), 0}
}

func writeFile(t *testing.T, path, content string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func startBroker(t *testing.T, settings ...string) string {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	cfg := testcluster.Config{ClusterID: testcluster.ClusterID, Settings: settings}
	address := testcluster.InProcess(t, cfg).Node(1).Address()
	t.Setenv("ODRADEK_BOOTSTRAP", address)
	return address
}

// textInput is a command line that reads FILE. The output contains want only if the command decoded the text.
type textInput struct{ line, text, want string }

// textInputs are keyed by command and flag. "*" stands for the commands that have the common client flags.
// serve gets a file as its data directory, so that it cannot start even if it misreads the properties.
func textInputs(t *testing.T) map[string]textInput {
	const sasl = " -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=PLAIN -X sasl.username=ann"
	client := func(line string) textInput {
		return textInput{line, "linger.ms=zwölf\n", "FILE, line 1: linger.ms=zwölf: "}
	}
	server := func(line string) textInput { return textInput{line, "num.partitions=zwölf\n", "FILE:1"} }
	blank := func(line string) textInput { return textInput{line, "\n", "FILE is empty"} }
	keys := func(command string) textInput {
		return textInput{command + " --from file:///backup --key-file FILE", "# keys\nAAAA\n", "holds 3 bytes"}
	}
	json := func(line, field string) textInput {
		return textInput{line, "\n{\n}\n", `line 2: field "` + field + `" is missing`}
	}
	return map[string]textInput{
		"* --config":                   client("topic list --config FILE"),
		"* --command-config":           client("topic list --command-config FILE"),
		"* --producer.config":          client("produce t --producer.config FILE"),
		"* --consumer.config":          client("consume t --consumer.config FILE"),
		"* --password-file":            blank("topic list --password-file FILE" + sasl),
		"apply --filename":             {"apply -f FILE", "kind: Topic\nzwölf: 1\n", `:2: unknown field "zwölf"`},
		"backup list --key-file":       keys("backup list"),
		"mirror promote --source":      client("mirror promote m --source FILE"),
		"mirror rejoin --source":       client("mirror rejoin m --save saved --source FILE"),
		"mirror verify --source":       client("mirror verify --source FILE"),
		"restore --key-file":           keys("restore"),
		"check":                        json("check FILE", "op"),
		"cluster balance":              json("cluster balance FILE", "partitions"),
		"cluster diagnose":             server("cluster diagnose FILE"),
		"cluster diagnose --key-file":  keys("cluster diagnose"),
		"config show --config":         server("config show --config FILE"),
		"doctor":                       server("doctor FILE"),
		"doctor --config":              server("doctor --config FILE"),
		"doctor --password-file":       blank("doctor --join BROKER --password-file FILE" + sasl),
		"profile add --config":         {"profile add p --config FILE", "bootstrap.servers=BROKER\n", "p\t\tFILE"},
		"recording save --token-file":  blank("recording save --token-file FILE"),
		"schema check":                 blank("schema check s FILE"),
		"schema import":                json("schema import FILE", "schemas"),
		"schema register":              blank("schema register s FILE"),
		"serve":                        server("serve FILE --data FILE"),
		"serve --config":               server("serve --config FILE --data FILE"),
		"sim --edit":                   json("sim --seed 1 --edit FILE", "seed"),
		"sim --rehearsal":              json("sim --seed 1 --rehearsal FILE", "nodes"),
		"sim shrink --rehearsal":       json("sim shrink --seed 1 --rehearsal FILE", "nodes"),
		"user add --new-password-file": blank("user add ann --new-password-file FILE"),
		"recording save --admin-ca": {"recording save --admin-ca FILE --admin no-port", string(testcerts.New(t).CA()),
			"invalid --admin no-port"},

		"group reset-offsets --from-file": {"group reset-offsets g --from-file FILE", "t,0,zwölf\n",
			`"t,0,zwölf"`},
		"topic delete-records --offset-json-file": json("topic delete-records --offset-json-file FILE", "partitions"),
		"console --key-file":                      {"console --key-file FILE", "# keys\nAAAA\n", "holds 3 bytes"},

		"test-broker sweep --input": blank("test-broker sweep --input t=FILE --check true -- true"),

		"topic import": {"topic import t FILE", "\n{\"zwölf\": 1}\n", `line 2: unknown field "zwölf"`},
	}
}

// notTextInputs mention a file, but the command does not read the value as the name of a text file.
var notTextInputs = []string{
	// Output files.
	"broker add --undo-file", "broker drain --undo-file", "broker move --undo-file", "cluster balance --undo-file",
	"cluster features upgrade --save", "replay --html", "sim --history", "sim --trace", "sim shrink --html",
	"kubernetes init", "sim shrink --out", "topic export --file", "sim --coverage-file",
	// Files that a node wrote, which must be read byte for byte.
	"dump", "dump --files", "replay",
	// A directory.
	"cluster diagnose --data",
	// The help mentions ODRADEK_ADD_SCRAM_FILE, which is tested in node/cli.
	"config show --add-scram", "doctor --add-scram", "serve --add-scram",
}

var mentionsFile = regexp.MustCompile(`(?i)\bfiles?\b|\bpath\b|\bPEM\b|\.properties|\.json|(?-i:HISTORY)`)

// fileInputs returns the arguments and flags of a command whose name or help mentions a file.
func fileInputs(cmd *cobra.Command) (keys []string) {
	if mentionsFile.MatchString(cmd.Use) {
		keys = append(keys, commandName(cmd))
	}
	common := []string{"config", "command-config", "producer.config", "consumer.config", "password-file"}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		switch {
		case !strings.HasPrefix(f.Value.Type(), "string") || !mentionsFile.MatchString(f.Name+" "+f.Usage):
		case cmd.Flags().Lookup("command-config") != nil && slices.Contains(common, f.Name):
			keys = append(keys, "* --"+f.Name)
		default:
			keys = append(keys, commandName(cmd)+" --"+f.Name)
		}
	})
	return keys
}

func TestEveryFileInputIsClassified(t *testing.T) {
	inputs, found := textInputs(t), map[string]bool{}
	for _, cmd := range flagtest.Commands(Root(nil)) {
		for _, key := range fileInputs(cmd) {
			found[key] = true
			if _, text := inputs[key]; !text && !slices.Contains(notTextInputs, key) {
				t.Errorf("add %q to textInputs or notTextInputs", key)
			}
		}
	}
	for _, key := range notTextInputs {
		if !found[key] {
			t.Errorf("remove %q from notTextInputs", key)
		}
	}
}

func TestTextFileEncodings(t *testing.T) {
	broker := startBroker(t)
	t.Chdir(t.TempDir())
	runCommand(t, "", "topic", "create", "t")
	path := filepath.Join(t.TempDir(), "input")
	fill := strings.NewReplacer("FILE", path, "BROKER", broker).Replace
	for key, input := range textInputs(t) {
		var args []string
		for _, arg := range strings.Fields(input.line) {
			args = append(args, fill(arg))
		}
		for encoding, content := range variants.Of(fill(input.text)) {
			writeFile(t, path, content)
			if r := runCommand(t, "", args...); !strings.Contains(r.stdout+r.stderr, fill(input.want)) {
				t.Errorf("%s in %s: %+v, want %q", key, encoding, r, fill(input.want))
			}
		}
	}
}

// Every input rejects the same bytes, but each format has its own way to report the line.
func TestInvalidTextIsRejected(t *testing.T) {
	broker := startBroker(t)
	t.Chdir(t.TempDir())
	runCommand(t, "", "topic", "create", "t")
	path := filepath.Join(t.TempDir(), "input")
	fill := strings.NewReplacer("FILE", path, "BROKER", broker).Replace
	for key, input := range textInputs(t) {
		if key == "test-broker sweep --input" || key == "recording save --admin-ca" { // records, and PEM comments
			continue
		}
		writeFile(t, path, "\nkey: hunter\xf6\n")
		r := runCommand(t, "", strings.Fields(fill(input.line))...)
		out := r.stdout + r.stderr
		hasLine := strings.Contains(out, "line 2: ") || strings.Contains(out, path+":2: ")
		if !hasLine || !strings.Contains(out, path) || !strings.Contains(out, "as UTF-8") ||
			strings.Contains(out, "hunter") {
			t.Errorf("%s: %+v, want the file, the line and the fix, without the value", key, r)
		}
	}
}

func TestInvalidTextInACommentIsIgnored(t *testing.T) {
	broker := startBroker(t)
	t.Chdir(t.TempDir())
	path := filepath.Join(t.TempDir(), "input")
	fill := strings.NewReplacer("FILE", path, "BROKER", broker).Replace
	inputs := textInputs(t)
	for _, key := range []string{"* --config", "apply --filename", "backup list --key-file", "config show --config",
		"mirror verify --source", "profile add --config", "recording save --admin-ca"} {
		input := inputs[key]
		writeFile(t, path, fill(input.text)+"# K\xf6ln\n")
		r := runCommand(t, "", strings.Fields(fill(input.line))...)
		if !strings.Contains(r.stdout+r.stderr, fill(input.want)) {
			t.Errorf("%s: %+v, want %q", key, r, fill(input.want))
		}
	}
}

func TestProduceEncodings(t *testing.T) {
	startBroker(t)
	if r := runCommand(t, "", "topic", "create", "t", "-p", "1"); r.code != 0 {
		t.Fatal(r)
	}
	const text, binary = "de:Köln\n日本:東京\n", "\xff\xfe\x00\r\n\xef\xbb\xbf\x80\r\r\n"
	want := ""
	for encoding, content := range variants.Of(text) {
		r := runCommand(t, content, "produce", "t")
		if r.code != 0 || strings.Contains(r.stderr, "--binary") != strings.HasPrefix(encoding, "UTF-16") {
			t.Errorf("%s: %+v, want success, and a notice only for UTF-16", encoding, r)
		}
		want += text
	}
	if r := runCommand(t, "\xff\xfea\x00b", "produce", "t"); r.code == 0 || !strings.Contains(r.stderr, "not valid") {
		t.Errorf("truncated UTF-16: %+v", r)
	}
	if r := runCommand(t, binary, "produce", "t", "--binary"); r.code != 0 {
		t.Errorf("--binary: %+v", r)
	}
	if r := runCommand(t, "", "consume", "t", "--from-beginning"); r.stdout != want+binary {
		t.Errorf("consumed %+q, want %+q", r.stdout, want+binary)
	}
}

func TestEmptyInput(t *testing.T) {
	startBroker(t)
	empty := writeFile(t, filepath.Join(t.TempDir(), "empty"), "")
	for _, c := range []struct {
		stdin, want string
		args        []string
		code        int
	}{
		{"", "standard input: the history is empty", []string{"check", "-"}, exitFailed},
		{"\xff\xfe\r\x00\n\x00", "the history is empty", []string{"check", "-"}, exitFailed},
		{`{"op":"client","process":1,"guarantee":"exactly-once"}`, "no operations", []string{"check", "-"}, exitFailed},
		{"", empty + " is empty", []string{"config", "show", "--config", empty}, exitUsage},
		{"", "", []string{"config", "show", "--config", empty, "--set", "num.partitions=2"}, 0},
		{"", "warning: --config " + empty + " is empty", []string{"topic", "list", "--config", empty}, 0},
	} {
		if r := runCommand(t, c.stdin, c.args...); r.code != c.code || !strings.Contains(r.stderr, c.want) {
			t.Errorf("%q: exit code %d, %s; want %d, %s", c.args, r.code, r.stderr, c.code, c.want)
		}
	}
}
