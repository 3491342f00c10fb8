package main

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func TestParseHelp(t *testing.T) {
	got := parseHelp(`Makes topics.

Usage:
  odradek topic create NAME... [flags]

Aliases:
  create, new

Available Commands:
  list        List topics

Flags:
  -c, --config stringArray   a topic's configuration, key=value; may be given again
      --dry-run              only say whether it would be made
      --timeout duration     how long a request may take (default 10s)
      --listen string        a long description, which also mentions
                             --timeout (default
                             "here")
`)
	want := commandHelp{commands: []string{"list"}, aliases: []string{"create", "new"},
		flags: []flagOf{{"config", "c", "stringArray", ""}, {"dry-run", "", "", ""}, {"timeout", "", "duration", "10s"},
			{"listen", "", "string", `"here"`}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%+v; want %+v", got, want)
	}
}

// Output that scripts parse may gain lines, columns and keys, but must not lose any.
func TestDiffers(t *testing.T) {
	for _, c := range []struct{ before, after, what string }{
		{"a\t1\nb\t2\n", "b\t7\nc\t3\na\t9\tnew\n", ""},
		{"a\t1\n", "a 1\n", "no output line matches"},
		{"  --at string   where\n", "  --at string            where\n  --longer stringArray   what\n", ""},
		{`{"n": 1, "list": [{"x": true}]}`, `{"n": 2, "more": 0, "list": [{"x": false, "y": 1}]}`, ""},
		{`{"n": 1}`, `{"N": 1}`, ".n was removed"},
		{`{"n": 1}`, `{"n": "1"}`, ".n is no longer a number"},
		{"{\"offset\":1}\n{\"offset\":2}\n", "{\"offset\":5}\n{\"offset\":6,\"k\":0}\n", ""},
		{"{\"offset\":1}\n{\"offset\":2}\n", "{\"offset\":5}\n{\"at\":6}\n", "no output line matches"},
	} {
		if got := differs(c.before, c.after); !strings.Contains(got, c.what) || (got == "") != (c.what == "") {
			t.Errorf("%q, then %q: %q, want %q", c.before, c.after, got, c.what)
		}
	}
}

// Commands are extracted from code blocks and from inline code, without their comments.
func TestReadmeCommands(t *testing.T) {
	list, err := readmeCommands(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	lines := map[string]command{}
	for _, c := range list {
		lines[c.Line] = c
	}
	for _, want := range []string{"./odradek topic create greetings -p 3", "./odradek topic describe greetings", "./odradek cluster health --bootstrap $CLUSTER"} {
		if _, ok := lines[want]; !ok {
			t.Errorf("%q is missing from %v", want, list)
		}
	}
	if !lines["./odradek serve"].Serves || !lines["./odradek consume greetings --from -1h --follow -o json"].Endless {
		t.Errorf("servers and commands that never exit are not marked as such: %+v", list)
	}
}

func TestCorrections(t *testing.T) {
	known := corrections{"data: one", "flags: a *", "node: * of *z"}
	left := known.without([]finding{{"data", "one"}, {"data", "one more"}, {"flags", "a b c"}, {"node", "one of xyz"}, {"node", "one of xy"}})
	if len(left) != 2 || left[0].text != "one more" || left[1].text != "one of xy" {
		t.Error(left)
	}
}

// An ID may start or end with a dash.
func TestIDsAreNormalized(t *testing.T) {
	for _, id := range []string{"JryD0k1VTJGRn-65Ru4wbQ", "-ryD0k1VTJGRn-65Ru4wbQ", "JryD0k1VTJGRn-65Ru4wb-"} {
		if got := form("greetings-0\tok\t" + id); got != "greetings0\tok\t0" {
			t.Errorf("%s: %q", id, got)
		}
	}
}
