package console

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/testkit/testcluster"
)

// startNode runs a node and returns its address.
func startNode(t *testing.T, entries ...string) string {
	t.Helper()
	set := append([]string{"group.initial.rebalance.delay.ms=0"}, entries...)
	return testcluster.InProcess(t, testcluster.Config{Settings: set}).Node(1).Address()
}

// browser is a client of the console that runs no JavaScript.
type browser struct {
	t       *testing.T
	baseURL string
	http.Client
	console *Console
}

func openConsole(t *testing.T, o Options) *browser {
	t.Helper()
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(c)
	t.Cleanup(func() { server.Close(); c.Close() })
	return &browser{t: t, baseURL: server.URL, console: c}
}

func (p *browser) read(resp *http.Response, err error, status int) string {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	if resp.StatusCode != status {
		p.t.Fatalf("%s: status %d, want %d: %s", resp.Request.URL, resp.StatusCode, status, visibleText(string(body)))
	}
	if !strings.Contains(resp.Header.Get("Content-Security-Policy"), "default-src 'none'") {
		p.t.Errorf("%s has no Content-Security-Policy", resp.Request.URL)
	}
	return string(body)
}

func (p *browser) get(path string, query ...string) string {
	p.t.Helper()
	return p.getStatus(http.StatusOK, path, query...)
}

func (p *browser) getStatus(status int, path string, query ...string) string {
	p.t.Helper()
	resp, err := p.Get(p.baseURL + path + "?" + form(query).Encode())
	return p.read(resp, err, status)
}

func (p *browser) post(status int, path string, fields ...string) string {
	p.t.Helper()
	resp, err := p.PostForm(p.baseURL+path, form(fields))
	return p.read(resp, err, status)
}

func form(fields []string) url.Values {
	out := url.Values{}
	for i := 0; i < len(fields); i += 2 {
		out.Add(fields[i], fields[i+1])
	}
	return out
}

var tags = regexp.MustCompile(`(?s)<[^>]*>`)

// visibleText returns the text of a page without its markup.
func visibleText(page string) string {
	return strings.Join(strings.Fields(html.UnescapeString(tags.ReplaceAllString(page, " "))), " ")
}

func (p *browser) wantText(page string, texts ...string) {
	p.t.Helper()
	visible := visibleText(page)
	for _, want := range texts {
		if !strings.Contains(visible, want) {
			p.t.Errorf("the page does not contain %q:\n%s", want, visible)
		}
	}
}

// hostile lists strings that would run a script if the console did not escape them.
var hostile = []string{`<script>alert(1)</script>`, `"><img src=x onerror=alert(1)>`, `'--><svg onload=alert(1)>`, "javascript:alert(1)"}

// wantEscaped checks that no hostile string appears unescaped in a page.
func (p *browser) wantEscaped(page string) {
	p.t.Helper()
	for _, bad := range []string{"<script>alert", "<img", "<svg onload", `href="javascript:`} {
		if strings.Contains(page, bad) {
			p.t.Errorf("the page contains %q unescaped:\n%s", bad, page)
		}
	}
}

