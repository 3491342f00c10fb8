// Package testcerts creates a certificate authority (CA) and certificates for tests. Start with New.
package testcerts

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Authority is a CA that signs test certificates.
type Authority struct {
	t    testing.TB
	Dir  string // the directory for its files
	Leaf *x509.Certificate
	key  *ecdsa.PrivateKey
}

// New creates a CA and writes its certificate to Path("ca.pem").
func New(t testing.TB) *Authority {
	a := &Authority{t: t, Dir: t.TempDir()}
	a.key, a.Leaf = a.sign(&x509.Certificate{Subject: pkix.Name{CommonName: "a test's authority"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}, nil)
	a.Write("ca.pem", a.CA())
	return a
}

// CA returns the CA certificate in PEM format.
func (a *Authority) CA() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.Leaf.Raw})
}

func (a *Authority) sign(c *x509.Certificate, by *Authority) (*ecdsa.PrivateKey, *x509.Certificate) {
	a.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		a.t.Fatal(err)
	}
	c.SerialNumber, err = rand.Int(rand.Reader, big.NewInt(1<<62))
	if err != nil {
		a.t.Fatal(err)
	}
	if c.NotAfter.IsZero() {
		c.NotAfter = time.Now().Add(90 * 24 * time.Hour)
	}
	c.NotBefore = time.Now().Add(-time.Hour)
	parent, signer := c, key
	if by != nil {
		parent, signer = by.Leaf, by.key
	}
	raw, err := x509.CreateCertificate(rand.Reader, c, parent, &key.PublicKey, signer)
	if err != nil {
		a.t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(raw)
	if err != nil {
		a.t.Fatal(err)
	}
	return key, leaf
}

// Issue signs a certificate for 127.0.0.1 and localhost.
func (a *Authority) Issue(subject pkix.Name) (*ecdsa.PrivateKey, *x509.Certificate) {
	return a.IssueLike(&x509.Certificate{Subject: subject, DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}})
}

// IssueLike signs a certificate with the given template.
func (a *Authority) IssueLike(c *x509.Certificate) (*ecdsa.PrivateKey, *x509.Certificate) {
	c.KeyUsage, c.ExtKeyUsage = x509.KeyUsageDigitalSignature, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	return a.sign(c, a)
}

// PEM encodes a key and its certificate.
func (a *Authority) PEM(key *ecdsa.PrivateKey, leaf *x509.Certificate) (keyPEM, certPEM []byte) {
	a.t.Helper()
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		a.t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw}), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: leaf.Raw})
}

// Identity issues a certificate for a common name and returns the PEM file that holds it with its key.
func (a *Authority) Identity(name string, units ...string) string {
	a.t.Helper()
	key, leaf := a.Issue(pkix.Name{CommonName: name, OrganizationalUnit: units})
	k, c := a.PEM(key, leaf)
	return a.Write(name+".pem", append(k, c...))
}

// Path returns the path of a file in the CA's directory.
func (a *Authority) Path(name string) string { return filepath.Join(a.Dir, name) }

// Write replaces a file atomically, as certificate rotation should, and returns its path.
func (a *Authority) Write(name string, content []byte) string {
	a.t.Helper()
	path := a.Path(name)
	if err := os.WriteFile(path+".new", content, 0o600); err != nil {
		a.t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		a.t.Fatal(err)
	}
	return path
}
