package cli

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"odradek/core/group/progress"
)

// hinted runs a command whose stderr is a terminal, and returns what a person reads there.
func hinted(t *testing.T, args ...string) string {
	t.Helper()
	person, process := pty(t)
	seen := make(chan string)
	go func() {
		all, _ := io.ReadAll(person)
		seen <- string(all)
	}()
	if code := command(t.Context(), args, strings.NewReader("v\n"), io.Discard, process); code != 0 {
		t.Errorf("%v: exit code %d", args, code)
	}
	process.Close()
	return <-seen
}

// TestDeleteInUse: who deletes a topic that somebody writes to hears why it will be back; a script hears nothing.
func TestDeleteInUse(t *testing.T) {
	at := startNodeWith(t, "listeners=PLAINTEXT://127.0.0.1:0", "auto.create.topics.enable=true")
	for _, name := range []string{"used", "unused", "script"} {
		hinted(t, "topic", "create", name, "--bootstrap", at)
	}
	hinted(t, "produce", "used", "--bootstrap", at)
	hinted(t, "produce", "script", "--bootstrap", at)
	said := hinted(t, "topic", "delete", "used", "unused", "--bootstrap", at)
	if !strings.Contains(said,
		"used is still in use (last record written 0s ago) and auto.create.topics.enable is true") ||
		strings.Contains(said, "unused") {
		t.Errorf("it says %q", said)
	}
	var out, say bytes.Buffer
	if code := command(t.Context(), []string{"topic", "delete", "script", "--bootstrap", at}, nil, &out, &say); code != 0 || say.Len() > 0 {
		t.Errorf("exit code %d, %q", code, say.String())
	}
}

// TestAtEnd: who follows a topic hears once that nothing more is there.
func TestAtEnd(t *testing.T) {
	at := startNode(t)
	hinted(t, "topic", "create", "t", "-p", "2", "--bootstrap", at)
	hinted(t, "produce", "t", "--bootstrap", at)
	for _, args := range [][]string{{"consume", "t", "--follow"}, {"consume", "t", "--follow", "--group", "g"}} {
		person, process := pty(t)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan int, 1)
		go func() { ended <- command(ctx, append(args, "--bootstrap", at), nil, io.Discard, process) }()
		line, err := bufio.NewReader(person).ReadString('\n') // the time limit of the tests ends what hangs
		if err != nil || !strings.HasPrefix(line, "reached the end of the log; waiting") {
			t.Errorf("%v: %q, %v", args, line, err)
		}
		stop()
		<-ended
		process.Close()
	}
}

func TestParseSpan(t *testing.T) {
	for text, want := range map[string]time.Duration{"90m": 90 * time.Minute, "1h30m": 90 * time.Minute, "7d": 7 * 24 * time.Hour,
		"2 weeks": 14 * 24 * time.Hour, "1.5 Days": 36 * time.Hour, "90": 0, "soon": 0, "": 0, "99999999999w": 0} { // any order: each by itself
		if got, err := parseDuration(text); got != want || (err == nil) != (want > 0) {
			t.Errorf("%q is %v, %v; want %v", text, got, err, want)
		}
	}
}

// TestNoTLS: who comes without TLS or a login to a listener that wants them hears where those are said.
func TestNoTLS(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = conn.Read(make([]byte, 4<<10)) // all of it: what is left unread would reset the connection
			conn.Close()
		}
	}()
	var out, say bytes.Buffer
	code := command(t.Context(), []string{"topic", "list", "--timeout", "500ms", "--bootstrap", l.Addr().String()}, nil, &out, &say)
	if code != exitUnreachable || !strings.Contains(say.String(), "--config client.properties") {
		t.Errorf("exit code %d: %s", code, say.String())
	}
}

// TestPerson: a person reads the name that a member's owner knows, a script its whole id.
func TestPerson(t *testing.T) {
	c := progress.Client{Member: "fraud-1-abb0b7f3", ClientID: "fraud-1", Host: "/127.0.0.1"}
	if got := personBriefly(&c); got != "fraud-1 at 127.0.0.1" {
		t.Errorf("briefly %q", got)
	}
	if got := person(&c); got != "fraud-1-abb0b7f3 (client fraud-1, at 127.0.0.1)" {
		t.Errorf("whole %q", got)
	}
}

// TestTyped: what a person types is taken, and a header stays as it is.
func TestTyped(t *testing.T) {
	at := startNode(t)
	for _, c := range []struct{ line, want string }{
		{"topic|create|t|-c|Retention.ms = 7 days|-p|2", "t\t2\t1\n"},
		{"config|describe|--topic|t|retention.ms", "604800000"},
		{"produce|t|--acks|All|-z|GZIP|-H|ttl.ms=7d", ""},
		{"consume|t|--from|Earliest|-f|%v %h{%k=%v}\\n", "v ttl.ms=7d\n"},
		{"consume|t|--from|2 hours ago", "v\n"},
		{"consume|t|--from|-1d|--group|g", "change them with odradek group reset-offsets"},
	} {
		var out, say bytes.Buffer
		command(t.Context(), append(strings.Split(c.line, "|"), "--bootstrap", at), strings.NewReader("v\n"), &out, &say)
		if got := out.String() + say.String(); !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", c.line, got, c.want)
		}
	}
}
