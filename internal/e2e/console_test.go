package e2e

import (
	"bufio"
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/browser"
	"odradek/internal/testkit/need"
)

// TestConsole uses the console in a browser, with only the keyboard, against Odradek and against Apache Kafka. It finds
// a record, resends it, resets a group and follows a topic live.
func TestConsole(t *testing.T) {
	t.Parallel()
	needBrowser(t)
	t.Run("ours", func(t *testing.T) {
		n := start(t)
		testConsoleWithKeyboard(t, n.address, "http://"+n.admin, 4)
	})
	t.Run("kafka", func(t *testing.T) {
		need.Long(t)
		kafka, err := brokers.StartKafka(java(t), t.TempDir(), nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(kafka.End)
		testConsoleWithKeyboard(t, kafka.Address, startConsoleProcess(t, kafka.Address), 3)
	})
}

// startConsoleProcess starts odradek console, and returns its URL without the token, which the same user does not need.
func startConsoleProcess(t *testing.T, bootstrap string) string {
	return startConsoleWith(t, "--bootstrap", bootstrap)
}

func startConsoleWith(t *testing.T, flags ...string) string {
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, append([]string{"console", "--listen", "127.0.0.1:0"}, flags...)...)
	result, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	var output string
	for lines := bufio.NewScanner(result); lines.Scan(); output += lines.Text() + "\n" {
		if at := regexp.MustCompile(`http://[^\s/]+`).FindString(lines.Text()); at != "" {
			return at
		}
	}
	t.Fatalf("the console printed no URL:\n%s", output)
	return ""
}

// keyboardBrowser operates a browser page with key presses only.
type keyboardBrowser struct {
	t   *testing.T
	ctx context.Context
	*browser.Page
}

func (h *keyboardBrowser) must(err error) {
	h.t.Helper()
	if err != nil {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second) // the browser may have been killed
		defer cancel()
		result, _ := h.Eval(ctx, "location.href + ' ' + document.body.innerText")
		h.t.Fatalf("%v\n%s", err, result)
	}
}

// tabTo presses Tab until the field or link with the given name has the focus.
func (h *keyboardBrowser) tabTo(name string) {
	h.t.Helper()
	const focused = `(() => { const e = document.activeElement; return ((e.labels && e.labels[0] ? e.labels[0].innerText : "") + " " + e.innerText + " " + (e.ariaLabel || "")).trim(); })()`
	for range 300 {
		h.must(h.Press(h.ctx, "Tab"))
		result, err := h.Eval(h.ctx, focused)
		h.must(err)
		if strings.HasPrefix(result, `"`+name) {
			return
		}
	}
	h.must(fmt.Errorf("no element named %q is reachable by keyboard", name))
}

// enter presses Enter, and waits for the next page to load and show want.
func (h *keyboardBrowser) enter(want string) {
	h.t.Helper()
	h.must(h.Navigate(h.ctx, func() error { return h.Press(h.ctx, "Enter") }))
	h.awaitText(want)
}

func (h *keyboardBrowser) awaitText(want string) {
	h.t.Helper()
	h.must(h.Until(h.ctx, "document.body.innerText.includes("+strconv.Quote(want)+")"))
}

