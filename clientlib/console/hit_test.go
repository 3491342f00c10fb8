package console

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
)

// follow opens the link of a page whose address begins so and has all of these in it.
func (p *person) follow(page, prefix string, has ...string) string {
	p.t.Helper()
	for _, link := range links(page) {
		found := strings.HasPrefix(link, prefix)
		for _, part := range has {
			found = found && strings.Contains(link, part)
		}
		if found {
			resp, err := p.Get(p.at + link)
			return p.read(resp, err, http.StatusOK)
		}
	}
	p.t.Fatalf("no link begins with %s and has %q:\n%s", prefix, has, words(page))
	return ""
}

// TestNextHit: who looks at a record that a search has found goes on to the next one, and back to the search.
func TestNextHit(t *testing.T) {
	at := startNode(t)
	p := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.post(http.StatusOK, "/topics/create", "name", "orders", "partitions", "2")
	fill(t, at, "orders", 200, time.Now().Add(-time.Hour)) // key-012 is record 6 of partition 0
	found := p.get("/messages", "topic", "orders", "filter", "-01")
	page := p.follow(found, "/record?", "offset=6&", "partition=0")
	p.wants(page, "Record 6 of orders , partition 0", "key-012", "for the filter -01")
	page = p.follow(page, "/record?", "hit=after")
	p.wants(page, "Record 7 of orders", "key-014")
	page = p.follow(p.follow(page, "/record?", "hit=after"), "/record?", "hit=after")
	p.wants(page, "Record 9 of orders", "key-018")
	page = p.follow(page, "/record?", "hit=after")
	p.wants(page, "Record 9 of orders", "Scanned 90 more records", "No scanned record matches")
	for _, want := range []string{"key-016", "key-014", "key-012", "key-010"} {
		page = p.follow(page, "/record?", "hit=before")
		p.wants(page, want)
	}
	p.wants(p.follow(page, "/record?", "hit=before"), "Record 5 of orders", "Scanned 5 more records")
	if again := p.follow(page, "/messages?"); strings.Count(again, "/record?") != strings.Count(found, "/record?") {
		t.Errorf("the way back leads elsewhere: %s", words(again))
	}
	if page := p.get("/record", "topic", "orders", "partition", "0", "offset", "6"); strings.Contains(page, "hit=") {
		t.Error("there is no search, and a next hit of it")
	}
	if page := p.get("/record", "topic", "orders", "partition", "0", "offset", "99"); strings.Contains(page,
		"Next →") || !strings.Contains(page, "← Previous") {
		t.Error("the last record has one after it, or none before")
	}
	p.wants(p.gets(http.StatusBadRequest, "/record", "topic", "orders", "partition", "0", "offset", "6", "hit", "x"),
		"expected after or before")
}

// TestLinkToRecords: a link that was sent to somebody shows the same records, whatever came since.
func TestLinkToRecords(t *testing.T) {
	at := startNode(t)
	p := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.post(http.StatusOK, "/topics/create", "name", "orders", "partitions", "2")
	fill(t, at, "orders", 20, time.Now().Add(-time.Hour).Truncate(time.Second))
	newest := p.get("/messages", "topic", "orders", "filter", "key")
	hour := p.get("/messages", "topic", "orders", "value", "-2h")
	if p.wants(hour, "key-019"); strings.Contains(links(hour)[0], "-2h") {
		t.Errorf("%s is another time tomorrow", links(hour)[0])
	}
	fill(t, at, "orders", 3, time.Now())
	if page := p.get("/messages", "topic", "orders", "filter", "key"); strings.Count(page, "/record?") != 23 {
		t.Fatalf("not all are there: %s", words(page))
	}
	if page := p.follow(newest, "/messages?", "at="); strings.Count(page, "/record?") != 20 {
		t.Errorf("it shows others: %s", words(page))
	}
	p.wants(p.follow(hour, "/messages?", "from=time", "value=20"), "key-000")
	p.wants(p.get("/messages", "topic", "orders", "value", "-7d"), "key-000")
}
