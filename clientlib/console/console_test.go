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
	"odradek/internal/testcluster"
)

// startNode runs a node and returns its address.
func startNode(t *testing.T, entries ...string) string {
	t.Helper()
	set := append([]string{"group.initial.rebalance.delay.ms=0"}, entries...)
	return testcluster.InProcess(t, testcluster.Config{Settings: set}).Node(1).Address()
}

// person uses a console without a script.
type person struct {
	t  *testing.T
	at string
	http.Client
	console *Console
}

func open(t *testing.T, o Options) *person {
	t.Helper()
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(c)
	t.Cleanup(func() { server.Close(); c.Close() })
	return &person{t: t, at: server.URL, console: c}
}

func (p *person) read(resp *http.Response, err error, status int) string {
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
		p.t.Fatalf("%s: status %d, want %d: %s", resp.Request.URL, resp.StatusCode, status, words(string(body)))
	}
	if !strings.Contains(resp.Header.Get("Content-Security-Policy"), "default-src 'none'") {
		p.t.Errorf("%s has no policy", resp.Request.URL)
	}
	return string(body)
}

func (p *person) get(path string, query ...string) string {
	p.t.Helper()
	return p.gets(http.StatusOK, path, query...)
}

func (p *person) gets(status int, path string, query ...string) string {
	p.t.Helper()
	resp, err := p.Get(p.at + path + "?" + form(query).Encode())
	return p.read(resp, err, status)
}