// TestCommonTasks covers the main uses of the console: finding a record, checking consumer lag, resetting a group,
// creating and changing a topic, and resending a record.
func TestCommonTasks(t *testing.T) {
	at := startNode(t)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}, Bootstrap: at})
	p.wantText(p.get("/"), "The cluster is healthy.", "Get started", "Brokers 1 of 1 online",
		"odradek cluster health --bootstrap "+at)
	p.wantText(p.post(http.StatusOK, "/topics/create", "name", "orders", "partitions", "2", "configs",
		"retention.ms=1234567\n"), "The topic was created.", "retention.ms 1234567 20.6 minutes topic")
	p.wantText(p.post(http.StatusConflict, "/topics/create", "name", "orders"), "TOPIC_ALREADY_EXISTS")
	p.wantText(p.get("/"), "Get started",
		"echo hello | odradek produce orders --bootstrap "+at+" odradek consume orders")
	start := time.Now().Add(-time.Hour).Truncate(time.Millisecond)
	fill(t, at, "orders", 200, start)

	if strings.Contains(p.get("/"), "Get started") {
		t.Error("the overview shows Get started although records exist")
	}
	page := p.get("/messages", "topic", "orders")
	p.wantText(page, "Scanned 100 records", "199", "{\"n\":199,\"big\":9007199254740993,\"in\":{\"list\":[199]}}")
	more := regexp.MustCompile(`rel="next" class="button" href="(/messages\?[^"]*at=[^"]*)"`).FindStringSubmatch(page)
	if more == nil {
		t.Fatal("the page has no link to the next page")
	}
	resp, err := p.Get(p.baseURL + html.UnescapeString(more[1]))
	next := p.read(resp, err, http.StatusOK)
	if p.wantText(next, `"n":149,`, `"n":100,`); strings.Contains(visibleText(next), `"n":150,`) {
		t.Error("a record appears on two pages")
	}
	for _, filter := range []string{"$.n = 7", "$.n == '7'", "$.in.list[0] = 7", "KEY-007", "$['in'].list = [7]"} {
		if page := p.get("/messages", "topic", "orders", "filter", filter); strings.Count(page, "/record?") != 1 ||
			!strings.Contains(visibleText(page), `"n":7,`) {
			t.Errorf("filter %s finds %s", filter, visibleText(page))
		}
	}
	p.wantText(p.getStatus(http.StatusBadRequest, "/messages", "topic", "orders", "filter", "$.n"),
		"such as $.customer.id = 42", "Filter")
	for _, value := range []string{"50", "5\u202f0", "0"} { // a number is an offset, even with digit grouping
		if page := p.get("/messages", "topic", "orders", "partition", "1", "value", value); !strings.Contains(page, `<option value="offset" selected>`) {
			t.Errorf("%q was not read as an offset", value)
		}
	}
	page = p.get("/messages", "topic", "orders", "from", "time", "value",
		start.Add(190*time.Second).UTC().Format(timeLayout))
	if p.wantText(page, `"n":190,`); strings.Contains(visibleText(page), `"n":189,`) ||
		strings.Count(page, "/record?") != 10 {
		t.Errorf("search from a timestamp: %s", visibleText(page))
	}

	p.wantText(p.get("/record", "topic", "orders", "partition", "1", "offset", "3"), `"big": 9007199254740993`, "trace",
		"Resend")
	again := p.get("/produce", "topic", "orders", "partition", "1", "offset", "3")
	p.wantText(again, `{"n":7,"big":9007199254740993,"in":{"list":[7]}}`, "trace: 7")
	sent := p.post(http.StatusOK, "/produce", "topic", "orders", "partition", "1", "key", "", "key-kind", "null", "value", "Grüße\r\nzwei", "headers", "a: b: c\r\n")
	p.wantText(sent, "The record was produced.", "Record 100 of orders , partition 1", "key null", "Grüße", "b: c")
	p.wantText(p.post(http.StatusBadRequest, "/produce", "topic", "orders", "partition", "2"),
		"its partition count is 2")
	if saved := p.get("/save", "topic", "orders", "partition", "1", "offset", "100", "part", "value"); saved != "Grüße\nzwei" {
		t.Errorf("saved %q", saved)
	}

	p.checkGroupReset(at)

	p.wantText(p.post(http.StatusOK, "/topic/config", "name", "orders", "key", "retention.ms", "value", "7d"),
		"retention.ms 604800000 7 days topic")
	p.shortensRetention()
	p.wantText(p.post(http.StatusOK, "/topic/grow", "name", "orders", "partitions", "3"), "Partitions 3")
	p.wantText(p.post(http.StatusBadRequest, "/topic/delete", "name", "orders", "typed", "order"),
		"nothing was deleted")
	p.wantText(p.post(http.StatusOK, "/topic/delete", "name", "orders", "typed", "orders"), "No topics.",
		"odradek topic delete orders --bootstrap "+at)
	p.wantText(p.getStatus(http.StatusNotFound, "/topic", "name", "orders"), "UNKNOWN_TOPIC_OR_PARTITION")
}