func testConsoleWithKeyboard(t *testing.T, bootstrap, console string, charts int) {
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute)
	defer cancel()
	client, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if _, err := client.Admin().CreateTopics(ctx, false, clientlib.NewTopic{Name: "payments", Partitions: 2, ReplicationFactor: 1}); err != nil {
		t.Fatal(err)
	}
	producer, err := client.NewProducer(clientlib.ProducerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	send := func(value string, at time.Time) {
		if _, err := producer.ProduceWait(ctx, &clientlib.Message{Topic: "payments", Partition: new(int32(1)),
			Key: []byte("of " + value), Value: []byte(value), Timestamp: at}); err != nil {
			t.Fatal(err)
		}
	}
	start := time.Now().Add(-time.Hour)
	for i := range 30 {
		send(fmt.Sprintf(`{"customer":{"id":%d}}`, i), start.Add(time.Duration(i)*time.Minute))
	}
	if err := client.Admin().AlterGroupOffsets(ctx, "billing", clientlib.CommitOffset{TopicPartition: clientlib.TopicPartition{Topic: "payments", Partition: 1}, Offset: 20, LeaderEpoch: -1}); err != nil {
		t.Fatal(err)
	}

	p, err := browser.Open(ctx, browser.Find())
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	h := &keyboardBrowser{t, ctx, p}
	h.must(p.Visit(ctx, console))
	h.awaitText("Brokers")
	h.awaitText("Records in")
	h.must(p.Press(ctx, "/"))
	h.must(p.Type(ctx, "payments"))
	h.enter("Scanned 30 records")
	h.tabTo("Filter")
	h.must(p.Type(ctx, "$.customer.id = 7"))
	h.enter(`{"customer":{"id":7}}`)
	h.tabTo("Search")
	h.must(p.Press(ctx, "ArrowDown"))
	if at, _ := p.Eval(ctx, "document.activeElement.innerText"); at != `"7"` {
		t.Errorf("the arrow key moved the focus to %s", at)
	}
	if result, _ := p.Eval(ctx, "document.querySelectorAll('.messages tbody tr').length"); result != "1" {
		t.Errorf("the search found %s records, want 1", result)
	}
	_, err = p.Eval(ctx, "document.querySelector('.messages tbody a').focus()")
	h.must(err)
	h.enter("Record 7 of payments")
	h.tabTo("Resend")
	h.enter("Produce")
	h.tabTo("Send")
	h.enter("The record was produced.")

	messages := func() {
		h.must(p.Press(ctx, "/"))
		h.must(p.Type(ctx, "payments"))
		h.enter("Scanned 31 records")
	}
	messages()
	h.tabTo("Filter")
	h.must(p.Type(ctx, `of {"customer":{"id":9}}`)) // this text occurs only in a key
	h.enter(`of {"customer":{"id":9}}`)
	messages()
	h.tabTo("Show")
	for range 3 {
		h.must(p.Press(ctx, "ArrowDown"))
	}
	h.tabTo("Offset or time")
	h.must(p.Type(ctx, start.Add(29*time.Minute-time.Second).UTC().Format(time.RFC3339)))
	h.enter("Scanned 2 records") // the last of the 30 original records, and the resent record

	h.must(p.Press(ctx, "/"))
	h.must(p.Type(ctx, "billing"))
	h.enter("Group billing")
	h.tabTo("Reset offsets")
	h.must(p.Press(ctx, "Enter"))
	h.tabTo("Preview")
	h.enter("rereads 20 records")
	h.tabTo("Reset offsets")
	h.enter("The group's offsets were reset.")

	h.must(p.Visit(ctx, console+"/topics"))
	h.tabTo("Create a topic")
	h.must(p.Press(ctx, "Enter"))
	h.tabTo("Name")
	h.must(p.Type(ctx, "refunds"))
	h.tabTo("Replication factor")
	h.must(p.Type(ctx, "1"))
	h.enter("The topic was created.")
	h.tabTo("retention.ms") // a row of the table links to its editor
	h.enter("Edit configuration")
	h.must(p.Until(ctx, `document.activeElement.name == "value"`))
	_, err = p.Eval(ctx, "document.activeElement.select()")
	h.must(err)
	h.must(p.Type(ctx, "7d"))
	h.enter("7 days")
	h.tabTo("Delete topic") // this control precedes the long tables in the tab order
	h.must(p.Press(ctx, "Enter"))
	h.tabTo("Type the topic name")
	h.must(p.Type(ctx, "refunds"))
	h.enter("Deleted successfully.")

	h.checkOpenTransaction(bootstrap, console)
	h.checkTimeline(console)
	h.checkNarrowScreen(console)
	h.checkMenu(console)
	h.checkCharts(charts, func() { send("load", time.Now()) })

	h.must(p.Visit(ctx, console+"/messages?topic=payments&live=1"))
	send("news", time.Now())
	h.awaitText("news")
	h.must(p.Close())
	for _, e := range p.Errors {
		t.Errorf("browser error: %s", e)
	}
	for _, to := range p.Requests {
		if !strings.HasPrefix(to, console) && to != "about:blank" {
			t.Errorf("request to another origin: %s", to)
		}
	}
}