func (p *person) post(status int, path string, fields ...string) string {
	p.t.Helper()
	resp, err := p.PostForm(p.at+path, form(fields))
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

// words are what a person reads on a page.
func words(page string) string {
	return strings.Join(strings.Fields(html.UnescapeString(tags.ReplaceAllString(page, " "))), " ")
}

func (p *person) wants(page string, texts ...string) {
	p.t.Helper()
	said := words(page)
	for _, want := range texts {
		if !strings.Contains(said, want) {
			p.t.Errorf("the page does not say %q:\n%s", want, said)
		}
	}
}

// hostile are texts that would do something if one of them were not escaped.
var hostile = []string{`<script>alert(1)</script>`, `"><img src=x onerror=alert(1)>`, `'--><svg onload=alert(1)>`, "javascript:alert(1)"}

// harmless demands that none of them became part of a page.
func (p *person) harmless(page string) {
	p.t.Helper()
	for _, bad := range []string{"<script>alert", "<img", "<svg onload", `href="javascript:`} {
		if strings.Contains(page, bad) {
			p.t.Errorf("%q is part of a page:\n%s", bad, page)
		}
	}
}

// TestWalk does what people open a console for: find a record, see who is behind, move a group back, make and change a topic, send a record again.
func TestWalk(t *testing.T) {
	at := startNode(t)
	p := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}, Bootstrap: at})
	p.wants(p.get("/"), "The cluster is healthy.", "Get started", "Brokers 1 of 1 online",
		"odradek cluster health --bootstrap "+at)
	p.wants(p.post(http.StatusOK, "/topics/create", "name", "orders", "partitions", "2", "configs",
		"retention.ms=1234567\n"), "The topic was created.", "retention.ms 1234567 20.6 minutes topic")
	p.wants(p.post(http.StatusConflict, "/topics/create", "name", "orders"), "TOPIC_ALREADY_EXISTS")
	p.wants(p.get("/"), "Get started", "echo hello | odradek produce orders --bootstrap "+at+" odradek consume orders")
	began := time.Now().Add(-time.Hour).Truncate(time.Millisecond)
	fill(t, at, "orders", 200, began)

	if strings.Contains(p.get("/"), "Get started") {
		t.Error("there are records, and the first page still says how to write one")
	}
	page := p.get("/messages", "topic", "orders")
	p.wants(page, "Scanned 100 records", "199", "{\"n\":199,\"big\":9007199254740993,\"in\":{\"list\":[199]}}")
	more := regexp.MustCompile(`rel="next" class="button" href="(/messages\?[^"]*at=[^"]*)"`).FindStringSubmatch(page)
	if more == nil {
		t.Fatal("it does not go on")
	}
	resp, err := p.Get(p.at + html.UnescapeString(more[1]))
	next := p.read(resp, err, http.StatusOK)
	if p.wants(next, `"n":149,`, `"n":100,`); strings.Contains(words(next), `"n":150,`) {
		t.Error("a record comes on two pages")
	}
	for _, filter := range []string{"$.n = 7", "$.n == '7'", "$.in.list[0] = 7", "KEY-007", "$['in'].list = [7]"} {
		if page := p.get("/messages", "topic", "orders", "filter", filter); strings.Count(page, "/record?") != 1 || !strings.Contains(words(page), `"n":7,`) {
			t.Errorf("filter %s finds %s", filter, words(page))
		}
	}
	p.wants(p.gets(http.StatusBadRequest, "/messages", "topic", "orders", "filter", "$.n"), "such as $.customer.id = 42", "Filter")
	for _, value := range []string{"50", "5\u202f0", "0"} { // a number is an offset, also one that was copied from a page
		if page := p.get("/messages", "topic", "orders", "partition", "1", "value", value); !strings.Contains(page, `<option value="offset" selected>`) {
			t.Errorf("%q is no offset", value)
		}
	}
	page = p.get("/messages", "topic", "orders", "from", "time", "value", began.Add(190*time.Second).UTC().Format(layout))
	if p.wants(page, `"n":190,`); strings.Contains(words(page), `"n":189,`) || strings.Count(page, "/record?") != 10 {
		t.Errorf("from a time on: %s", words(page))
	}

	p.wants(p.get("/record", "topic", "orders", "partition", "1", "offset", "3"), `"big": 9007199254740993`, "trace",
		"Resend")
	again := p.get("/produce", "topic", "orders", "partition", "1", "offset", "3")
	p.wants(again, `{"n":7,"big":9007199254740993,"in":{"list":[7]}}`, "trace: 7")
	sent := p.post(http.StatusOK, "/produce", "topic", "orders", "partition", "1", "key", "", "key-kind", "null", "value", "Grüße\r\nzwei", "headers", "a: b: c\r\n")
	p.wants(sent, "The record was produced.", "Record 100 of orders , partition 1", "key null", "Grüße", "b: c")
	p.wants(p.post(http.StatusBadRequest, "/produce", "topic", "orders", "partition", "2"), "its partition count is 2")
	if saved := p.get("/save", "topic", "orders", "partition", "1", "offset", "100", "part", "value"); saved != "Grüße\nzwei" {
		t.Errorf("saved %q", saved)
	}

	p.groups(at)

	p.wants(p.post(http.StatusOK, "/topic/config", "name", "orders", "key", "retention.ms", "value", "7d"), "retention.ms 604800000 7 days topic")
	p.shortensRetention()
	p.wants(p.post(http.StatusOK, "/topic/grow", "name", "orders", "partitions", "3"), "Partitions 3")
	p.wants(p.post(http.StatusBadRequest, "/topic/delete", "name", "orders", "typed", "order"), "nothing was deleted")
	p.wants(p.post(http.StatusOK, "/topic/delete", "name", "orders", "typed", "orders"), "No topics.",
		"odradek topic delete orders --bootstrap "+at)
	p.wants(p.gets(http.StatusNotFound, "/topic", "name", "orders"), "UNKNOWN_TOPIC_OR_PARTITION")
}

