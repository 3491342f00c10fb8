package demo

import (
	"bufio"
	"context"
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"odradek/clientlib"
	"odradek/internal/testkit/need"
)

// visitor uses a running demo over HTTP.
type visitor struct {
	t              *testing.T
	url, bootstrap string
	interrupt      func() error // ends the demo as Ctrl-C does, and returns the command's error
}

func execute(ctx context.Context, out io.Writer, args ...string) error {
	cmd := Command()
	cmd.SilenceUsage, cmd.SilenceErrors = true, true
	cmd.SetArgs(append([]string{}, args...))
	cmd.SetOut(out)
	cmd.SetErr(out)
	return cmd.ExecuteContext(ctx)
}

func visit(t *testing.T) *visitor {
	ctx, cancel := context.WithCancel(t.Context())
	output, out := io.Pipe()
	exited := make(chan error, 1)
	go func() {
		exited <- execute(ctx, out)
		_ = out.Close()
	}()
	v := &visitor{t: t, interrupt: sync.OnceValue(func() error { cancel(); return <-exited })}
	t.Cleanup(func() { _ = v.interrupt() })
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if _, address, ok := strings.Cut(lines.Text(), "connect to "); ok {
			v.bootstrap = address
		}
		if v.url = lines.Text(); strings.HasPrefix(v.url, "http://") {
			return v
		}
	}
	t.Fatalf("the demo printed no URL: %v", v.interrupt())
	return nil
}

var tags = regexp.MustCompile(`(?s)<[^>]*>`)

