package cli

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// TestStartupReason checks that the readiness of the local node is reported, and that it is not queried for other
// addresses.
func TestStartupReason(t *testing.T) {
	asked, status, text := 0, http.StatusServiceUnavailable, "[+]quorum\n[-]recovery: the node starts: it waits for 2 and 3\nnot ready\n"
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if asked++; r.URL.String() != "/readyz?verbose" {
			t.Errorf("unexpected request for %s", r.URL)
		}
		w.WriteHeader(status)
		_, _ = w.Write([]byte(text))
	}))
	defer s.Close()
	if got := startupReason(t.Context(), "127.0.0.1:9092", s.URL); got != "the node starts: it waits for 2 and 3" {
		t.Errorf("startupReason returned %q", got)
	}
	for _, address := range []string{"127.0.0.1:19092", "broker-1:9092", "nonsense"} {
		if got := startupReason(t.Context(), address, s.URL); got != "" || asked != 1 {
			t.Errorf("%s: %q after %d requests", address, got, asked)
		}
	}
	status, text = http.StatusOK, "ok\n"
	if got := startupReason(t.Context(), "localhost:9092", s.URL); got != "" {
		t.Errorf("startupReason of a ready node: %q", got)
	}
}
