package httpapi

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"strings"
	"testing"

	"odradek/internal/testkit/testcerts"
)

func TestAnExposedListenerRejectsOnlyPagesOfOtherSites(t *testing.T) {
	e, err := newEndpoint(t, false)
	if err != nil {
		t.Fatal(err)
	}
	e.options.Address = ":8081"
	expect(t, e, "rebound.test", "Origin", "http://rebound.test", "console.hosts")
	expect(t, e, "allowed.test", "Origin", "http://allowed.test", "User:ANONYMOUS")
	expect(t, e, "balancer.test", "User-Agent", "Java/25", "User:ANONYMOUS")
}

// One port serves both schemes, so that clients can change their URLs after a rolling upgrade.
func TestPasswordsNeedTLSIfKafkaUsesIt(t *testing.T) {
	ca := testcerts.New(t)
	roots := x509.NewCertPool()
	roots.AddCert(ca.Leaf)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	for stated, plain := range map[string]string{"": "use https://", "schema.registry.ssl=false": "User:app"} {
		e, err := newEndpoint(t, false, append(strings.Fields(stated), "listeners=SASL_SSL://127.0.0.1:1",
			"sasl.enabled.mechanisms=SCRAM-SHA-512", "ssl.keystore.location="+ca.Identity("node"))...)
		if err == nil {
			err = e.Listen()
		}
		if err != nil {
			t.Fatal(err)
		}
		defer e.Close()
		guarded := e.Guard(oneUser{}, printCaller)
		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.RemoteAddr = "10.0.0.9:4711"
			guarded.ServeHTTP(w, r)
		})}
		defer server.Close()
		go server.Serve(e.policy.tls.Apply(server, e.listener))
		for scheme, want := range map[string]string{"http": plain, "https": "User:app"} {
			response, err := client.Get(scheme + "://app:secret@" + e.Address())
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			if body, _ := io.ReadAll(response.Body); !strings.Contains(string(body), want) {
				t.Errorf("%s with %q: got %s, want %s", scheme, stated, body, want)
			}
		}
	}
}
