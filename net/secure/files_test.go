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
	"odradek/internal/testkit/testcerts"
)

// TestCommonStoreVariants loads PEM as editors, YAML and Kafka's configuration format it, and stores whose certificates
// are in an unusual order. The server must always present the certificate that matches its key.
func TestCommonStoreVariants(t *testing.T) {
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
	for name, server := range map[string]security.TLS{ // any order: the cases are independent
		"CA first":                   file("first", all),
		"a byte-order mark":          file("marked", "\ufeff"+strings.ReplaceAll(all, "\n", "\r\n")),
		"UTF-16":                     file("wide", string(wide)),
		"indented":                   file("indented", "  "+strings.ReplaceAll(all, "\n", "\n  ")),
		"PKCS #12 with the CA first": file("store.p12", string(p12)),
		"spaces instead of newlines": {Keys: security.Store{Key: joined(k, " "), Certificates: joined(c, " ")}},
		"newlines removed":           {Keys: security.Store{Key: joined(k, ""), Certificates: joined(c, "")}},
	} {
		server.Least, server.Most = "TLSv1.2", "TLSv1.3"
		read, err := Read(&server)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		trusting := mustRead(t, security.TLS{Trusted: security.Store{Location: a.Write("trusted",
			[]byte("\ufeff"+string(a.CA())))}})
		if _, err := handshake(t, read, trusting); err != nil || read.Leaf().Subject.CommonName != "node" {
			t.Errorf("%s: the server presents %s: %v", name, read.Leaf().Subject, err)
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

// TestFirstExpiry checks that connections start to fail when any certificate of the chain expires, or when the last CA
// for client certificates does.
func TestFirstExpiry(t *testing.T) {
	a, clients := testcerts.New(t), testcerts.New(t)
	issueFor := func(by *testcerts.Authority, days int) string {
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
		subject string
	}{
		{"leaf", issueFor(a, 5), "", security.NoCertificate, 5, "CN=node"},
		{"CA in the chain", issueFor(a, 300), "", security.NoCertificate, 90, "CN=a test's authority"},
		{"CA in the truststore", a.Identity("alone"), a.Path("ca.pem"), security.NoCertificate, 90, ""},
		{"client CA", issueFor(a, 300), clients.Write("short.pem", shortLivedCA(clients)), security.Required, 7,
			"CN=short"},
		{"client CA without client authentication", issueFor(a, 300), clients.Path("short.pem"), security.NoCertificate,
			90,
			""},
	} {
		read := mustRead(t, security.TLS{Keys: security.Store{Location: c.keys},
			Trusted: security.Store{Location: c.trusted}, ClientAuth: c.auth})
		at, subject := read.Ends()
		if days := int(time.Until(at).Hours()/24 + 0.5); days != c.days || !strings.Contains(subject, c.subject) {
			t.Errorf("%s: %s expires in %d days, want %s in %d", c.what, subject, days, c.subject, c.days)
		}
	}
}

func shortLivedCA(by *testcerts.Authority) []byte {
	key, leaf := by.IssueLike(&x509.Certificate{Subject: pkix.Name{CommonName: "short"},
		NotAfter: time.Now().AddDate(0, 0, 7)})
	_, c := by.PEM(key, leaf)
	return c
}

// TestKeystoreAsTruststore uses a keystore that also holds CARoot, as in Kafka's documentation, as the truststore.
// Clients of an imported CA are accepted. Clients of a CA that is only in the node's own chain are not.
func TestKeystoreAsTruststore(t *testing.T) {
	a := testcerts.New(t)
	key, leaf := a.Issue(pkix.Name{CommonName: "node"})
	client := mustRead(t, security.TLS{Keys: security.Store{Location: a.Identity("alice")},
		Trusted: security.Store{Location: a.Path("ca.pem")}})
	for name, others := range map[string][]*x509.Certificate{"imported": {a.Leaf, a.Leaf},
		"in the chain": {a.Leaf}} { // any order: the cases are independent
		p12, err := pkcs12.Modern.Encode(key, leaf, others, "secret")
		if err != nil {
			t.Fatal(err)
		}
		store := security.Store{Location: a.Write("both.p12", p12), Password: "secret"}
		server := mustRead(t, security.TLS{Keys: store, Trusted: store, ClientAuth: security.Required})
		if _, err := handshake(t, server, client); (err == nil) != (name == "imported") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
