package weborigin

import (
	"net/http/httptest"
	"testing"
)

func TestNamed(t *testing.T) {
	for host, want := range map[string]bool{"127.0.0.1:9644": true, "localhost": true, "[::1]:9644": true, "::1": true, "127.0.0.1.example:9644": false, "evil.example": false,
		"Kafka.Example:9644": true, "": false, "0.0.0.0": false} {
		r := httptest.NewRequest("GET", "/", nil)
		r.Host = host
		if got := (Gate{Names: []string{"kafka.example"}}).Knows(r); got != want {
			t.Errorf("%q: %v", host, got)
		}
	}
	r := httptest.NewRequest("GET", "/", nil)
	if !Direct(r) {
		t.Error("a direct request is treated as forwarded")
	}
	if r.Header.Set("X-Forwarded-For", "10.0.0.1"); Direct(r) {
		t.Error("a forwarded request is treated as direct")
	}
}
