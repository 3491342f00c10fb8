package httpapi

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"odradek/core/security"
	"odradek/core/security/access"
	"odradek/internal/testkit/testcerts"
	"odradek/node/internal/authlimit"
	"odradek/node/settings"
)

// oneUser accepts "secret" as a password or a token.
type oneUser struct{}

func (oneUser) ACLs() *access.Rules { return nil }

func (oneUser) Authenticates() (sasl, certificates bool) { return false, false }

func (oneUser) Authenticate(user string, secret security.Secret) (access.Principal, error) {
	if secret != "secret" {
		return access.Principal{}, errors.New("invalid credentials")
	}
	return access.Principal{Type: "User", Name: cmp.Or(user, "app")}, nil
}

var printCaller = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	fmt.Fprint(w, CallerOf(r.Context()).Principal)
})

func newEndpoint(t *testing.T, withTLS bool, set ...string) (*Endpoint, error) {
	given, err := settings.Gather(settings.Sources{Set: set})
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := given.Parse()
	if err != nil {
		t.Fatal(err)
	}
	return New(Options{Name: "schema.registry", Address: "127.0.0.1:0", TLS: withTLS, Hosts: []string{"allowed.test"},
		Log: slog.New(slog.DiscardHandler)}, cfg, given.Entries())
}

// expect calls the endpoint's handler directly, with one header.
func expect(t *testing.T, e *Endpoint, host, header, value, want string) {
	t.Helper()
	w, r := httptest.NewRecorder(), httptest.NewRequest("POST", "http://"+host, nil)
	r.Header.Set(header, value)
	if e.Guard(oneUser{}, printCaller).ServeHTTP(w, r); !strings.Contains(w.Body.String(), want) {
		t.Errorf("%s with %s: %s: got %s, want %s", host, header, value, w.Body, want)
	}
}

func TestAnOpenListenerRejectsOnlyForeignWebPages(t *testing.T) {
	e, err := newEndpoint(t, false)
	if err != nil {
		t.Fatal(err)
	}
	expect(t, e, "localhost:8081", "Authorization", "Bearer unused", "User:ANONYMOUS")
	expect(t, e, "allowed.test", "Accept", "*/*", "User:ANONYMOUS")
	expect(t, e, "rebound.test", "Accept", "*/*", "40301")
	expect(t, e, "localhost:8081", "Origin", "http://page.test", "40301")
}

func basic(user, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

func TestOnePrincipalGetsHalfOfTheRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, err := newEndpoint(t, false, "listeners=SASL_PLAINTEXT://127.0.0.1:2",
			"sasl.enabled.mechanisms=SCRAM-SHA-512")
		if err != nil {
			t.Fatal(err)
		}
		var running sync.WaitGroup
		release := make(chan struct{})
		stall := e.Guard(oneUser{}, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-release }))
		for range maxConnections {
			r := httptest.NewRequest("POST", "http://localhost", nil)
			r.SetBasicAuth("busy", "secret")
			running.Go(func() { stall.ServeHTTP(httptest.NewRecorder(), r) })
		}
		synctest.Wait()
		if held, _ := e.requests.Usage(); held != maxConnections/2 {
			t.Errorf("%d requests are in progress", held)
		}
		expect(t, e, "localhost", "Authorization", basic("busy", "secret"), "too many requests in progress")
		expect(t, e, "localhost", "Authorization", basic("other", "secret"), "User:other")
		close(release)
		running.Wait()
		expect(t, e, "localhost", "Authorization", basic("busy", "secret"), "User:busy")
	})
}

func TestFailedAttemptsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, err := newEndpoint(t, false, "listeners=PLAINTEXT://127.0.0.1:1,SASL_PLAINTEXT://127.0.0.1:2",
			"sasl.enabled.mechanisms=SCRAM-SHA-512")
		if err != nil {
			t.Fatal(err)
		}
		try := func(authorization, want string) { expect(t, e, "localhost", "Authorization", authorization, want) }
		for range 10 {
			try("", "40101")
			try("Bearer expired", "40101")
		}
		for guess := range authlimit.MaxFailures {
			try(basic("app", fmt.Sprint(guess)), "40101")
			try(fmt.Sprint("Bearer ", guess), `"error_code":4`)
		}
		try(basic("app", "secret"), "42901")
		try("Bearer invalid", "42901")
		try("Bearer secret", "User:app")
		try(basic("regular", "secret"), "User:regular")
		for guess := range authlimit.MaxHostFailures {
			try(basic(fmt.Sprint("user", guess), "guess"), `"error_code":4`)
		}
		try(basic("newcomer", "secret"), "42901")
		try(basic("regular", "secret"), "User:regular")
		time.Sleep(2 * time.Minute) // simulated
		try(basic("app", "secret"), "User:app")
		try(basic("newcomer", "secret"), "User:newcomer")
	})
}

func TestMutualTLS(t *testing.T) {
	ca := testcerts.New(t)
	set := []string{"listeners=SSL://127.0.0.1:1", "inter.broker.listener.name=SSL", "ssl.client.auth=required",
		"ssl.keystore.location=" + ca.Identity("node"), "ssl.truststore.location=" + ca.Path("ca.pem"),
		"ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/"}
	if _, err := newEndpoint(t, true); !strings.Contains(fmt.Sprint(err), "ssl.keystore.location") {
		t.Errorf("without a certificate: %v", err)
	}
	for _, onlyTLS := range []bool{true, false} {
		checkMutualTLS(t, ca, onlyTLS, set)
	}
}

func checkMutualTLS(t *testing.T, ca *testcerts.Authority, onlyTLS bool, set []string) {
	e, err := newEndpoint(t, onlyTLS, set...)
	if err == nil {
		err = e.Listen()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	e.Serve(oneUser{}, printCaller)
	roots := x509.NewCertPool()
	roots.AddCert(ca.Leaf)
	get := func(identity string) string {
		pair, _ := tls.LoadX509KeyPair(identity, identity)
		client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots,
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }}}}
		response, err := client.Get(e.URL())
		if err != nil {
			return "connection failed"
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return string(body)
	}
	for identity, want := range map[string]string{ca.Identity("billing"): "User:billing", "": "40101",
		testcerts.New(t).Identity("billing"): "connection failed"} {
		if got := get(identity); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

type connFrom struct {
	net.Conn
	host string
}

func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.host), Port: 1} }

func TestWhichConnectionMakesRoom(t *testing.T) {
	for want, connections := range [][]string{ // the index is that of the connection to close
		{"::1 stalled", "::1 stalled", "::1 admitted", "::2 stalled"},
		{"::1 stalled", "::2 idle", "::1 stalled", "::1 stalled"},
		{"::1 stalled", "::2 admitted", "::2 stalled", "::2 stalled"},
		{"::1 admitted", "::1 admitted", "::1 admitted", "::2 stalled"},
	} {
		synctest.Test(t, func(t *testing.T) {
			limit := newConnectionLimit(3)
			var conns []net.Conn
			for _, c := range connections {
				host, state, _ := strings.Cut(c, " ")
				pipe, _ := net.Pipe()
				conn := connFrom{pipe, host}
				if limit.track(conn, http.StateNew); state == "idle" {
					limit.track(conn, http.StateIdle)
				} else if state == "admitted" {
					limit.protect(withConnection(t.Context(), conn))
				}
				conns = append(conns, conn)
			}
			synctest.Wait()
			for i, conn := range conns {
				if closed := conn.SetDeadline(time.Time{}) != nil; closed != (i == want) {
					t.Errorf("%v: connection %d: closed is %t", connections, i, closed)
				}
			}
		})
	}
}
