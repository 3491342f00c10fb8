package console

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
)

// follow opens the first link of a page that starts with prefix and contains all of the given substrings.
func (p *browser) follow(page, prefix string, has ...string) string {
	p.t.Helper()
	for _, link := range links(page) {
		found := strings.HasPrefix(link, prefix)
		for _, part := range has {
			found = found && strings.Contains(link, part)
		}
		if found {
			resp, err := p.Get(p.baseURL + link)
			return p.read(resp, err, http.StatusOK)
		}
	}
	p.t.Fatalf("no link starts with %s and contains %q:\n%s", prefix, has, visibleText(page))
	return ""
}

// TestNextHit checks the links from a search result to the next match, to the previous match and back to the search.
func TestNextHit(t *testing.T) {
	at := startNode(t)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.post(http.StatusOK, "/topics/create", "name", "orders", "partitions", "2")
	fill(t, at, "orders", 200, time.Now().Add(-time.Hour)) // key-012 is record 6 of partition 0
	found := p.get("/messages", "topic", "orders", "filter", "-01")
	page := p.follow(found, "/record?", "offset=6&", "partition=0")
	p.wantText(page, "Record 6 of orders , partition 0", "key-012", "for the filter -01")
	page = p.follow(page, "/record?", "hit=after")
	p.wantText(page, "Record 7 of orders", "key-014")
	page = p.follow(p.follow(page, "/record?", "hit=after"), "/record?", "hit=after")
	p.wantText(page, "Record 9 of orders", "key-018")
	page = p.follow(page, "/record?", "hit=after")
	p.wantText(page, "Record 9 of orders", "Scanned 90 more records", "No scanned record matches")
	for _, want := range []string{"key-016", "key-014", "key-012", "key-010"} {
		page = p.follow(page, "/record?", "hit=before")
		p.wantText(page, want)
	}
	p.wantText(p.follow(page, "/record?", "hit=before"), "Record 5 of orders", "Scanned 5 more records")
	if again := p.follow(page, "/messages?"); strings.Count(again, "/record?") != strings.Count(found, "/record?") {
		t.Errorf("the link back shows a different search: %s", visibleText(again))
	}
	if page := p.get("/record", "topic", "orders", "partition", "0", "offset", "6"); strings.Contains(page, "hit=") {
		t.Error("a record opened without a search links to a next match")
	}
	if page := p.get("/record", "topic", "orders", "partition", "0", "offset", "99"); strings.Contains(page,
		"Next →") || !strings.Contains(page, "← Previous") {
		t.Error("the last record has a Next link or lacks a Previous link")
	}
	p.wantText(p.getStatus(http.StatusBadRequest, "/record", "topic", "orders", "partition", "0", "offset", "6", "hit",
		"x"),
		"expected after or before")
}

// TestLinkToRecords checks that a shared link shows the same records after new ones are produced.
func TestLinkToRecords(t *testing.T) {
	at := startNode(t)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.post(http.StatusOK, "/topics/create", "name", "orders", "partitions", "2")
	fill(t, at, "orders", 20, time.Now().Add(-time.Hour).Truncate(time.Second))
	newest := p.get("/messages", "topic", "orders", "filter", "key")
	hour := p.get("/messages", "topic", "orders", "value", "-2h")
	if p.wantText(hour, "key-019"); strings.Contains(links(hour)[0], "-2h") {
		t.Errorf("the link %s contains a relative time", links(hour)[0])
	}
	fill(t, at, "orders", 3, time.Now())
	if page := p.get("/messages", "topic", "orders", "filter", "key"); strings.Count(page, "/record?") != 23 {
		t.Fatalf("records are missing: %s", visibleText(page))
	}
	if page := p.follow(newest, "/messages?", "at="); strings.Count(page, "/record?") != 20 {
		t.Errorf("the link shows different records: %s", visibleText(page))
	}
	p.wantText(p.follow(hour, "/messages?", "from=time", "value=20"), "key-000")
	p.wantText(p.get("/messages", "topic", "orders", "value", "-7d"), "key-000")
}