// request returns the status and the visible text of a page. headers holds alternating names and values.
func (v *visitor) request(method, query string, headers ...string) (status int, text string) {
	req, err := http.NewRequest(method, v.url+"?"+query, nil)
	if err != nil {
		v.t.Error(err)
		return 0, ""
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	req.Host = req.Header.Get("Host")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		v.t.Error(err)
		return 0, ""
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	text = html.UnescapeString(tags.ReplaceAllString(string(body), ""))
	return resp.StatusCode, strings.Join(strings.Fields(text), " ")
}

// await waits until the page matches a regular expression.
func (v *visitor) await(pattern string) {
	v.t.Helper()
	var text string
	defer func() {
		if v.t.Failed() {
			v.t.Log(text)
		}
	}()
	need.Eventually(v.t, "a page with "+pattern, func() bool {
		_, text = v.request("GET", "step=7")
		return regexp.MustCompile(pattern).MatchString(text)
	})
}

// press presses a button, and waits until the page matches a regular expression.
func (v *visitor) press(action, value, pattern string) {
	v.t.Helper()
	_, text := v.request("POST", url.Values{"step": {"7"}, "action": {action}, "value": {value}}.Encode())
	if !regexp.MustCompile(pattern).MatchString(text) {
		v.await(pattern)
	}
}

func TestInvalidFlags(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for args, want := range map[string]string{
		"orders":                            "takes no arguments",
		"--listen :8080":                    "use a loopback address",
		"--listen 0.0.0.0:0":                "use a loopback address",
		"--port 65535":                      "invalid --port 65535",
		"--listen " + taken.Addr().String(): "address already in use: choose another --listen",
		fmt.Sprint("--port ", taken.Addr().(*net.TCPAddr).Port): "address already in use: choose another --port",
	} {
		err := execute(t.Context(), io.Discard, strings.Fields(args)...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("demo %s: got %v, want %q", args, err, want)
		}
	}
}

func TestInvalidRequestsChangeNothing(t *testing.T) {
	v := visit(t)
	for _, header := range [][]string{{"Origin", "http://other.example"}, {"Sec-Fetch-Site", "cross-site"},
		{"Sec-Fetch-Site", "same-site"}, {"Host", "other.example"}, {"X-Forwarded-For", "192.0.2.1"}} {
		if status, _ := v.request("POST", "action=pause", header...); status != http.StatusForbidden {
			t.Errorf("%q: status %d, want 403", header, status)
		}
	}
	for _, query := range []string{"action=explode", "action=pause&step=8", "action=pause&step=x"} {
		if status, _ := v.request("POST", query); status != http.StatusBadRequest {
			t.Errorf("%s: status %d, want 400", query, status)
		}
	}
	if _, text := v.request("GET", "action=pause"); !strings.Contains(text, "Pause orders") {
		t.Errorf("the orders are paused: %s", text)
	}
	v.press("stop-broker", "4", `Invalid broker "4": expected 1 to 3`)
	v.press("start-broker", "1", "Broker 1 is already running")
	v.press("batch", "huge", `Invalid batch size "huge"`)
	v.press("send", "", "The key is empty")
	v.press("send", strings.Repeat("k", keyBytesMax+1), "The key has 101 bytes")
	for range consumersMax - firstConsumers {
		v.press("add", "", "Started consumer")
	}
	v.press("add", "", "at most 6 consumers")
	for range consumersMax {
		v.press("kill", "", "Killed consumer")
	}
	v.press("kill", "", "No consumer is running")
}

func TestExplainsEarlierChanges(t *testing.T) {
	v := visit(t)
	v.press("batch", "large", "The producer still uses large batches")
	client, err := clientlib.New(clientlib.Config{Bootstrap: v.bootstrap})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if _, err := client.Admin().DeleteTopics(t.Context(), topic); err != nil {
		t.Fatal(err)
	}
	v.await("Cannot show topic orders")
	v.press("send", "eli", "The topic orders was deleted")
}

func TestTopicDeletedDuringAnAction(t *testing.T) {
	d, err := start(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	defer d.close()
	deleteAndSend := func(d *demo, ctx context.Context, key string) (string, error) {
		if _, err := d.client.Admin().DeleteTopics(ctx, topic); err != nil {
			return "", err
		}
		for { // the leader can accept a record before it sees the deletion
			if _, err := d.sendWithKey(ctx, key); err != nil {
				return "", err
			}
		}
	}
	d.finish(action{run: withTopic(deleteAndSend)}, "eli")
	if text := d.snapshot().Outcome.Text; !strings.HasPrefix(text, "The topic orders was deleted") {
		t.Errorf("the outcome is %q, want the deletion of the topic", text)
	}
}

// TestRecoversFromStoppedBrokers restarts the brokers in the order in which they stopped, so that the broker with the
// newest data returns last.
func TestRecoversFromStoppedBrokers(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	const verdicts = "2 lost, 0 repeated.*0 lost, 3 repeated.*0 lost, 0 repeated"
	v := visit(t)
	v.press("stop-broker", "1", "Broker 1 is stopped.*Broker 1 offline")
	v.press("stop-broker", "1", "Broker 1 is already stopped")
	v.press("crash", "", verdicts)
	v.press("stop-broker", "2", "Broker 2 is stopped.*Only one broker is running")
	v.await("Broker 2 offline Broker 3 3 replicas, leads 3")
	v.press("send", "eli", "Nothing was changed, because too few brokers are running")
	v.press("stop-broker", "3", "Broker 3 is stopped.*No broker is running.*Cannot show topic orders")
	v.press("add", "", "Started consumer-3")
	v.press("start-broker", "1", "Broker 1 is running again.*rejects records with acks=all")
	v.press("start-broker", "2", "Broker 2 is running again.*Start broker 3. It may have records")
	v.press("send", "eli", "A partition is offline: start the stopped broker")
	v.press("start-broker", "3", "Broker 3 is running again")
	v.press("send", "eli", "Your record with the key “eli” is in partition 1")
	v.press("crash", "", verdicts)
	v.await(`(Broker \d 3 replicas, leads 1 ){3}.*Stable, total lag 0 .*consumer-3 partition 2`)
}

func TestButtonsDuringAnAction(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	v := visit(t)
	client, err := clientlib.New(clientlib.Config{Bootstrap: v.bootstrap, ClientID: "outsider"})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	group, err := client.Group(clientlib.GroupConfig{ID: groupID, Topics: []string{topic}})
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		for err := error(nil); err == nil; {
			_, err = group.Poll(t.Context())
		}
	}()
	v.await("outsider partition 2")
	v.press("rewind", "", "Stopping the consumers to rewind the group…")
	v.press("stop-broker", "1", "A button that was pressed in the meantime had no effect")
	v.await(`Cannot rewind, because the client "outsider" is a member.*Broker 1 3 replicas.*consumer-2 partition 1`)

	v.press("rewind", "", "Stopping the consumers to rewind the group…")
	if err := v.interrupt(); err != nil {
		t.Errorf("an interrupt during an action: %v", err)
	}
	page, _ := url.Parse(v.url)
	for _, address := range append(strings.Split(v.bootstrap, ","), page.Host) {
		if conn, err := net.Dial("tcp", address); err == nil {
			_ = conn.Close()
			t.Errorf("%s still accepts connections", address)
		}
	}
}
