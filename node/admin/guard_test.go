package admin

import (
	"crypto/tls"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"

	"odradek/internal/base/weborigin"
)

func TestHostNamesOfAnExposedListener(t *testing.T) {
	s := listen(t)
	s.gate = weborigin.NewGate(":9644", nil)
	s.Console(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "takeover") }))
	const browser, scraper = "Mozilla/5.0", "Prometheus/3.5"
	for _, c := range []struct {
		url, agent string
		status     int
		names      bool
	}{
		{"http://odradek/topics", browser, 200, true},
		{"http://pages.example/topics", browser, 421, false},
		{"http://pages.example/topics", scraper, 421, false},
		{"http://pages.example/metrics", browser, 200, false},
		{"http://pages.example/metrics/detail", browser, 421, false},
		{"http://pages.example/debug/recording", browser, 421, false},
		{"http://pages.example/livez", browser, 200, false},
		{"http://balancer.example/metrics", scraper, 200, true},
		{"http://balancer.example/metrics/detail", scraper, 200, true},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", c.url, nil)
		r.RemoteAddr = "127.0.0.1:4711"
		r.Header.Set("User-Agent", c.agent)
		s.http.Handler.ServeHTTP(w, r)
		if w.Code != c.status || strings.Contains(w.Body.String(), "takeover") != c.names {
			t.Errorf("%s from %s: %d %s", c.url, c.agent, w.Code, w.Body)
		}
	}
}

func TestTheNodesUserNeedsNoCredentials(t *testing.T) {
	s := listen(t)
	s.Protect(Guard{Logins: true})
	response, err := http.Get(s.URL() + "/metrics/detail")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if (response.StatusCode == http.StatusOK) != (runtime.GOOS == "linux") {
		t.Error(response.Status)
	}
}

func TestCredentialsNeedTLS(t *testing.T) {
	s := listen(t)
	s.tls.Protects = true
	s.Troubles(func() []string { return nil })
	s.Protect(Guard{Log: slog.New(slog.DiscardHandler), Token: func(token string) bool { return token == "secret" }})
	for _, c := range []struct {
		from, path, token string
		encrypted         bool
		status            int
	}{
		{"10.0.0.9", "/metrics/detail", "secret", false, 403},
		{"10.0.0.9", "/metrics/detail", "", false, 403},
		{"10.0.0.9", "/metrics", "secret", false, 403},
		{"10.0.0.9", "/metrics", "", false, 200},
		{"10.0.0.9", "/readyz", "secret", false, 200},
		{"10.0.0.9", "/metrics/detail", "secret", true, 200},
		{"127.0.0.1", "/metrics/detail", "secret", false, 200},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "http://localhost"+c.path, nil)
		r.RemoteAddr = c.from + ":4711"
		if c.token != "" {
			r.Header.Set("Authorization", "Bearer "+c.token)
		}
		if c.encrypted {
			r.TLS = new(tls.ConnectionState)
		}
		s.http.Handler.ServeHTTP(w, r)
		if w.Code != c.status || w.Header().Get("WWW-Authenticate") != "" {
			t.Errorf("%+v: %d %s %v", c, w.Code, w.Body, w.Header())
		}
	}
}
