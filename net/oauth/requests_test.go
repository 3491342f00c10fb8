package oauth

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"odradek/core/security"
)

func TestRedirectRules(t *testing.T) {
	for _, c := range []struct {
		method, from, to string
		hops             int
		followed         bool
	}{
		{http.MethodGet, "https://a.test/keys", "https://b.test/keys", redirectsMax, true},
		{http.MethodGet, "http://a.test/keys", "https://a.test/keys", 1, true},
		{http.MethodGet, "https://a.test/keys", "http://a.test/keys", 1, false},
		{http.MethodGet, "https://a.test/keys", "https://a.test/keys", redirectsMax + 1, false},
		{http.MethodPost, "https://a.test/token", "https://a.test/token/", 1, false},
	} {
		var via []*http.Request
		for range c.hops {
			via = append(via, httptest.NewRequest(c.method, c.from, nil))
		}
		if err := checkRedirect(httptest.NewRequest(http.MethodGet, c.to, nil), via); (err == nil) != c.followed {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAudienceIsRequested(t *testing.T) {
	var provider *httptest.Server
	provider = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(strings.NewReplacer("URL", provider.URL, "AUD", r.PostFormValue("audience")).Replace(
			`{"access_token": "for:AUD", "issuer": "URL", "authorization_endpoint": "URL", "token_endpoint": "URL"}`)))
	}))
	defer provider.Close()
	for key, value := range map[string]string{"sasl.oauthbearer.audience": "kafka",
		"sasl.jaas.config": `OAuthBearerLoginModule required audience="kafka";`} {
		set := map[string]string{"sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": provider.URL,
			"sasl.oauthbearer.client.id": "app", "sasl.oauthbearer.client.secret": "secret", key: value}
		c, err := security.ReadCredentials(func(key string) (string, bool) { return set[key], set[key] != "" })
		if err == nil {
			err = Equip(c)
		}
		if err != nil {
			t.Fatal(err)
		}
		if token, err := c.Tokens.(*Source).get(); token.Value != "for:kafka" {
			t.Errorf("%s: got token %q, %v", key, string(token.Value), err)
		}
	}
	flow, err := NewCodeFlow(&security.Issuer{Name: provider.URL}, "console", "", "openid")
	if err != nil {
		t.Fatal(err)
	}
	flow.RequestAudience("kafka")
	to, _, err := flow.Begin(t.Context(), provider.URL)
	if u, _ := url.Parse(to); err != nil || u.Query().Get("audience") != "kafka" {
		t.Errorf("the browser is sent to %q, %v", to, err)
	}
}
