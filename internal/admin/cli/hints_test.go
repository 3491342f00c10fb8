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

// runWithTerminal runs a command whose stderr is a terminal, and returns what it printed there.
func runWithTerminal(t *testing.T, args ...string) string {
	t.Helper()
	master, slave := pty(t)
	seen := make(chan string)
	go func() {
		all, _ := io.ReadAll(master)
		seen <- string(all)
	}()
	if code := command(t.Context(), args, strings.NewReader("v\n"), io.Discard, slave); code != 0 {
		t.Errorf("%v: exit code %d", args, code)
	}
	slave.Close()
	return <-seen
}

// TestDeleteInUse checks that deleting a topic with an active producer warns that it will be recreated, but only on a
// terminal.
func TestDeleteInUse(t *testing.T) {
	at := startNodeWith(t, "listeners=PLAINTEXT://127.0.0.1:0", "auto.create.topics.enable=true")
	for _, name := range []string{"used", "unused", "script"} {
		runWithTerminal(t, "topic", "create", name, "--bootstrap", at)
	}
	runWithTerminal(t, "produce", "used", "--bootstrap", at)
	runWithTerminal(t, "produce", "script", "--bootstrap", at)
	said := runWithTerminal(t, "topic", "delete", "used", "unused", "--bootstrap", at)
	if !strings.Contains(said, "used is still in use (last record written ") ||
		!strings.Contains(said, "s ago) and auto.create.topics.enable is true") || strings.Contains(said, "unused") {
		t.Errorf("stderr is %q", said)
	}
	var out, stderr bytes.Buffer
	if code := command(t.Context(), []string{"topic", "delete", "script", "--bootstrap", at}, nil, &out,
		&stderr); code != 0 || stderr.Len() > 0 {
		t.Errorf("exit code %d, %q", code, stderr.String())
	}
}

// TestAtEnd checks that consume --follow prints a notice when it reaches the end of the log.
func TestAtEnd(t *testing.T) {
	at := startNode(t)
	runWithTerminal(t, "topic", "create", "t", "-p", "2", "--bootstrap", at)
	runWithTerminal(t, "produce", "t", "--bootstrap", at)
	for _, args := range [][]string{{"consume", "t", "--follow"}, {"consume", "t", "--follow", "--group", "g"}} {
		master, slave := pty(t)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan int, 1)
		go func() { ended <- command(ctx, append(args, "--bootstrap", at), nil, io.Discard, slave) }()
		screen := bufio.NewReader(master)
		line, err := screen.ReadString('\n') // the test timeout ends a hang
		if strings.HasPrefix(line, "group g: assigned") {
			line, err = screen.ReadString('\n')
		}
		if err != nil || !strings.HasPrefix(line, "reached the end of the log; waiting") {
			t.Errorf("%v: %q, %v", args, line, err)
		}
		stop()
		<-ended
		slave.Close()
	}
}

func TestParseSpan(t *testing.T) {
	for text, want := range map[string]time.Duration{"90m": 90 * time.Minute, "1h30m": 90 * time.Minute, "7d": 7 * 24 * time.Hour,
		"2 weeks": 14 * 24 * time.Hour, "1.5 Days": 36 * time.Hour, "90": 0,
		"soon": 0, "": 0, "99999999999w": 0} { // any order
		if got, err := parseDuration(text); got != want || (err == nil) != (want > 0) {
			t.Errorf("%q is %v, %v; want %v", text, got, err, want)
		}
	}
}

// TestNoTLS checks the hint that a client gets when a listener closes the connection, as it does without TLS or SASL.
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
			_, _ = conn.Read(make([]byte, 4<<10)) // unread data would cause a connection reset
			conn.Close()
		}
	}()
	var out, stderr bytes.Buffer
	code := command(t.Context(), []string{"topic", "list", "--timeout", "500ms", "--bootstrap", l.Addr().String()}, nil,
		&out, &stderr)
	if code != exitUnreachable || !strings.Contains(stderr.String(), "--config client.properties") {
		t.Errorf("exit code %d: %s", code, stderr.String())
	}
}

// TestFormatMember checks that terminals get the client ID, and scripts the full member ID.
func TestFormatMember(t *testing.T) {
	c := progress.Client{Member: "fraud-1-abb0b7f3", ClientID: "fraud-1", Host: "/127.0.0.1"}
	if got := formatMemberBriefly(&c); got != "fraud-1 at 127.0.0.1" {
		t.Errorf("briefly %q", got)
	}
	if got := formatMember(&c); got != "fraud-1-abb0b7f3 (client fraud-1, at 127.0.0.1)" {
		t.Errorf("whole %q", got)
	}
}

// TestLenientInput checks that flags accept human-friendly values, and that header values are not converted.
func TestLenientInput(t *testing.T) {
	at := startNode(t)
	for _, c := range []struct{ line, want string }{
		{"topic|create|t|-c|Retention.ms = 7 days|-p|2", "t\t2\t1\n"},
		{"config|describe|--topic|t|retention.ms", "604800000"},
		{"produce|t|--acks|All|-z|GZIP|-H|ttl.ms=7d", ""},
		{"consume|t|--from|Earliest|-f|%v %h{%k=%v}\\n", "v ttl.ms=7d\n"},
		{"consume|t|--from|2 hours ago", "v\n"},
		{"consume|t|--from|-1d|--group|g", "change them with odradek group reset-offsets"},
	} {
		var out, stderr bytes.Buffer
		command(t.Context(), append(strings.Split(c.line, "|"), "--bootstrap", at), strings.NewReader("v\n"), &out,
			&stderr)
		if got := out.String() + stderr.String(); !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", c.line, got, c.want)
		}
	}
}
