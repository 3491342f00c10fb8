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
	"odradek/internal/checks/need"
	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/browser"
)

// TestConsole looks into a node of ours and into Apache Kafka with a browser, by keyboard alone: finds a record, sends it again, moves a group back, follows a topic.
func TestConsole(t *testing.T) {
	t.Parallel()
	needBrowser(t)
	t.Run("ours", func(t *testing.T) {
		n := start(t)
		byKeyboard(t, n.address, "http://"+n.admin)
	})
	t.Run("kafka", func(t *testing.T) {
		need.Long(t)
		kafka, err := brokers.StartKafka(java(t), t.TempDir(), nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(kafka.End)
		byKeyboard(t, kafka.Address, consoleFor(t, kafka.Address))
	})
}

// consoleFor runs odradek console, and returns where it serves.
func consoleFor(t *testing.T, bootstrap string) string {
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, "console", "--bootstrap", bootstrap, "--listen", "127.0.0.1:0")
	said, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	line, err := bufio.NewReader(said).ReadString('\n')
	at := regexp.MustCompile(`http://\S+`).FindString(line)
	if at == "" {
		t.Fatalf("%q, %v", line, err)
	}
	return at
}

// hands are on a keyboard.
type hands struct {
	t   *testing.T
	ctx context.Context
	*browser.Page
}

func (h *hands) must(err error) {
	h.t.Helper()
	if err != nil {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second) // the browser may have been killed
		defer cancel()
		said, _ := h.Ask(ctx, "location.href + ' ' + document.body.innerText")
		h.t.Fatalf("%v\n%s", err, said)
	}
}

// to presses Tab until the field or link of that name has the focus.
func (h *hands) to(name string) {
	h.t.Helper()
	const focused = `(() => { const e = document.activeElement; return ((e.labels && e.labels[0] ? e.labels[0].innerText : "") + " " + e.innerText + " " + (e.ariaLabel || "")).trim(); })()`
	for range 300 {
		h.must(h.Press(h.ctx, "Tab"))
		said, err := h.Ask(h.ctx, focused)
		h.must(err)
		if strings.HasPrefix(said, `"`+name) {
			return
		}
	}
	h.must(fmt.Errorf("nothing called %q can be reached by keyboard", name))
}

// enter presses Enter, and waits for the page that it leads to and for what that says.
func (h *hands) enter(want string) {
	h.t.Helper()
	h.must(h.Loading(h.ctx, func() error { return h.Press(h.ctx, "Enter") }))
	h.sees(want)
}

func (h *hands) sees(want string) {
	h.t.Helper()
	h.must(h.Until(h.ctx, "document.body.innerText.includes("+strconv.Quote(want)+")"))
}

func byKeyboard(t *testing.T, bootstrap, console string) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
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
	began := time.Now().Add(-time.Hour)
	for i := range 30 {
		send(fmt.Sprintf(`{"customer":{"id":%d}}`, i), began.Add(time.Duration(i)*time.Minute))
	}
	if err := client.Admin().AlterGroupOffsets(ctx, "billing", clientlib.CommitOffset{TopicPartition: clientlib.TopicPartition{Topic: "payments", Partition: 1}, Offset: 20, LeaderEpoch: -1}); err != nil {
		t.Fatal(err)
	}

	p, err := browser.Open(ctx, browser.Find())
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	h := &hands{t, ctx, p}
	h.must(p.Visit(ctx, console))
	h.sees("Brokers")
	h.sees("Records in")
	h.must(p.Press(ctx, "/"))
	h.must(p.Type(ctx, "payments"))
	h.enter("Topic payments")
	h.to("Messages")
	h.enter("Scanned 30 records")
	h.to("Filter")
	h.must(p.Type(ctx, "$.customer.id = 7"))
	h.enter(`{"customer":{"id":7}}`)
	h.to("Search")
	h.must(p.Press(ctx, "ArrowDown"))
	if at, _ := p.Ask(ctx, "document.activeElement.innerText"); at != `"7"` {
		t.Errorf("the arrow key leads to %s", at)
	}
	if said, _ := p.Ask(ctx, "document.querySelectorAll('.messages tbody tr').length"); said != "1" {
		t.Errorf("%s records are found", said)
	}
	_, err = p.Ask(ctx, "document.querySelector('.messages tbody a').focus()")
	h.must(err)
	h.enter("Record 7 of payments")
	h.to("Resend")
	h.enter("Produce")
	h.to("Send")
	h.enter("The record was produced.")

	messages := func() {
		h.must(p.Press(ctx, "/"))
		h.must(p.Type(ctx, "payments"))
		h.enter("Topic payments")
		h.to("Messages")
		h.enter("Scanned 31 records")
	}
	messages()
	h.to("Filter")
	h.must(p.Type(ctx, `of {"customer":{"id":9}}`)) // only a key has it
	h.enter(`of {"customer":{"id":9}}`)
	messages()
	h.to("Show")
	for range 3 {
		h.must(p.Press(ctx, "ArrowDown"))
	}
	h.to("Offset or time")
	h.must(p.Type(ctx, "-32m"))
	h.enter("Scanned 2 records") // the last of the first thirty, and the one that was sent again

	h.must(p.Press(ctx, "/"))
	h.must(p.Type(ctx, "billing"))
	h.enter("Group billing")
	h.to("Reset offsets")
	h.must(p.Press(ctx, "Enter"))
	h.to("Preview")
	h.enter("rereads 20 records")
	h.to("Reset offsets")
	h.enter("The group's offsets were reset.")

	h.must(p.Visit(ctx, console+"/topics"))
	h.to("Create a topic")
	h.must(p.Press(ctx, "Enter"))
	h.to("Name")
	h.must(p.Type(ctx, "refunds"))
	h.to("Replication factor")
	h.must(p.Type(ctx, "1"))
	h.enter("The topic was created.")
	h.to("retention.ms") // a row of the table leads to its value
	h.enter("Edit configuration")
	h.must(p.Until(ctx, `document.activeElement.name == "value"`))
	_, err = p.Ask(ctx, "document.activeElement.select()")
	h.must(err)
	h.must(p.Type(ctx, "7d"))
	h.enter("7 days")
	h.to("Delete topic") // before all that is long
	h.must(p.Press(ctx, "Enter"))
	h.to("Type the topic name")
	h.must(p.Type(ctx, "refunds"))
	h.enter("Deleted successfully.")

	h.doubtful(bootstrap, console)
	h.line(console)
	h.narrow(console)

	h.must(p.Visit(ctx, console+"/messages?topic=payments&live=1"))
	send("news", time.Now())
	h.sees("news")
	h.must(p.Close())
	for _, e := range p.Errors {
		t.Errorf("an error in the browser: %s", e)
	}
	for _, to := range p.Requests {
		if !strings.HasPrefix(to, console) && to != "about:blank" {
			t.Errorf("a request elsewhere: %s", to)
		}
	}
}

