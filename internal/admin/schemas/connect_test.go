package schemas

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"odradek/core/security"
)

type fixedToken security.Secret

func (t fixedToken) Token() (security.Secret, error) { return security.Secret(t), nil }

func TestKafkaCredentialsNeedTLSOrLoopback(t *testing.T) {
	for header, login := range map[string]*security.Credentials{
		"Basic YTpi": {User: "a", Password: "b"}, "Bearer t": {Tokens: fixedToken("t")},
	} {
		for url, want := range map[string]string{
			"https://registry.invalid": header, "http://[::1]:8081": header, "http://localhost.invalid:8081": "",
		} {
			request := httptest.NewRequest(http.MethodGet, url, nil)
			if err := kafkaCredentials(login)(request); err != nil || request.Header.Get("Authorization") != want {
				t.Errorf("%s: got %v, %v", url, request.Header, err)
			}
		}
	}
}

func TestLoopbackURLNeedsLocalCluster(t *testing.T) {
	for bootstrap, usable := range map[string]bool{"a.invalid:1, localhost:9092": true, "a.invalid:9092": false} {
		if err := checkAdvertised("http://127.0.0.1:8081", bootstrap); (err == nil) != usable {
			t.Errorf("%s: %v", bootstrap, err)
		}
	}
}
