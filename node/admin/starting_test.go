package admin

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestStarting checks that browsers see which nodes a starting node waits for, while other clients get "not ready".
func TestStarting(t *testing.T) {
	s, err := Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	request := func(from, path, accept string) (int, string) {
		r := httptest.NewRequest("GET", "http://localhost"+path, nil)
		r.RemoteAddr = from + ":4711"
		r.Header.Set("Accept", accept)
		w := httptest.NewRecorder()
		s.http.Handler.ServeHTTP(w, r)
		return w.Code, w.Body.String()
	}
	const local, remote, browser = "127.0.0.1", "10.0.0.9", "text/html,application/xhtml+xml,*/*;q=0.8"
	wants := func(from string, texts ...string) {
		t.Helper()
		code, page := request(from, "/topics", browser)
		for _, want := range append(texts, `http-equiv="refresh"`) {
			if code != http.StatusServiceUnavailable || !strings.Contains(page, want) {
				t.Errorf("status %d, want a page with %q:\n%s", code, want, page)
			}
		}
	}
	wants(local, "The node is starting", "recovering its logs, or waiting for a majority")

	s.Starting(1)
	s.Waits(func() string { return "the node waits for a majority: 2 and 3 do not answer" })
	wants(local, "Node 1 is starting", "The node waits for a majority: 2 and 3 do not answer.", "Since ")
	wants(remote, "2 and 3 do not answer")
	s.Protect(Guard{Log: slog.New(slog.DiscardHandler), Logins: true})
	if _, page := request(remote, "/", browser); strings.Contains(page, "2 and 3") || strings.Contains(page, "Node 1") {
		t.Errorf("an unauthenticated client sees the node IDs:\n%s", page)
	}

	for _, path := range []string{"/", "/readyz"} {
		if code, text := request(local, path, "*/*"); code != http.StatusServiceUnavailable || text != "not ready\n" {
			t.Errorf("%s responded to a non-browser client with %d, %q", path, code, text)
		}
	}
	if code, text := request(local, "/readyz", browser); code != http.StatusServiceUnavailable ||
		text != "not ready\n" {
		t.Errorf("/readyz responded with %d, %q", code, text)
	}
	pages := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "the console") })
	s.Console(pages)
	if code, text := request(local, "/", browser); code != http.StatusOK || text != "the console" {
		t.Errorf("with a console: %d, %q", code, text)
	}
}
