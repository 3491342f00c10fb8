package chart

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"os"
	"testing"

	"software.sslmate.com/src/go-pkcs12"

	"odradek/internal/testkit/testcerts"
)

const (
	adminPassword = "admin-password"
	nodePassword  = "of-the-nodes"
	adminToken    = "a-token-of-sufficient-length"
)

// standaloneTB implements the parts of testing.TB that package testcerts needs outside a test.
type standaloneTB struct {
	testing.TB
	dir string
}

func (n standaloneTB) TempDir() string   { return n.dir }
func (n standaloneTB) Helper()           {}
func (n standaloneTB) Fatal(args ...any) { panic(fmt.Sprint(args...)) }

func newAuthority(dir string) (*testcerts.Authority, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	return testcerts.New(standaloneTB{dir: dir}), nil
}

func certPool(ca *testcerts.Authority) *x509.CertPool {
	roots := x509.NewCertPool()
	roots.AddCert(ca.Leaf)
	return roots
}

// secrets returns the Secrets to which the cases refer, by name. Only external-certificate is valid for the addresses
// of the load balancers.
func secrets(ca *testcerts.Authority, namespace string) (map[string]map[string]string, error) {
	domain := release + "." + namespace + ".svc"
	key, leaf := ca.IssueLike(&x509.Certificate{Subject: pkix.Name{CommonName: "node"},
		DNSNames: []string{domain, "*." + domain, "*." + domain + ".cluster.local"}})
	keyPEM, certPEM := ca.PEM(key, leaf)
	keystore, keystoreErr := pkcs12.Modern.Encode(key, leaf, nil, "changeit")
	truststore, truststoreErr := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{ca.Leaf}, "changeit")
	external := &x509.Certificate{}
	for i := range maxLoadBalancers {
		external.IPAddresses = append(external.IPAddresses, net.ParseIP(loadBalancerIP(i)))
	}
	externalKey, externalCert := ca.PEM(ca.IssueLike(external))
	combined, authority := string(keyPEM)+string(certPEM), string(ca.CA())
	return map[string]map[string]string{
		"certificate":          {"tls.key": string(keyPEM), "tls.crt": string(certPEM), "ca.crt": authority},
		"external-certificate": {"tls.key": string(externalKey), "tls.crt": string(externalCert)},
		"combined":             {"tls-combined.pem": combined, "ca.crt": authority},
		"users": {"node-password": nodePassword,
			"first-users": "SCRAM-SHA-512=[name=admin,password=" + adminPassword + "]\n"},
		"files": {"keystore.p12": string(keystore), "truststore.p12": string(truststore), "node.pem": combined,
			"token": adminToken},
	}, errors.Join(keystoreErr, truststoreErr)
}
