package secure

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"odradek/core/security"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcerts"
)

// handshake performs a TLS handshake over a socket and returns the server's connection state.
func handshake(t *testing.T, server, client *Certificates) (state tls.ConnectionState, err error) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	seen := make(chan tls.ConnectionState, 1)
	failed := make(chan error, 1)
	go func() {
		nc, err := l.Accept()
		if err != nil {
			failed <- err
			return
		}
		defer nc.Close()
		c := tls.Server(nc, server.Server())
		err = c.Handshake()
		seen <- c.ConnectionState()
		failed <- err
	}()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	c, err := client.Dial(ctx, l.Addr().String(), func(ctx context.Context, a string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", a)
	})
	if err == nil {
		defer c.Close()
	}
	state = <-seen
	if serverErr := <-failed; err == nil {
		err = serverErr
	}
	return state, err
}

func mustRead(t *testing.T, s security.TLS) *Certificates {
	t.Helper()
	if s.Least == "" {
		s.Least, s.Most = "TLSv1.2", "TLSv1.3"
	}
	c, err := Read(&s)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// The same key and certificates load from a PEM file, an inline PEM value and PKCS #12.
func TestStores(t *testing.T) {
	a := testcerts.New(t)
	key, leaf := a.Issue(pkix.Name{CommonName: "node"})
	keyPEM, certPEM := a.PEM(key, leaf)
	file := a.Write("node.pem", append(keyPEM, certPEM...))
	p12, err := pkcs12.Modern.Encode(key, leaf, []*x509.Certificate{a.Leaf}, "hunter2")
	if err != nil {
		t.Fatal(err)
	}
	trust, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{a.Leaf}, "hunter2")
	if err != nil {
		t.Fatal(err)
	}
	oneLine := func(text []byte) security.Secret {
		return security.Secret(strings.ReplaceAll(string(text), "\n", `\n`))
	}
	client := mustRead(t, security.TLS{Trusted: security.Store{Location: a.Path("ca.pem")}})
	for name, keys := range map[string]security.Store{ // any order: the cases are independent
		"PEM": {Location: file}, "inline": {Key: oneLine(keyPEM), Certificates: oneLine(certPEM)}, "PKCS #12": {Location: a.Write("node.p12", p12), Password: "hunter2"},
	} {
		if _, err := handshake(t, mustRead(t, security.TLS{Keys: keys}), client); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name, trusted := range map[string]security.Store{"inline": {Certificates: oneLine(a.CA())}, "PKCS #12": {Location: a.Write("trust.p12", trust), Password: "hunter2"},
		"a key store": {Location: a.Path("node.p12"), Password: "hunter2"}} { // any order: the cases are independent
		if _, err := handshake(t, mustRead(t, security.TLS{Keys: security.Store{Location: file}}),
			mustRead(t, security.TLS{Trusted: trusted})); err != nil {
			t.Errorf("trust in %s: %v", name, err)
		}
	}
}

// TestKeytoolStores loads stores created by keytool, which most Kafka users have.
func TestKeytoolStores(t *testing.T) {
	keytool := need.Tool(t, "keytool")
	dir := t.TempDir()
	run := func(args ...string) {
		t.Helper()
		if out, err := exec.Command(keytool, args...).CombinedOutput(); err != nil {
			t.Fatalf("keytool %v: %v\n%s", args, err, out)
		}
	}
	keys, certificate, trust := filepath.Join(dir, "keys.p12"), filepath.Join(dir, "node.crt"), filepath.Join(dir, "trust.p12")
	run("-genkeypair", "-alias", "node", "-keyalg", "RSA", "-dname", "CN=node", "-ext", "SAN=ip:127.0.0.1", "-keystore", keys, "-storepass", "hunter2", "-storetype", "PKCS12", "-validity", "2")
	run("-exportcert", "-alias", "node", "-keystore", keys, "-storepass", "hunter2", "-file", certificate)
	run("-importcert", "-noprompt", "-alias", "ca", "-file", certificate, "-keystore", trust, "-storepass", "hunter2", "-storetype", "PKCS12")
	server := mustRead(t, security.TLS{Keys: security.Store{Location: keys, Password: "hunter2"}})
	if _, err := handshake(t, server,
		mustRead(t, security.TLS{Trusted: security.Store{Location: trust, Password: "hunter2"}})); err != nil {
		t.Error(err)
	}
	old := filepath.Join(dir, "keys.jks")
	run("-importkeystore", "-srckeystore", keys, "-srcstorepass", "hunter2", "-destkeystore", old, "-deststorepass", "hunter2", "-deststoretype", "JKS")
	if _, err := Identity(&security.Store{Location: old, Password: "hunter2"}); err == nil || !strings.Contains(err.Error(), "keytool -importkeystore -srckeystore "+old) {
		t.Errorf("JKS: %v", err)
	}
}

func TestBadStores(t *testing.T) {
	a := testcerts.New(t)
	key, leaf := a.Issue(pkix.Name{CommonName: "node"})
	keyPEM, _ := a.PEM(key, leaf)
	_, otherPEM := a.PEM(a.Issue(pkix.Name{CommonName: "other"}))
	p12, err := pkcs12.Modern.Encode(key, leaf, nil, "hunter2")
	if err != nil {
		t.Fatal(err)
	}
	huge := a.Write("huge", make([]byte, maxStoreBytes+1))
	for name, c := range map[string]struct { // any order: the cases are independent
		store security.Store
		want  string
	}{
		"missing":    {security.Store{Location: a.Path("none")}, "no such file"},
		"empty":      {security.Store{Location: a.Write("empty", nil)}, "not valid PEM or PKCS #12"},
		"huge":       {security.Store{Location: huge}, "larger than"},
		"not a pair": {security.Store{Location: a.Write("mixed", append(keyPEM, otherPEM...))}, "does not match"},
		"wrong password": {security.Store{Location: a.Write("k.p12", p12), Password: "letmein"},
			"wrong password in ssl.keystore.password"},
		"encrypted": {security.Store{Location: a.Write("e.pem", []byte("-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n"))}, "openssl pkey"},
	} {
		if _, err := Identity(&c.store); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "letmein") {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// A new certificate is loaded when its file changes. An unusable one leaves the old certificate in place.
func TestRenewal(t *testing.T) {
	a := testcerts.New(t)
	file := a.Identity("node")
	server := mustRead(t, security.TLS{Keys: security.Store{Location: file}, Trusted: security.Store{Location: a.Path("ca.pem")}})
	var output strings.Builder
	log := slog.New(slog.NewTextHandler(&output, nil))
	first := server.Leaf()
	server.Renew(log, "L")
	if server.Leaf() != first || output.Len() > 0 {
		t.Errorf("renewed though nothing changed: %s", output.String())
	}
	for name, content := range map[string][]byte{"not PEM": []byte("half"), "expired": pemOf(a, &x509.Certificate{NotAfter: time.Now().Add(-time.Minute)}),
		"from another CA": pemOf(testcerts.New(t), &x509.Certificate{})} { // any order: all are rejected
		a.Write("node.pem", content)
		output.Reset()
		server.Renew(log, "L")
		server.Renew(log, "L")
		if server.Leaf() != first || strings.Count(output.String(), "cannot be used") != 1 {
			t.Errorf("%s: unexpected log %q", name, output.String())
		}
	}
	a.Identity("node")
	server.Renew(log, "L")
	if server.Leaf().Equal(first) {
		t.Error("the new certificate was not loaded")
	}
	if _, err := handshake(t, server,
		mustRead(t, security.TLS{Trusted: security.Store{Location: a.Path("ca.pem")}})); err != nil {
		t.Error(err)
	}
}

func pemOf(a *testcerts.Authority, like *x509.Certificate) []byte {
	key, cert := a.PEM(a.IssueLike(like))
	return append(key, cert...)
}

// The expected names are the output of Java's X500Principal.getName for the same subjects (testdata/names.java).
func TestNames(t *testing.T) {
	golden, err := os.ReadFile("testdata/names.txt")
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSuffix(string(golden), "\n"), "\n")
	for i, name := range testNames() {
		raw, err := asn1.Marshal(name)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := NameOf(raw); i >= len(lines) || err != nil || got != lines[i] {
			t.Errorf("name %d is %q, %v; Java prints %q", i, got, err, lines[min(i, len(lines)-1)])
		}
	}
	for _, raw := range [][]byte{nil, {0x30}, {0x30, 3, 0x31, 1, 0}, {2, 1, 1}} {
		if got, err := NameOf(raw); err == nil {
			t.Errorf("invalid subject %x was parsed as %q", raw, got)
		}
	}
}

func testNames() []pkix.RDNSequence {
	oid := func(n ...int) asn1.ObjectIdentifier { return n }
	cn, ou, o, c, mail, dc, uid, st, l, street, serial := oid(2, 5, 4, 3), oid(2, 5, 4, 11), oid(2, 5, 4, 10), oid(2, 5, 4, 6), oid(1, 2, 840, 113549, 1, 9, 1),
		oid(0, 9, 2342, 19200300, 100, 1, 25), oid(0, 9, 2342, 19200300, 100, 1, 1), oid(2, 5, 4, 8), oid(2, 5, 4, 7), oid(2, 5, 4, 9), oid(2, 5, 4, 5)
	one := func(parts ...any) (out pkix.RDNSequence) {
		for i := 0; i < len(parts); i += 2 {
			out = append(out, pkix.RelativeDistinguishedNameSET{{Type: parts[i].(asn1.ObjectIdentifier), Value: parts[i+1]}})
		}
		return out
	}
	names := []pkix.RDNSequence{
		nil, one(cn, "alice"), one(c, "DE", o, "Acme, Inc", ou, "ops", cn, "alice", mail, "alice@example.com"), one(dc, "com", dc, "example", uid, "bob"),
		one(st, "Bayern", l, "München", street, "Am Ring 1", cn, "Jürgen"), one(serial, "42", cn, "device"), one(cn, ""), one(cn, " "), one(cn, "   "),
		{{{Type: cn, Value: "two"}, {Type: ou, Value: "parts"}}, {{Type: o, Value: "x"}}},
	}
	for _, value := range []string{" a", "a ", "  a b  ", "#a", "a#b", "a=b", `a"b`, `a\b`, "a<b>c", "a;b", "a+b", "a,b", "a\x00b", "a/b", "a'b", "(a)", "a:b", "a*b", "a@b", "a_b", "a&b", "a\tb",
		"\ra", "ключ", "鍵", "🔑", "a  b", "CN=a"} {
		names = append(names, one(o, "Acme", cn, value))
	}
	return names
}
