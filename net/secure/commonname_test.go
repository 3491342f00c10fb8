package secure

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"

	"odradek/internal/testkit/testcerts"
)

func TestCommonNameAsHostName(t *testing.T) {
	ours, other := testcerts.New(t), testcerts.New(t)
	trusted := x509.NewCertPool()
	trusted.AddCert(ours.Leaf)
	for _, c := range []struct {
		by         *testcerts.Authority
		name, host string
		dnsNames   []string
		accepted   bool
	}{
		{ours, "node-1", "node-1", nil, true}, {ours, "x", "node-1", []string{"node-1"}, true},
		{ours, "node-2", "node-1", nil, false}, {ours, "node-1", "node-1", []string{"node-2"}, false},
		{ours, "127.0.0.1", "127.0.0.1", nil, false}, {other, "node-1", "node-1", nil, false},
	} {
		_, leaf := c.by.IssueLike(&x509.Certificate{Subject: pkix.Name{CommonName: c.name}, DNSNames: c.dnsNames})
		config := &tls.Config{ServerName: c.host, RootCAs: trusted}
		acceptCommonName(config)
		err := config.VerifyConnection(tls.ConnectionState{PeerCertificates: []*x509.Certificate{leaf}})
		if (err == nil) != c.accepted {
			t.Errorf("%s %v at %s: %v", c.name, c.dnsNames, c.host, err)
		}
	}
}