// line goes through the time line: it is one stop on the way to the records, and the arrow keys lead along it.
func (h *hands) line(console string) {
	h.t.Helper()
	// The console omits the time line if the brokers need more than 400 ms for it.
	need.Eventually(h.t, "the page has a time line", func() bool {
		h.must(h.Visit(h.ctx, console+"/messages?topic=payments"))
		found, err := h.Ask(h.ctx, `document.querySelector(".line a") !== null`)
		h.must(err)
		return found == "true"
	})
	h.to("Search")
	const bar = `[...document.querySelectorAll(".line a")].indexOf(document.activeElement)`
	h.must(h.Press(h.ctx, "Tab"))
	h.must(h.Until(h.ctx, bar+" == 0"))
	h.must(h.Press(h.ctx, "ArrowRight"))
	h.must(h.Press(h.ctx, "ArrowRight"))
	h.must(h.Until(h.ctx, bar+" == 2"))
	h.must(h.Press(h.ctx, "Tab"))
	h.must(h.Until(h.ctx, bar+" == -1"))
}

// narrow looks at the pages as on a phone: nothing lies beyond the edge.
func (h *hands) narrow(console string) {
	h.t.Helper()
	h.must(h.Look(h.ctx, 390, 844, false))
	for _, path := range []string{"/", "/topics", "/topic?name=payments", "/messages?topic=payments", "/record?topic=payments&partition=1&offset=7&filter=of", "/groups",
		"/group?id=billing", "/reset?id=billing&to=earliest", "/cluster", "/cluster?broker=1", "/transactions"} {
		h.must(h.Visit(h.ctx, console+path))
		said, err := h.Ask(h.ctx, browser.Wide)
		h.must(err)
		if said != `""` {
			h.t.Errorf("%s: %s", path, said)
		}
	}
	h.must(h.Look(h.ctx, 1280, 800, false))
}

// doubtful finds out why a consumer of what is committed gets no more.
func (h *hands) doubtful(bootstrap, console string) {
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
	h.to("Transactions")
	h.enter("ledger-writer")
	h.sees("Ongoing")
	h.must(txn.Abort(h.ctx))
	h.must(h.Visit(h.ctx, console+"/messages?topic=payments"))
	h.sees("in doubt")
	h.to("Committed only")
	h.must(h.Press(h.ctx, " "))
	h.must(h.Press(h.ctx, "Tab"))
	h.enter("Scanned")
	h.must(h.Until(h.ctx, `!document.body.innerText.includes("in doubt")`))
}

// TestConsoleOfDeadNode: a page that is left open never looks better than the cluster.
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
	h := &hands{t, ctx, p}
	h.must(p.Visit(ctx, "http://"+n.admin))
	h.sees("The cluster is healthy")
	n.kill()
	h.sees("Refresh failed")
}
