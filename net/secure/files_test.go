package secure

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"strings"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"odradek/core/security"
	"odradek/internal/testcerts"
)

// PEM is read as editors, YAML and the configuration of Kafka leave it, and stores whose
// certificates come in another order: who connects sees the certificate that belongs to the key.
func TestStoresAsPeopleHaveThem(t *testing.T) {
	a := testcerts.New(t)
	key, leaf := a.Issue(pkix.Name{CommonName: "node"})
	k, c := a.PEM(key, leaf)
	p12, err := pkcs12.Modern.Encode(key, a.Leaf, []*x509.Certificate{leaf}, "secret")
	if err != nil {
		t.Fatal(err)
	}
	all := string(k) + string(a.CA()) + string(c)
	wide := []byte("\xff\xfe")
	for _, r := range all {
		wide = append(wide, byte(r), 0)
	}
	joined := func(pem []byte, by string) security.Secret {
		return security.Secret(strings.ReplaceAll(strings.TrimSpace(string(pem)), "\n", by))
	}
	file := func(name, text string) security.TLS {
		return security.TLS{Keys: security.Store{Location: a.Write(name, []byte(text)), Password: "secret"}}
	}
	for name, server := range map[string]security.TLS{ // any order: each by itself
		"the authority first":     file("first", all),
		"a byte-order mark":       file("marked", "\ufeff"+strings.ReplaceAll(all, "\n", "\r\n")),
		"UTF-16":                  file("wide", string(wide)),
		"indented":                file("indented", "  "+strings.ReplaceAll(all, "\n", "\n  ")),
		"PKCS #12, likewise":      file("store.p12", string(p12)),
		"blanks for ends of line": {Keys: security.Store{Key: joined(k, " "), Certificates: joined(c, " ")}},
		"nothing for them":        {Keys: security.Store{Key: joined(k, ""), Certificates: joined(c, "")}},
	} {
		server.Least, server.Most = "TLSv1.2", "TLSv1.3"
		read, err := Read(&server)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		trusting := mustRead(t, security.TLS{Trusted: security.Store{Location: a.Write("trusted",
			[]byte("\ufeff"+string(a.CA())))}})
		if _, err := meet(t, read, trusting); err != nil || read.Leaf().Subject.CommonName != "node" {
			t.Errorf("%s: %s is shown: %v", name, read.Leaf().Subject, err)
		}
	}
	other, _ := a.Issue(pkix.Name{CommonName: "other"})
	if p12, err = pkcs12.Modern.Encode(other, a.Leaf, []*x509.Certificate{leaf}, "secret"); err != nil {
		t.Fatal(err)
	}
	none := file("none.p12", string(p12))
	if _, err := Read(&none); err == nil || !strings.Contains(err.Error(), "matches the private key") {
		t.Error(err)
	}
}

// Connections are refused as soon as one certificate of the chain has ended, or the last authority
// that vouches for clients.
func TestFirstEnd(t *testing.T) {
	a, clients := testcerts.New(t), testcerts.New(t)
	long := func(by *testcerts.Authority, days int) string {
		key, leaf := by.IssueLike(&x509.Certificate{Subject: pkix.Name{CommonName: "node"},
			DNSNames: []string{"localhost"}, NotAfter: time.Now().AddDate(0, 0, days)})
		k, c := by.PEM(key, leaf)
		return by.Write(fmt.Sprintf("node%d.pem", days), append(append(k, c...), by.CA()...))
	}
	for _, c := range []struct {
		what    string
		keys    string
		trusted string
		auth    security.ClientAuth
		days    int
		whom    string
	}{
		{"its own", long(a, 5), "", security.NoCertificate, 5, "CN=node"},
		{"the authority's", long(a, 300), "", security.NoCertificate, 90, "CN=a test's authority"},
		{"that of one in the trust store", a.Identity("alone"), a.Path("ca.pem"), security.NoCertificate, 90, ""},
		{"clients'", long(a, 300), clients.Write("short.pem", short(clients)), security.Required, 7, "CN=short"},
		{"clients', who show none", long(a, 300), clients.Path("short.pem"), security.NoCertificate, 90, ""},
	} {
		read := mustRead(t, security.TLS{Keys: security.Store{Location: c.keys},
			Trusted: security.Store{Location: c.trusted}, ClientAuth: c.auth})
		at, whom := read.Ends()
		if days := int(time.Until(at).Hours()/24 + 0.5); days != c.days || !strings.Contains(whom, c.whom) {
			t.Errorf("%s: %s ends in %d days, want %s in %d", c.what, whom, days, c.whom, c.days)
		}
	}
}

func short(by *testcerts.Authority) []byte {
	key, leaf := by.IssueLike(&x509.Certificate{Subject: pkix.Name{CommonName: "short"},
		NotAfter: time.Now().AddDate(0, 0, 7)})
	_, c := by.PEM(key, leaf)
	return c
}

// A key store that holds CARoot, too, as Kafka's documentation makes it, may be the trust store:
// clients of that authority are let in, and those of one that only vouches for the node are not.
func TestKeyStoreThatIsTrusted(t *testing.T) {
	a := testcerts.New(t)
	key, leaf := a.Issue(pkix.Name{CommonName: "node"})
	client := mustRead(t, security.TLS{Keys: security.Store{Location: a.Identity("alice")},
		Trusted: security.Store{Location: a.Path("ca.pem")}})
	for name, others := range map[string][]*x509.Certificate{"imported": {a.Leaf, a.Leaf},
		"in the chain": {a.Leaf}} { // any order: each by itself
		p12, err := pkcs12.Modern.Encode(key, leaf, others, "secret")
		if err != nil {
			t.Fatal(err)
		}
		store := security.Store{Location: a.Write("both.p12", p12), Password: "secret"}
		server := mustRead(t, security.TLS{Keys: store, Trusted: store, ClientAuth: security.Required})
		if _, err := meet(t, server, client); (err == nil) != (name == "imported") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
