package e2e

import (
	"regexp"
	"strings"
	"testing"
)

// ownCommand returns a program that runs the odradek binary with additional environment variables.
func ownCommand(t *testing.T, env ...string) *program {
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	return &program{args: []string{path}, env: env}
}

// expect runs a program with space-separated arguments, and checks its exit code and a part of its output.
func (p *program) expect(t *testing.T, args, input string, code int, want string) {
	t.Helper()
	cmd := p.command(t, strings.Fields(args)...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), want) {
		t.Fatalf("%s: %v, want exit code %d and %q\n%s", args, err, code, want, tail(string(out), 3000))
	}
}

func TestLogLevels(t *testing.T) {
	t.Parallel()
	n := start(t, "log.level=warn,odradek.group=DEBUG", "group.initial.rebalance.delay.ms=0")
	cli := ownCommand(t, "ODRADEK_BOOTSTRAP="+n.address)
	cli.expect(t, "topic create t", "", 0, "")
	cli.expect(t, "config alter --logger 1 kafka.request.logger=DEBUG odradek.network=TRACE", "", 0, "")
	cli.expect(t, "config alter --logger 1 root=LOUD", "", 1, "use one of TRACE")
	cli.expect(t, "config describe --logger 1 odradek.request", "", 0, "DEBUG")
	cli.expect(t, "produce t", "confidential\n", 0, "")
	cli.expect(t, "consume t --group g", "", 0, "confidential")
	cli.expect(t, "topic delete missing", "", 5, "")
	for _, line := range []string{`request=Produce version=\d+ user=User:ANONYMOUS .* duration=\S+ error=NONE`,
		`request=\w+ .* error=UNKNOWN_TOPIC_OR_PARTITION`, `msg=group-decision decision=rebalance group=g`,
		`msg=connection-opened`, `msg=connection-ended`} {
		until(t, "the log has "+line, func() bool { return regexp.MustCompile(line).MatchString(n.Said()) })
	}
	unwanted := regexp.MustCompile(`confidential|level=INFO|request=CreateTopics`).FindString(n.Said())
	if unwanted != "" {
		t.Errorf("the log has %s", unwanted)
	}
	n.stop()
	n.run()
	cli.expect(t, "config describe --logger 1 odradek.request", "", 0, "WARN")
}