// checkTimeline checks that the timeline is a single tab stop, and that the arrow keys move along it.
func (h *keyboardBrowser) checkTimeline(console string) {
	h.t.Helper()
	// The console omits the timeline if the brokers need more than 400 ms for it.
	need.Eventually(h.t, "the page has a time line", func() bool {
		h.must(h.Visit(h.ctx, console+"/messages?topic=payments"))
		found, err := h.Eval(h.ctx, `document.querySelector(".line a") !== null`)
		h.must(err)
		return found == "true"
	})
	h.tabTo("Search")
	const bar = `[...document.querySelectorAll(".line a")].indexOf(document.activeElement)`
	h.must(h.Press(h.ctx, "Tab"))
	h.must(h.Until(h.ctx, bar+" == 0"))
	h.must(h.Press(h.ctx, "ArrowRight"))
	h.must(h.Press(h.ctx, "ArrowRight"))
	h.must(h.Until(h.ctx, bar+" == 2"))
	h.must(h.Press(h.ctx, "Tab"))
	h.must(h.Until(h.ctx, bar+" == -1"))
}

// checkNarrowScreen checks that no page overflows on a phone screen.
func (h *keyboardBrowser) checkNarrowScreen(console string) {
	h.t.Helper()
	h.must(h.Emulate(h.ctx, 390, 844, false))
	for _, path := range []string{"/", "/topics", "/topic?name=payments", "/messages?topic=payments", "/record?topic=payments&partition=1&offset=7&filter=of", "/groups",
		"/group?id=billing", "/reset?id=billing&to=earliest", "/cluster", "/cluster?broker=1", "/transactions",
		"/live?topic=payments&group=billing"} {
		h.must(h.Visit(h.ctx, console+path))
		result, err := h.Eval(h.ctx, browser.FindOverflow)
		h.must(err)
		if result != `""` {
			h.t.Errorf("%s: %s", path, result)
		}
	}
	h.must(h.Emulate(h.ctx, 1280, 800, false))
}

// checkOpenTransaction uses the console to find the transaction that blocks a read_committed consumer.
func (h *keyboardBrowser) checkOpenTransaction(bootstrap, console string) {
	h.t.Helper()
	client, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	h.must(err)
	defer client.Close()
	producer, err := client.NewProducer(clientlib.ProducerConfig{TransactionalID: "ledger-writer"})
	h.must(err)
	txn, err := producer.Begin(h.ctx)
	h.must(err)
	h.must(txn.Produce(h.ctx, &clientlib.Message{Topic: "payments", Partition: new(int32(0)),
		Value: []byte("in doubt")}, nil))
	h.must(producer.Flush(h.ctx))
	h.must(h.Visit(h.ctx, console))
	h.tabTo("Transactions")
	h.enter("ledger-writer")
	h.awaitText("Ongoing")
	h.must(txn.Abort(h.ctx))
	h.must(h.Visit(h.ctx, console+"/messages?topic=payments"))
	h.awaitText("in doubt")
	h.tabTo("Committed only")
	h.must(h.Press(h.ctx, " "))
	h.must(h.Press(h.ctx, "Tab"))
	h.enter("Scanned")
	h.must(h.Until(h.ctx, `!document.body.innerText.includes("in doubt")`))
}

// TestConsoleOfDeadNode checks that an open page reports when it stops refreshing: in a pause, and when its node dies.
func TestConsoleOfDeadNode(t *testing.T) {
	t.Parallel()
	needBrowser(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	n := start(t)
	p, err := browser.Open(ctx, browser.Find())
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	h := &keyboardBrowser{t, ctx, p}
	h.must(p.Visit(ctx, "http://"+n.admin))
	h.awaitText("The cluster is healthy")
	_, err = p.Eval(ctx, `getSelection().selectAllChildren(document.querySelector("main"))`)
	h.must(err)
	h.awaitText("Paused while text is selected")
	_, err = p.Eval(ctx, `getSelection().removeAllRanges()`)
	h.must(err)
	h.must(p.Until(ctx, `document.getElementById("paused") === null`))
	n.kill()
	h.awaitText("Refresh failed")
}
