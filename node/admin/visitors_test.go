package admin

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"odradek/node/internal/authlimit"
)

const numbers = `# TYPE a gauge
a 1
a{listener="CLIENTS",state="open"} 2
b{topic="takeover",partition="0"} 3
c{partition="0"} 4
d{consumergroup="hostile\",topic="} 5
`

func listen(t *testing.T) *Server {
	t.Helper()
	s, err := Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, numbers) })
	s.Metrics(page, page)
	s.Stats(func() any { return "stats" })
	s.Troubles(func() []string { return []string{"the secret is full"} })
	s.Ready(true)
	return s
}

// Who comes from another machine without a login learns whether the node lives, and numbers without
// names. Where nobody logs in all stays open.
func TestStrangers(t *testing.T) {
	s := listen(t)
	ask := func(from, path, user string, header ...string) (int, string) {
		r := httptest.NewRequest("GET", path, nil)
		if r.RemoteAddr = from + ":4711"; user != "" {
			r.SetBasicAuth(user, "secret")
		}
		if len(header) > 0 {
			r.Header.Set(header[0], header[1])
		}
		w := httptest.NewRecorder()
		s.http.Handler.ServeHTTP(w, r)
		return w.Code, w.Body.String()
	}
	const far = "10.0.0.9"
	if code, text := ask(far, "/metrics/detail", ""); code != 200 || text != numbers {
		t.Errorf("where nobody logs in: %d %s", code, text)
	}
	if code, text := ask(far, "/readyz?verbose", ""); code != 503 || text != "not ready\n" {
		t.Errorf("where nobody logs in, a stranger hears why: %d %s", code, text)
	}
	s.Console(http.NotFoundHandler())
	s.Protect(Guard{Token: func(shown string) bool { return shown == "secret" }})
	for user, want := range map[string]int{"": 401, "anybody": 404} { // any order: each by itself
		if code, _ := ask(far, "/topics", user); code != want {
			t.Errorf("a console without logins, as %q: %d", user, code)
		}
	}
	s.Protect(Guard{Log: slog.New(slog.DiscardHandler), Logins: true})
	if code, _ := ask(far, "/metrics/detail", "prometheus"); code != 503 {
		t.Errorf("while the node starts: %d", code)
	}
	s.Admit(func(user, password, host string) error {
		if user != "prometheus" || password != "secret" || host != far {
			return errors.New("no")
		}
		return nil
	})
	nameless := "# TYPE a gauge\na 1\na{listener=\"CLIENTS\",state=\"open\"} 2\n"
	for _, c := range []struct {
		from, path, user string
		code             int
		text             string
	}{
		{far, "/livez", "", 200, "ok\n"},
		{far, "/readyz", "", 503, "not ready\n"},
		{far, "/readyz?verbose", "", 503, "not ready\n"},
		{far, "/metrics", "", 200, nameless},
		{far, "/metrics/detail", "", 401, ""},
		{far, "/debug/stats", "", 401, ""},
		{far, "/debug/pprof/heap", "", 401, ""},
		{far, "/metrics", "prometheus", 200, numbers},
		{far, "/metrics/detail", "prometheus", 200, numbers},
		{far, "/readyz", "prometheus", 503, "not ready\nthe secret is full\n"},
		{"127.0.0.1", "/metrics/detail", "", 200, numbers},
		{"[::1]", "/metrics/detail", "", 200, numbers},
	} {
		if code, text := ask(c.from, c.path, c.user); code != c.code || c.text != "" && text != c.text {
			t.Errorf("%s of %s as %q: %d %q", c.path, c.from, c.user, code, text)
		}
	}
	if code, _ := ask("127.0.0.1", "/metrics/detail", "", "X-Forwarded-For", "10.0.0.9"); code != 401 {
		t.Errorf("through a proxy: %d", code)
	}
	for range authlimit.MaxFailures {
		if code, _ := ask("10.0.0.8", "/metrics", "eve"); code != 401 {
			t.Errorf("a wrong login: %d", code)
		}
	}
	if code, _ := ask("10.0.0.8", "/metrics", "eve"); code != 429 {
		t.Errorf("many wrong logins: %d", code)
	}
	if code, _ := ask(far, "/metrics", "prometheus"); code != 200 {
		t.Errorf("from elsewhere meanwhile: %d", code)
	}
}

// Connections that nobody closes make room for others, so that probes are always answered.
func TestLeakedConnections(t *testing.T) {
	s := listen(t)
	for i := range 3 * connectionsMax {
		c, err := net.Dial("tcp", s.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_ = c.SetDeadline(time.Now().Add(time.Minute))
		fmt.Fprint(c, "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n")
		answer := make([]byte, 100)
		if n, err := c.Read(answer); err != nil || !strings.HasPrefix(string(answer[:n]), "HTTP/1.1 200") {
			t.Fatalf("connection %d: %q, %v", i, answer[:n], err)
		}
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		s.places.mu.Lock()
		open := len(s.places.open)
		s.places.mu.Unlock()
		if open <= connectionsMax {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("%d connections are open", open)
		}
	}
}
