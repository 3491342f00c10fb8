package security

import (
	"strings"
	"testing"
)

func TestBearerMessage(t *testing.T) {
	by := &Logins{Mechanisms: []string{OAuthBearer},
		Verify: func(token Secret) (string, int64, error) { return "a,b:" + string(token), 1, nil }}
	for message, accepted := range map[string]bool{ // any order: independent cases
		"n,,^auth=Bearer t^^": true, "n,a=a=2Cb:t,^host=h^auth=bearer  t^x=y^^": true,
		"n,a=admin,^auth=Bearer t^^": false, "y,,^auth=Bearer t^^": false, "n,,^auth=Basic t^^": false,
		"n,,^auth=Bearer t^": false, "n,,^auth=Bearer ^^": false, "n,,^^": false, "^": false, "": false, "n,": false,
		"n,,^auth=Bearer " + strings.Repeat("t", TokenMax+1) + "^^": false,
	} {
		l := by.Begin(OAuthBearer)
		_, done, err := l.Next([]byte(strings.ReplaceAll(message, "^", "\x01")), "", Known{})
		if !done || (err == nil) != accepted || accepted && l.User != "a,b:t" {
			t.Errorf("%.50q: user %q, %v", message, l.User, err)
		}
	}
}

func TestReadProvider(t *testing.T) {
	const url, id = "sasl.oauthbearer.token.endpoint.url=https://p/t|", "sasl.oauthbearer.client.credentials.client.id=a|"
	for text, want := range map[string]string{ // any order: independent cases
		url + id + "sasl.oauthbearer.client.credentials.client.secret=s":                        "",
		url + "sasl.oauthbearer.client.id=a|sasl.oauthbearer.client.secret=s":                   "",
		url + `sasl.jaas.config=OAuthBearerLoginModule required clientId="a" clientSecret="s";`: "",
		id: "token.endpoint.url", url: "client.id",
		url + id + "sasl.login.callback.handler.class=com.example.OAuthBearerLoginCallbackHandler": "cannot run",
		url + id +
			"sasl.login.retry.backoff.ms=soon": "non-negative integer",
	} {
		keys := map[string]string{"sasl.mechanism": "oauthbearer"}
		for pair := range strings.SplitSeq(text, "|") {
			key, value, _ := strings.Cut(pair, "=")
			keys[key] = value
		}
		c, err := ReadCredentials(func(key string) (string, bool) { value, ok := keys[key]; return value, ok })
		if want == "" && (err != nil || c.Provider.ClientID != "a" || c.Provider.Secret != "s") ||
			want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %+v, %v", text, c, err)
		}
	}
}
