package restcatalog

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/base/input/textfile/variants"
	"odradek/internal/base/renewing"
	"odradek/internal/services/iceberg/table"
)

var orders = table.Name{Namespace: "a.b", Table: "orders"}

const metadata = `{"metadata":{"format-version":2,"table-uuid":"u","location":"/t","current-snapshot-id":7,
	"snapshots":[{"snapshot-id":7}],"refs":{"main":{"snapshot-id":7,"type":"branch","min-snapshots-to-keep":3}},
	"schemas":[{"type":"struct","schema-id":0,"fields":[]}]}}`

// server records requests. The end-to-end tests use a real catalog.
type server struct {
	t         *testing.T
	url, file string
	mu        sync.Mutex // guards requests, and serializes the handler
	requests  []string
}

// start opens a catalog. If handle returns the status 0, the server responds with success.
func start(t *testing.T, properties string, handle func(*http.Request, string) (int, string)) (*Catalog, *server) {
	s := &server{t: t, file: filepath.Join(t.TempDir(), "catalog.properties")}
	listener := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()
		body, _ := io.ReadAll(r.Body)
		s.requests = append(s.requests, fmt.Sprintf("%s %s [%s] %s", r.Method, r.RequestURI,
			r.Header.Get("Authorization"), body))
		switch status, response := handle(r, string(body)); {
		case status != 0:
			w.Header().Set("Location", "/elsewhere")
			http.Error(w, response, status)
		case r.URL.Path == "/v1/config":
			fmt.Fprint(w, `{"defaults":{"prefix":"unused"},"overrides":{"prefix":"arn%3Aw"}}`)
		default:
			fmt.Fprint(w, metadata)
		}
	}))
	t.Cleanup(listener.Close)
	s.url = listener.URL
	s.write("uri=" + s.url + "/\n" + properties)
	return New(Options{File: s.file, Timeout: time.Minute}), s
}

func accept(*http.Request, string) (int, string) { return 0, "" }