// fill produces n records with timestamps one second apart, alternating between two partitions.
func fill(t *testing.T, at, topic string, n int, start time.Time) {
	t.Helper()
	client, err := clientlib.New(clientlib.Config{Bootstrap: at})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	producer, err := client.NewProducer(clientlib.ProducerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range n {
		r := clientlib.Message{Topic: topic, Partition: new(int32(i % 2)), Key: fmt.Appendf(nil, "key-%03d", i),
			Timestamp: start.Add(time.Duration(i) * time.Second),
			Value:     fmt.Appendf(nil, `{"n":%d,"big":9007199254740993,"in":{"list":[%d]}}`, i, i), Headers: []clientlib.Header{{Key: "trace", Value: fmt.Append(nil, i)}}}
		if err := producer.Produce(t.Context(), &r, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := producer.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// checkGroupReset checks that an offset reset is rejected while the group has members, and applies only the previewed
// offsets.
func (p *browser) checkGroupReset(at string) {
	p.t.Helper()
	client, err := clientlib.New(clientlib.Config{Bootstrap: at, ClientID: hostile[0]})
	if err != nil {
		p.t.Fatal(err)
	}
	defer client.Close()
	id := hostile[1]
	group, err := client.Group(clientlib.GroupConfig{ID: id, Topics: []string{"orders"},
		Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}})
	if err != nil {
		p.t.Fatal(err)
	}
	for read := 0; read < 201; {
		records, err := group.Poll(p.t.Context())
		if err != nil {
			p.t.Fatal(err)
		}
		read += len(records)
	}
	if err := group.Commit(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
	page := p.get("/group", "id", id)
	p.wantEscaped(page)
	p.wantText(page, "Group "+id, "Members 1", hostile[0], "while the group has active members")
	stored := p.get("/messages", "topic", "__consumer_offsets")
	p.wantEscaped(stored)
	p.wantText(stored, "group "+id, hostile[0]+" at 127.0.0.1")
	page = p.get("/reset", "id", id, "to", "earliest")
	p.wantEscaped(page)
	p.wantText(page, "This is a preview.", "100 → 0 rereads 100 records", "while the group has active members")
	p.wantText(p.post(http.StatusConflict, "/reset", "id", id, "set", "0:100:0:orders"), "the offsets were not reset",
		hostile[0])
	if err := group.Close(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
	p.wantText(p.get("/reset", "id", id, "to", "shift", "value", "-10", "topic", "orders"),
		"100 → 90 rereads 10 records")
	p.wantText(p.post(http.StatusConflict, "/reset", "id", id, "set", "0:99:90:orders"), "after the preview")
	page = p.post(http.StatusOK, "/reset", "id", id, "set", "0:100:90:orders", "set", "1:101:91:orders")
	p.wantText(page, "The group's offsets were reset.", "Lag 20", "orders 0 90 100 10")
	// A console refreshes lag only every 15 seconds.
	fresh := openConsole(p.t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	for _, path := range []string{"/groups", "/", "/topic?name=orders", "/find?q=img"} {
		<-fresh.console.sharedSession.lags.Refresh()
		resp, err := fresh.Get(fresh.baseURL + path)
		page := p.read(resp, err, http.StatusOK)
		p.wantEscaped(page)
		p.wantText(page, id)
	}
	p.wantText(p.post(http.StatusOK, "/group/delete", "id", id, "typed", id), "Deleted successfully.",
		"No consumer groups.")
}

// TestUserInputIsEscaped checks that user-supplied text is displayed as text, and that a browser never renders a
// download.
func TestUserInputIsEscaped(t *testing.T) {
	at := startNode(t)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.post(http.StatusOK, "/topics/create", "name", "t", "partitions", "1")
	for i, text := range hostile {
		p.wantEscaped(p.post(http.StatusOK, "/produce", "topic", "t", "key", text, "value", text, "headers",
			strings.ReplaceAll(text, ":", "")+": "+text))
		page := p.get("/record", "topic", "t", "partition", "0", "offset", fmt.Sprint(i))
		p.wantEscaped(page)
		p.wantText(page, text)
		p.wantEscaped(p.get("/produce", "topic", "t", "partition", "0", "offset", fmt.Sprint(i)))
		p.wantEscaped(p.get("/messages", "topic", "t", "filter", text))
		p.wantEscaped(p.get("/record", "topic", "t", "partition", "0", "offset", fmt.Sprint(i), "filter", text, "from",
			text, "value", text))
		p.wantEscaped(p.getStatus(http.StatusBadRequest, "/topic", "name", text))
		p.wantEscaped(p.get("/topics", "q", text))
		p.wantEscaped(p.get("/groups", "q", text))
		p.wantEscaped(p.get("/find", "q", text))
		resp, err := p.Get(p.baseURL + "/save?topic=t&partition=0&part=value&offset=" + fmt.Sprint(i))
		if p.read(resp, err, http.StatusOK) != text || !strings.HasPrefix(resp.Header.Get("Content-Disposition"), "attachment") || resp.Header.Get("X-Content-Type-Options") != "nosniff" ||
			resp.Header.Get("Content-Type") != "application/octet-stream" {
			t.Errorf("%v", resp.Header)
		}
	}
	page := p.get("/messages", "topic", "t")
	p.wantEscaped(page)
	p.wantText(page, hostile...)
}

// TestGuards checks that cross-origin posts, changes in read-only mode and oversized forms are rejected.
func TestGuards(t *testing.T) {
	at := startNode(t)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	req, _ := http.NewRequest("POST", p.baseURL+"/topics/create", strings.NewReader("name=x"))
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Origin", "http://elsewhere.example")
	resp, err := p.Do(req)
	p.read(resp, err, http.StatusForbidden)
	p.wantText(p.post(http.StatusRequestEntityTooLarge, "/produce", "value", strings.Repeat("x", maxFormBytes)),
		"use odradek produce")
	p.wantText(p.getStatus(http.StatusNotFound, "/none"), "page not found")
	reads := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}, ReadOnly: true})
	reads.wantText(reads.post(http.StatusForbidden, "/topics/create", "name", "x"), "this console is read-only")
	if strings.Contains(reads.get("/topics"), "<form method=\"post\"") {
		t.Error("a read-only console shows a form that changes the cluster")
	}
	refuses := openConsole(t,
		Options{Cluster: clientlib.Config{Bootstrap: at}, Refuse: func(*http.Request) string { return "not today" }})
	refuses.wantText(refuses.getStatus(http.StatusForbidden, "/"), "not today")
	p.wantText(p.get("/topics"), "No topics.")
}

var hrefs = regexp.MustCompile(`<a [^>]*href="([^"]*)"`)

// links returns the link targets of a page.
func links(page string) (out []string) {
	for _, m := range hrefs.FindAllStringSubmatch(page, -1) {
		out = append(out, html.UnescapeString(m[1]))
	}
	return out
}
