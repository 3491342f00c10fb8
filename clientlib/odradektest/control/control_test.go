package control

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"odradek/clientlib/odradektest"
)

// startCommand runs the command until the test ends and closes its standard input. It returns the control URL.
func startCommand(t *testing.T, args ...string) (control string) {
	stdin, held := io.Pipe()
	line, stdout := io.Pipe()
	cmd, ended := Command(), make(chan error)
	cmd.SetArgs(append([]string{}, args...))
	cmd.SetIn(stdin)
	cmd.SetOut(stdout)
	go func() { ended <- errors.Join(cmd.Execute(), stdout.Close()) }()
	var addresses struct{ Bootstrap, Control string }
	if err := json.NewDecoder(line).Decode(&addresses); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		held.Close()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return addresses.Control
}

// script posts the verb and body of each line, and checks that the response has the status and contains the text after
// =>.
func script(t *testing.T, control, lines string) {
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		request, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
		verb, body, _ := strings.Cut(request, " ")
		resp, err := http.Post(control+"/"+verb, "", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		got, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if status, text, _ := strings.Cut(want, " "); fmt.Sprint(resp.StatusCode) != status ||
			!strings.Contains(string(got), text) {
			t.Errorf("%s: %d %s, want %s", request, resp.StatusCode, got, want)
		}
	}
}

func TestVerbs(t *testing.T) {
	t.Setenv("ODRADEKTEST_BOOTSTRAP", "")
	control := startCommand(t, "--nodes", "2", "--topic", "orders:2")
	script(t, control, `
		topic {"name":"paid","configs":{"retention.ms":"60000"}} => 200 {}
		send {"topic":"paid","records":[{"value":"eA==","timestamp":5,"headers":[{"key":"h"}]}]} => 200
		records {"topic":"paid","least":1} => 200 "offset":0,"timestamp":5,"key":null,"value":"eA=="
		records {"topic":"paid"} => 200 "headers":[{"key":"h","value":null}]
		send {"topic":"orders","records":[{"partition":2}]} => 400 has no partition 2
		committed {"group":"g","topic":"orders"} => 200 "offset":-1
		stop {"node":2} => 200
		leader {"topic":"orders","partition":1} => 200 "node":1
		kill {"node":2} => 400 is not running
		start {"node":2} => 200
		moveLeader {"topic":"orders","partition":1} => 200 "node":2
		advance {"ms":1e30} => 400 100 years
		pause {"node":1} => 400 must be positive
		cut {"a":1,"b":7} => 400 broker 7 does not exist
		on {"request":"produce","action":"error","code":"NotLeaderOrFollower","times":1} => 200 "rule":1
		on {"request":"Produce","action":"close","topik":"orders"} => 400 topik
		on {"request":"Produce","action":"explode"} => 400 expected one of
		on {"request":"Produce","action":"delay"} => 400 expected 1ms
		on [ => 400 must be a JSON object
		hits {"rule":1} => 200 "hits":0
		finish => 200 error NOT_LEADER_OR_FOLLOWER never matched
		hits {"rule":1} => 400 removed when their test ends
		explode => 404 expected one of advance`)
	script(t, control[:strings.LastIndex(control, "/")], `kill {"node":1} => 404 use the control URL`)
}

func TestExternalBroker(t *testing.T) {
	t.Setenv("ODRADEKTEST_BOOTSTRAP", "")
	t.Setenv("ODRADEKTEST_BOOTSTRAP", odradektest.Start(t).Addr())
	script(t, startCommand(t, "--topic", "orders"), `
		records {"topic":"orders"} => 200 "records":[]
		on {"request":"Produce","action":"close"} => 409 ODRADEKTEST_BOOTSTRAP
		kill {"node":1} => 409`)
}

func TestUsage(t *testing.T) {
	for args, want := range map[string]string{"orders": "--topic orders", "--nodes 0": "expected 1 to 9", // any order
		"--port 65535 --nodes 2": "expected 0 to 65534", "--topic a:x": "NAME:PARTITIONS", "--set a": "key=value"} {
		cmd := Command()
		cmd.SilenceUsage, cmd.SilenceErrors = true, true
		cmd.SetArgs(strings.Fields(args))
		if err := cmd.Execute(); !errors.As(err, new(usage)) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", args, err)
		}
	}
}
