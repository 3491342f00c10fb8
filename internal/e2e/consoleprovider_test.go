package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"golang.org/x/oauth2/clientcredentials"

	"odradek/internal/e2e/idp"
	"odradek/internal/testkit/testcerts"
)

// fetchPage returns the status and body of a page. headers holds name and value pairs.
func fetchPage(t *testing.T, c *http.Client, address string, headers ...string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := c.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(text)
}

// Users sign in to the console through the identity provider, see only the topics that their ACLs allow, and stay
// signed in while their tokens are renewed.
func TestConsoleByProvider(t *testing.T) {
	t.Parallel()
	p := startProvider(t, tokenLifetime)
	n := startOAuthNode(t, p, "1", "console.oidc.client.id="+idp.ConsoleID, "super.users=User:admin",
		"console.oidc.scope=openid offline_access", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	admin, home := client(t, n, franzLogin(p, "admin")), "http://"+n.admin
	createTopic(t, admin, "hers", 1)
	if _, err := kadm.NewClient(admin).CreateACLs(t.Context(), kadm.NewACLs().Allow("User:alice").AllowHosts().
		Topics("hers").ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpRead)); err != nil {
		t.Fatal(err)
	}
	const topic, link = `href="/topic?name=hers"`, "/login/provider?next=%2ftopics"
	browser := func(user string) *http.Client {
		p.SignIn(user, home+"/login/callback")
		jar, _ := cookiejar.New(nil)
		return &http.Client{Jar: jar}
	}
	alice := browser("alice")
	if _, page := fetchPage(t, alice, home+"/topics"); !strings.Contains(page, link) || strings.Contains(page, `"password"`) {
		t.Fatalf("the sign-in page:\n%s", page)
	}
	if _, page := fetchPage(t, alice, home+link); !strings.Contains(page, topic) || !strings.Contains(page, ">alice<") ||
		strings.Contains(page, "eyJ") {
		t.Fatalf("alice's topics:\n%s", page)
	}
	if _, page := fetchPage(t, browser("mallory"), home+link); strings.Contains(page, topic) ||
		!strings.Contains(page, "No topics") {
		t.Errorf("mallory's topics:\n%s", page)
	}

	// A browser that is sent to the callback of another user's sign-in does not get a session.
	mallory, callbackURL := browser("mallory"), ""
	mallory.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if r.URL.Path == "/login/callback" {
			callbackURL = r.URL.String()
			return http.ErrUseLastResponse
		}
		return nil
	}
	fetchPage(t, mallory, home+link)
	if status, page := fetchPage(t, browser("bob"), callbackURL); status != http.StatusForbidden ||
		!strings.Contains(page, "another browser") {
		t.Errorf("status %d:\n%s", status, page)
	}

	expired := time.Now().Add(tokenLifetime + time.Second)
	until(t, "her first token has expired", func() bool { return time.Now().After(expired) })
	if _, page := fetchPage(t, alice, home+"/topics"); !strings.Contains(page, topic) {
		t.Errorf("after %d tokens:\n%s", p.Issued("alice"), page)
	}
	p.CloseAccount("alice")
	until(t, "she is asked to log in", func() bool {
		_, page := fetchPage(t, alice, home+"/topics")
		return strings.Contains(page, "/login/provider")
	})
	checkNoSecrets(t, n, "eyJhbGci", "refresh-")
}

// Over TLS, remote clients get detailed metrics only with the node's admin token or a token from the provider.
func TestAdminListenerOverTLS(t *testing.T) {
	t.Parallel()
	const token = "a planted token of the node's"
	a, p := testcerts.New(t), startProvider(t, time.Hour)
	n := prepare(t, oauthNodeSettings(p, "admin.ssl=true", "admin.ssl.keystore.location="+a.Identity("node"),
		"admin.token.file="+a.Write("token", []byte("\ufeff"+token+"\r\n")))...)
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(a.Leaf)
	c := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}}
	get := func(path, bearer string) (int, string) { // X-Forwarded-For makes the client count as remote
		return fetchPage(t, c, "https://"+n.admin+path, "X-Forwarded-For", "192.0.2.1", "Authorization", bearer)
	}
	until(t, "it is ready", func() bool { _, text := get("/readyz?verbose", ""); return text == "ok\n" })
	grant := clientcredentials.Config{ClientID: "prometheus", ClientSecret: idp.Secret("prometheus"), TokenURL: p.TokenURL()}
	issued, err := grant.Token(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for bearer, want := range map[string]int{"": 401, "Bearer guess": 401, "Bearer " + token: 200,
		"bearer " + issued.AccessToken: 200} { // any order: independent
		if status, text := get("/metrics/detail", bearer); status != want {
			t.Errorf("%.20q: status %d, %.200s", bearer, status, text)
		}
	}
	if status, text := get("/healthz", ""); status != http.StatusOK || text != "ok\n" {
		t.Errorf("/healthz: %d %q", status, text)
	}
	if status, _ := fetchPage(t, c, "http://"+n.admin+"/metrics"); status == http.StatusOK {
		t.Error("the listener also serves plain HTTP")
	}
	if output := n.Said(); strings.Contains(output, token) || !strings.Contains(output, "https://"+n.admin) {
		t.Errorf("the log has the token or lacks the HTTPS address:\n%s", output)
	}
}
