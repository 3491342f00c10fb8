package console

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"unicode"

	"odradek/internal/admin/aclcheck"
	"odradek/internal/testkit/need"
)

// ShellWords returns the arguments that a shell passes to odradek for each line of a script.
func ShellWords(t *testing.T, script string) (commands [][]string) {
	t.Helper()
	const define = `odradek() { printf '%s\0' "$@" END; }` + "\n"
	shell := exec.Command(need.Tool(t, "bash"))
	shell.Dir, shell.Stdin = t.TempDir(), strings.NewReader(define+script)
	out, err := shell.Output()
	must(t, err)
	for line := range strings.SplitSeq(strings.TrimSuffix(string(out), "\x00END\x00"), "\x00END\x00") {
		commands = append(commands, strings.Split(line, "\x00"))
	}
	return commands
}

// SampleCommands returns the equivalent command of each changing route, and of the pages whose commands have flags.
func SampleCommands() (lines []string) {
	for _, sample := range sampleChanges {
		lines = append(lines, "odradek "+sample.command)
	}
	request, _ := parseAccess(form([]string{"user", "a", "groups", "g", "host", "10.0.0.1", "operation", "WRITE",
		"type", "TRANSACTIONAL_ID", "name", "t", "delegated", "1"}))
	for _, c := range []command{
		(&accessPage{Request: request, Decision: new(aclcheck.Decision)}).command(),
		(&quotaPage{Form: form([]string{"default-ip", "1"})}).command(),
		(&schemaForm{Subject: "-s", Type: "PROTOBUF", References: "a.proto=a@1"}).command(),
		produceCommand(form([]string{"topic", "t", "key", "k", "key-kind", "schema", "value-kind", "schema",
			"value-message", "M"})),
		deleteACLCommand(form(with(readOrders, "type", "DELEGATION_TOKEN", "operation", "DESCRIBE"))),
		deleteACLCommand(form(with(readOrders, "type", "USER", "name", "User:a", "operation", "CREATE_TOKENS"))),
		subscribeCommand(form([]string{"stop", "1"})),
		configureTopicCommand(form([]string{"name", "t", "key", "k", "default", "1"})),
	} {
		lines = append(lines, c.line("localhost:1"))
	}
	backup := backupPage{URL: "s3://b/p?region=r", StoreID: "-id"}
	backup.Newest.Damaged = true
	return append(lines, backup.commands(target{bootstrap: "localhost:1"}, "tier.keys"))
}

func TestShellPassesEveryWordUnchanged(t *testing.T) {
	texts := append([]string{"", "a b", "-x", "=ls", "~", "$(echo x)", "`echo x`", "a\nb", "'\r'!\\n", "\x1b[201~",
		"\xff", "ü", "\u202eabc", "{a,b}", "#x", "\x011"}, hostile...)
	for b := 1; b < 128; b++ {
		texts = append(texts, string(rune(b)))
	}
	var lines []string
	for _, text := range texts {
		line := odradek("x", text).with("--flag", text).line("")
		if strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsPrint(r) }) {
			t.Errorf("%q has a character that a page cannot show", line)
		}
		lines = append(lines, line, comment("note", text).line("b"))
	}
	commands := ShellWords(t, strings.Join(lines, "\n"))
	if len(commands) != len(texts) {
		t.Fatalf("the shell ran %d commands, want %d", len(commands), len(texts))
	}
	for i, text := range texts {
		want := []string{"x", text, "--flag", text}
		if strings.HasPrefix(text, "-") {
			want = []string{"x", "--flag", text, "--", text}
		}
		if !slices.Equal(commands[i], want) {
			t.Errorf("got %q, want %q", commands[i], want)
		}
	}
}

func TestLinkCannotForgeACommand(t *testing.T) {
	var r receipts
	first := r.add("first")
	if r.find(first) != "first" || r.find("") != "" || r.find("first") != "" {
		t.Error("only the ID may find a receipt")
	}
	for range receiptsMax {
		r.add("later")
	}
	if r.find(first) != "" || len(r.list) != receiptsMax {
		t.Errorf("the session keeps %d receipts", len(r.list))
	}
}