// fill writes records, one a second, to the partitions of a topic by turns.
func fill(t *testing.T, at, topic string, n int, began time.Time) {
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
			Timestamp: began.Add(time.Duration(i) * time.Second),
			Value:     fmt.Appendf(nil, `{"n":%d,"big":9007199254740993,"in":{"list":[%d]}}`, i, i), Headers: []clientlib.Header{{Key: "trace", Value: fmt.Append(nil, i)}}}
		if err := producer.Produce(t.Context(), &r, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := producer.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// groups moves a group back: not while it has members, and only to what was shown.
func (p *person) groups(at string) {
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
	p.harmless(page)
	p.wants(page, "Group "+id, "Members 1", hostile[0], "while the group has active members")
	stored := p.get("/messages", "topic", "__consumer_offsets")
	p.harmless(stored)
	p.wants(stored, "group "+id, hostile[0]+" at 127.0.0.1")
	page = p.get("/reset", "id", id, "to", "earliest")
	p.harmless(page)
	p.wants(page, "This is a preview.", "100 → 0 rereads 100 records", "while the group has active members")
	p.wants(p.post(http.StatusConflict, "/reset", "id", id, "set", "0:100:0:orders"), "the offsets were not reset",
		hostile[0])
	if err := group.Close(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
	p.wants(p.get("/reset", "id", id, "to", "shift", "value", "-10", "topic", "orders"), "100 → 90 rereads 10 records")
	p.wants(p.post(http.StatusConflict, "/reset", "id", id, "set", "0:99:90:orders"), "after the preview")
	page = p.post(http.StatusOK, "/reset", "id", id, "set", "0:100:90:orders", "set", "1:101:91:orders")
	p.wants(page, "The group's offsets were reset.", "Lag 20", "orders 0 90 100 10")
	fresh := open(p.t, Options{Cluster: clientlib.Config{Bootstrap: at}}) // how far groups are behind is looked at every quarter of a minute
	for _, path := range []string{"/groups", "/", "/topic?name=orders", "/find?q=img"} {
		<-fresh.console.everyone.lags.Look()
		resp, err := fresh.Get(fresh.at + path)
		page := p.read(resp, err, http.StatusOK)
		p.harmless(page)
		p.wants(page, id)
	}
	p.wants(p.post(http.StatusOK, "/group/delete", "id", id, "typed", id), "Deleted successfully.",
		"No consumer groups.")
}

// TestTextsStayText: what users write is shown, and never becomes part of a page, nor of what a browser does with a file.
func TestTextsStayText(t *testing.T) {
	at := startNode(t)
	p := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.post(http.StatusOK, "/topics/create", "name", "t", "partitions", "1")
	for i, text := range hostile {
		p.harmless(p.post(http.StatusOK, "/produce", "topic", "t", "key", text, "value", text, "headers", strings.ReplaceAll(text, ":", "")+": "+text))
		page := p.get("/record", "topic", "t", "partition", "0", "offset", fmt.Sprint(i))
		p.harmless(page)
		p.wants(page, text)
		p.harmless(p.get("/produce", "topic", "t", "partition", "0", "offset", fmt.Sprint(i)))
		p.harmless(p.get("/messages", "topic", "t", "filter", text))
		p.harmless(p.get("/record", "topic", "t", "partition", "0", "offset", fmt.Sprint(i), "filter", text, "from", text, "value", text))
		p.harmless(p.gets(http.StatusBadRequest, "/topic", "name", text))
		p.harmless(p.get("/topics", "q", text))
		p.harmless(p.get("/groups", "q", text))
		p.harmless(p.get("/find", "q", text))
		resp, err := p.Get(p.at + "/save?topic=t&partition=0&part=value&offset=" + fmt.Sprint(i))
		if p.read(resp, err, http.StatusOK) != text || !strings.HasPrefix(resp.Header.Get("Content-Disposition"), "attachment") || resp.Header.Get("X-Content-Type-Options") != "nosniff" ||
			resp.Header.Get("Content-Type") != "application/octet-stream" {
			t.Errorf("%v", resp.Header)
		}
	}
	page := p.get("/messages", "topic", "t")
	p.harmless(page)
	p.wants(page, hostile...)
}

// TestGuards: nobody else's page changes anything, a console that reads only does not either, and no form is endless.
func TestGuards(t *testing.T) {
	at := startNode(t)
	p := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	req, _ := http.NewRequest("POST", p.at+"/topics/create", strings.NewReader("name=x"))
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Origin", "http://elsewhere.example")
	resp, err := p.Do(req)
	p.read(resp, err, http.StatusForbidden)
	p.wants(p.post(http.StatusRequestEntityTooLarge, "/produce", "value", strings.Repeat("x", formMax)),
		"use odradek produce")
	p.wants(p.gets(http.StatusNotFound, "/none"), "page not found")
	reads := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}, ReadOnly: true})
	reads.wants(reads.post(http.StatusForbidden, "/topics/create", "name", "x"), "this console is read-only")
	if strings.Contains(reads.get("/topics"), "<form method=\"post\"") {
		t.Error("a console that reads only offers a change")
	}
	refuses := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}, Refuse: func(*http.Request) string { return "not today" }})
	refuses.wants(refuses.gets(http.StatusForbidden, "/"), "not today")
	p.wants(p.get("/topics"), "No topics.")
}

var hrefs = regexp.MustCompile(`<a [^>]*href="([^"]*)"`)

// links are the addresses that a page leads to.
func links(page string) (out []string) {
	for _, m := range hrefs.FindAllStringSubmatch(page, -1) {
		out = append(out, html.UnescapeString(m[1]))
	}
	return out
}
