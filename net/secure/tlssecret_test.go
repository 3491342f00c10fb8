package secure

import (
	"bytes"
	"crypto/x509"
	"log/slog"
	"strings"
	"testing"

	"odradek/core/security"
	"odradek/internal/testkit/testcerts"
)

func TestKubernetesTLSSecret(t *testing.T) {
	a := testcerts.New(t)
	store := security.Store{Location: a.Path(combinedPEM)}
	if _, err := Identity(&store); err == nil || !strings.Contains(err.Error(), "tls.key") {
		t.Errorf("an empty Secret: %v", err)
	}
	issue := func() *x509.Certificate {
		key, leaf := a.IssueLike(&x509.Certificate{})
		keyPEM, certPEM := a.PEM(key, leaf)
		a.Write("tls.key", bytes.TrimSpace(keyPEM))
		a.Write("tls.crt", append([]byte("\ufeff"), bytes.ReplaceAll(certPEM, []byte("\n"), []byte("\r\n"))...))
		return leaf
	}
	first := issue()
	server := mustRead(t, security.TLS{Keys: store})
	if !server.Leaf().Equal(first) {
		t.Error("the node does not use tls.crt")
	}
	renewed := issue()
	if server.Renew(slog.New(slog.DiscardHandler), "L"); !server.Leaf().Equal(renewed) {
		t.Error("the node does not reload tls.crt")
	}
	if _, err := Identity(&security.Store{Location: a.Path("misspelled.pem")}); err == nil {
		t.Error("tls.key and tls.crt replace a file with another name")
	}
	a.Write(combinedPEM, pemOf(a, &x509.Certificate{}))
	if mustRead(t, security.TLS{Keys: store}).Leaf().Equal(renewed) {
		t.Error("tls.crt takes precedence over " + combinedPEM)
	}
}
