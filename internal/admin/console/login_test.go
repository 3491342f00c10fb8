package console

import (
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"odradek/clientlib"
)

// TestLogin checks that a signed-in user has only that user's permissions, and that sessions are separate.
func TestLogin(t *testing.T) {
	at := startNode(t, "listeners=SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.inter.broker.protocol=PLAIN", "security.inter.broker.protocol=SASL_PLAINTEXT",
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret" user_admin="secret" user_alice="rabbit";`,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:admin")
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}, Mechanisms: []string{"PLAIN"}})
	p.Jar, _ = cookiejar.New(nil)
	p.wantText(p.get("/topics", "q", "x"), "Sign in")
	p.wantText(p.post(http.StatusForbidden, "/login", "user", "admin", "password", "guess", "mechanism", "PLAIN"),
		"Sign in", "Incorrect user name or password.")
	page := p.post(http.StatusOK, "/login", "user", "admin", "password", "secret", "mechanism", "PLAIN", "next", "/topics?q=x")
	p.wantText(page, "Topics", "admin Sign out", "No topics match “ x ”")
	p.wantText(p.post(http.StatusOK, "/topics/create", "name", "orders"), "The topic was created.")

	alice := &browser{t: t, baseURL: p.baseURL}
	alice.Jar, _ = cookiejar.New(nil)
	page = alice.post(http.StatusOK, "/login", "user", "alice", "password", "rabbit", "mechanism", "PLAIN", "next", "//elsewhere.example/")
	alice.wantText(page, "Overview", "alice Sign out")
	for _, path := range []string{"/", "/cluster"} {
		page := alice.get(path)
		alice.wantText(page, "needs the DESCRIBE permission on the cluster")
		if text := visibleText(page); strings.Contains(text, "no controller") ||
			strings.Contains(text, "not responding") {
			t.Errorf("%s shows a missing permission as an outage: %s", path, text)
		}
	}
	if page := alice.get("/topics"); strings.Contains(visibleText(page), "orders") {
		t.Errorf("alice sees a topic that she may not describe: %s", visibleText(page))
	}
	alice.wantText(alice.post(http.StatusForbidden, "/topics/create", "name", "mine"), "AUTHORIZATION_FAILED")
	alice.wantText(alice.post(http.StatusOK, "/logout"), "Sign in")
	alice.wantText(alice.get("/topics"), "Sign in")
	p.wantText(p.get("/topics"), "orders")

	// The console of another node, in the same browser.
	other := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}, Mechanisms: []string{"PLAIN"}})
	other.Jar = p.Jar
	other.wantText(other.post(http.StatusOK, "/login", "user", "alice", "password", "rabbit", "mechanism", "PLAIN"),
		"alice Sign out")
	p.wantText(p.get("/topics"), "orders", "admin Sign out")

	for range failuresMax - 1 {
		p.post(http.StatusForbidden, "/login", "user", "admin", "password", "guess", "mechanism", "PLAIN")
	}
	p.wantText(p.post(http.StatusTooManyRequests, "/login", "user", "admin", "password", "secret", "mechanism",
		"PLAIN"),
		"try again in a minute")
}

// TestSignInRedirectStaysLocal checks that the redirect after sign-in never leaves the console, whatever the parameter
// next contains.
func TestSignInRedirectStaysLocal(t *testing.T) {
	for to, want := range map[string]string{"/topics?q=x": "/topics?q=x", "": "/", "//elsewhere.example": "/", "/\\elsewhere.example": "/", "/\t/elsewhere.example": "/", "https://elsewhere.example/": "/", "topics": "/"} {
		r := httptest.NewRequest(http.MethodGet, "/login?next="+url.QueryEscape(to), nil)
		if got := redirectTarget(r); got != want {
			t.Errorf("%q redirects to %q", to, got)
		}
	}
}