func (s *server) write(text string) {
	if err := os.WriteFile(s.file, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// expect checks that a call has succeeded, and that its requests contain the parts in order.
func (s *server) expect(err error, parts ...string) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	all := strings.Join(s.requests, "\n")
	rest, found := all, false
	for _, part := range parts {
		if _, rest, found = strings.Cut(rest, part); !found || err != nil {
			s.t.Fatalf("got %v, want %s in:\n%s", err, part, all)
		}
	}
	s.requests = nil
}

func load(t *testing.T, c *Catalog) error {
	_, err := c.Load(t.Context(), orders, nil)
	return err
}

func TestCreateAndCommit(t *testing.T) {
	c, s := start(t, "warehouse=my lake", func(r *http.Request, _ string) (int, string) {
		if strings.HasSuffix(r.URL.Path, "/namespaces") {
			return http.StatusForbidden, ""
		}
		return 0, ""
	})
	schema := columns.Base()
	m, err := c.Create(t.Context(), orders, table.Definition{Location: "/lake/t", Schema: schema})
	s.expect(err, "GET /v1/config?warehouse=my%20lake", `["a"]`, `["a","b"]`,
		"POST /v1/arn%3Aw/namespaces/a%1Fb/tables",
		`"location":"/lake/t"`, `"stage-create":false`)
	_, err = c.Commit(t.Context(), orders, m, table.Change{Schema: &schema, Snapshot: &table.Snapshot{ID: 8},
		Expire: []int64{5, 6}, Properties: map[string]string{"k": "v"}})
	s.expect(err, "/tables/orders", `"uuid":"u"`, "assert-current-schema-id", `"ref":"main","snapshot-id":7`,
		"add-schema", "add-snapshot", `"snapshot-id":8,"type":"branch","min-snapshots-to-keep":3`, `{"k":"v"}`, "[5]",
		"[6]")
}

func TestFileIsReread(t *testing.T) {
	c, s := start(t, "token=first", accept)
	s.expect(load(t, c), "orders [Bearer first]")
	for _, text := range variants.Of("# rotated\nuri : " + s.url + "\ntoken = second \n") {
		s.write(text)
		s.expect(load(t, c), "orders [Bearer second]")
	}
	for text, want := range map[string]string{
		"token=hunter2": "set uri", "uri=http://u:hunter2@127.0.0.1": "set uri", "hunter2": "line 1 has an unknown",
		"tokn=hunter2": "(tokn)", "uri=" + s.url + "\nrest.sigv4-enabled=hunter2": "true or false",
		"uri=" + s.url + "\nrest.sigv4-enabled=true": "rest.signing-region",
	} {
		s.write(text)
		if got := fmt.Sprint(load(t, c)); !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestTokensAreRenewed(t *testing.T) {
	issued := 0
	c, s := start(t, "credential=id:se:cret", func(r *http.Request, _ string) (int, string) {
		if r.URL.Path == "/v1/oauth/tokens" { // the first token expires at once, and the second is revoked
			issued++
			return http.StatusOK, fmt.Sprintf(`{"access_token":"t%d","expires_in":%d}`, issued, (issued-1)*3600-1)
		}
		if r.Method == http.MethodPost && issued == 3 {
			return http.StatusForbidden, ""
		}
		if issued == 2 {
			return http.StatusUnauthorized, ""
		}
		return 0, ""
	})
	s.expect(load(t, c), "client_id=id&client_secret=se%3Acret&grant_type=client_credentials&scope=catalog",
		"Bearer t1")
	s.expect(load(t, c), "tokens []", "Bearer t2", "Bearer t3")
	m, err := c.Load(t.Context(), orders, nil)
	s.expect(err, "Bearer t3")
	_, err = c.Commit(t.Context(), orders, m, table.Change{Expire: []int64{5}})
	s.expect(err, "Bearer t3", "tokens []", "Bearer t4")
}

func TestErrors(t *testing.T) {
	for _, c := range []struct {
		path       string
		status     int
		body, want string
		is         error
	}{
		{"orders", 404, "", "a.b.orders", table.ErrNoTable},
		{"orders", 409, `{"error":{"message":"branch has\nchanged"}}`, "branch has changed", table.ErrConflict},
		{"orders", 403, `{"error":{"message":"hunter3 denied"}}`, "[hidden] denied: check the credentials", nil},
		{"orders", 502, "<html>hunter3", "Bad Gateway", nil},
		{"orders", 307, "", "status 307", nil},
		{"orders", 200, "<html>hunter3", "not the expected JSON", nil},
		{"orders", 200, "{}", "not valid JSON", nil},
		{"tokens", 200, `{"error":"hunter3"}`, "no valid access_token", nil},
		{"config", 404, "", "uri and warehouse", nil},
		{"tokens", 404, `{"error":"invalid_client","error_description":"hunter%2F2"}`, "invalid_client [hidden]", nil},
	} {
		catalog, _ := start(t, "credential=hunter/2", func(r *http.Request, _ string) (int, string) {
			if strings.HasSuffix(r.URL.Path, c.path) {
				return c.status, c.body
			}
			return http.StatusOK, `{"access_token":"hunter3"}`
		})
		err := load(t, catalog)
		if text := fmt.Sprint(err); !strings.Contains(text, c.want) || strings.Contains(text, "hunter") ||
			c.is != nil && !errors.Is(err, c.is) || c.is == nil && errors.Is(err, table.ErrNoTable) {
			t.Errorf("%s, status %d: %v", c.path, c.status, err)
		}
	}
}

func TestTimeout(t *testing.T) {
	c, _ := start(t, "", func(*http.Request, string) (int, string) {
		<-t.Context().Done()
		return 0, ""
	})
	c.options.Timeout = 50 * time.Millisecond
	if err := load(t, c); !strings.Contains(fmt.Sprint(err), "not responded within 50ms") {
		t.Errorf("got %v", err)
	}
}

// signature follows AWS's description of Signature Version 4, independently of the library.
func signature(r *http.Request, body string) string {
	_, names, _ := strings.Cut(r.Header.Get("Authorization"), "SignedHeaders=")
	names, _, _ = strings.Cut(names, ",")
	r.Header.Set("Host", r.Host)
	canonical := fmt.Appendf(nil, "%s\n%s\n%s\n", r.Method, strings.ReplaceAll(r.URL.EscapedPath(), "%", "%25"),
		r.URL.RawQuery)
	for name := range strings.SplitSeq(names, ";") {
		canonical = fmt.Appendf(canonical, "%s:%s\n", name, r.Header.Get(name))
	}
	canonical = fmt.Appendf(canonical, "\n%s\n%x", names, sha256.Sum256([]byte(body)))
	date := r.Header.Get("X-Amz-Date")
	scope, key := fmt.Sprintf("%.8s/eu-west-1/glue/aws4_request", date), []byte("AWS4secret")
	text := fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", date, scope, sha256.Sum256(canonical))
	for _, part := range append(strings.Split(scope, "/"), text) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	return fmt.Sprintf("Signature=%x", key)
}

func TestSigV4(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_SESSION_TOKEN", "session")
	c, s := start(t, "warehouse=a b\nrest.sigv4-enabled=true\nrest.signing-name=glue\nrest.signing-region=eu-west-1",
		func(r *http.Request, body string) (int, string) {
			if !strings.HasSuffix(r.Header.Get("Authorization"), signature(r, body)) {
				return http.StatusForbidden, ""
			}
			return 0, ""
		})
	_, err := c.Create(t.Context(), orders, table.Definition{Schema: columns.Base()})
	s.expect(err, "/tables [AWS4-HMAC-SHA256 Credential=key/", "x-amz-security-token")
}

func TestFailedRenewalKeepsAValidToken(t *testing.T) {
	requests := 0
	c, s := start(t, "credential=id:secret", func(r *http.Request, _ string) (int, string) {
		if r.URL.Path != "/v1/oauth/tokens" {
			return 0, ""
		}
		if requests++; requests > 1 {
			return http.StatusServiceUnavailable, ""
		}
		return http.StatusOK, `{"access_token":"t1","expires_in":3600}`
	})
	s.expect(load(t, c), "Bearer t1")
	c.session.tokens.Renew(0)
	s.expect(load(t, c), "tokens []", "Bearer t1")
	c.session.tokens.Set(renewing.Lease[string]{Value: "t1", Expires: time.Now()})
	if err := load(t, c); err == nil || !strings.Contains(err.Error(), "cannot get an OAuth2 token") {
		t.Errorf("with an expired token: got %v", err)
	}
}
