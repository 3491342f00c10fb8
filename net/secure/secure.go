package secure

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"slices"
	"strings"

	"odradek/core/security"
	"odradek/core/security/access"
)

var tlsVersions = map[string]uint16{"TLSv1.2": tls.VersionTLS12, "TLSv1.3": tls.VersionTLS13}

// tlsConfigs holds the TLS configurations from one load of the stores, for incoming and outgoing connections.
type tlsConfigs struct {
	server, client *tls.Config
	leaf           *x509.Certificate // nil if there is no keystore
	expiry         expiry
}

// load reads the stores and builds the TLS configurations.
func load(t *security.TLS) (*tlsConfigs, error) {
	base := &tls.Config{MinVersion: tlsVersions[t.Least], MaxVersion: tlsVersions[t.Most]}
	for _, name := range t.CipherSuites {
		id, err := cipherSuite(name)
		if err != nil {
			return nil, err
		}
		if id != 0 {
			base.CipherSuites = append(base.CipherSuites, id)
		}
	}
	p := new(tlsConfigs)
	if t.Keys.Set() {
		identity, err := Identity(&t.Keys)
		if err != nil {
			return nil, err
		}
		if identity.Leaf == nil {
			if identity.Leaf, err = x509.ParseCertificate(identity.Certificate[0]); err != nil {
				return nil, err
			}
		}
		if signer, ok := identity.PrivateKey.(crypto.Signer); ok {
			identity.PrivateKey = limitedSigner{signer}
		}
		base.Certificates, p.leaf = []tls.Certificate{*identity}, identity.Leaf
		if !suitesSupport(base, p.leaf) {
			return nil, fmt.Errorf("ssl.cipher.suites: no listed cipher suite supports the certificate's key type %s",
				p.leaf.PublicKeyAlgorithm)
		}
	}
	trusted, err := Trusted(&t.Trusted)
	if err != nil {
		return nil, err
	}
	cas, err := trustedCerts(&t.Trusted)
	if err != nil {
		return nil, err
	}
	p.server, p.client = base.Clone(), base
	p.server.ClientCAs = trusted
	p.server.ClientAuth = [...]tls.ClientAuthType{tls.NoClientCert, tls.VerifyClientCertIfGiven, tls.RequireAndVerifyClientCert}[t.ClientAuth]
	p.client.RootCAs = trusted
	if t.AnyName {
		p.client.InsecureSkipVerify = true // This skips only the host name check. VerifyConnection verifies the chain.
		p.client.VerifyConnection = func(state tls.ConnectionState) error { return verifyChain(state, trusted) }
	}
	p.expiry = p.firstExpiry(cas, t.ClientAuth != security.NoCertificate)
	return p, nil
}

// verifyChain verifies the server's certificate chain without checking its host name.
func verifyChain(state tls.ConnectionState, trusted *x509.CertPool) error {
	_, err := chainsOf(state, trusted)
	return err
}

func chainsOf(state tls.ConnectionState, trusted *x509.CertPool) ([][]*x509.Certificate, error) {
	options := x509.VerifyOptions{Roots: trusted, Intermediates: x509.NewCertPool()}
	for _, other := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(other)
	}
	chains, err := state.PeerCertificates[0].Verify(options)
	if err != nil {
		err = &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
	}
	return chains, err
}

// cipherSuite returns the ID of a TLS 1.2 cipher suite. It returns 0 for TLS 1.3 suites, which are always enabled.
func cipherSuite(name string) (uint16, error) {
	var known []string
	for _, s := range tls.CipherSuites() {
		if s.Name == name {
			if s.SupportedVersions[0] == tls.VersionTLS13 {
				return 0, nil
			}
			return s.ID, nil
		}
		known = append(known, s.Name)
	}
	return 0, fmt.Errorf("ssl.cipher.suites: unsupported cipher suite %q: use one or more of %s", name,
		strings.Join(known, ", "))
}

// suitesSupport reports whether one of the configured cipher suites supports the certificate's key type.
func suitesSupport(c *tls.Config, leaf *x509.Certificate) bool {
	if c.MaxVersion != tls.VersionTLS12 || len(c.CipherSuites) == 0 {
		return true
	}
	kind := "_ECDSA_"
	if leaf.PublicKeyAlgorithm == x509.RSA {
		kind = "_RSA_"
	}
	return slices.ContainsFunc(c.CipherSuites, func(id uint16) bool {
		return strings.Contains(tls.CipherSuiteName(id), kind)
	})
}

// signSlots is a semaphore that allows one signature per CPU core at a time, so that other work does not queue behind
// thousands of handshakes.
var signSlots = make(chan struct{}, runtime.GOMAXPROCS(0))

type limitedSigner struct{ crypto.Signer }

func (t limitedSigner) Sign(rand io.Reader, digest []byte, options crypto.SignerOpts) ([]byte, error) {
	signSlots <- struct{}{}
	defer func() { <-signSlots }()
	return t.Signer.Sign(rand, digest, options)
}

// User returns the principal of a client's certificate, or ANONYMOUS if there is none.
func User(state *tls.ConnectionState, rules security.NameRules) (access.Principal, error) {
	if len(state.PeerCertificates) == 0 {
		return access.Anonymous(), nil
	}
	name, err := NameOf(state.PeerCertificates[0].RawSubject)
	if err != nil {
		return access.Principal{}, err
	}
	user, ok := rules.Apply(name)
	if !ok {
		return access.Principal{},
			fmt.Errorf("no rule in ssl.principal.mapping.rules matches the certificate's subject %q", name)
	}
	return access.Principal{Type: "User", Name: user}, nil
}

// Reason explains in Kafka's terms why a TLS handshake failed, and how to fix it.
func Reason(err error) (cause, hint string) {
	var header tls.RecordHeaderError
	var network net.Error
	switch {
	case errors.As(err, &header):
		return "the client is not using TLS",
			"set security.protocol=SSL in the client, or SASL_SSL if it authenticates with SASL"
	case errors.As(err, &network) && network.Timeout():
		return "the TLS handshake timed out", "no action is needed if the peer is a load balancer's TCP health check"
	case strings.Contains(err.Error(), "unknown certificate") || strings.Contains(err.Error(), "bad certificate") || strings.Contains(err.Error(), "unknown certificate authority"):
		return "the client does not trust this node's certificate: " + err.Error(),
			"add the CA that signed the node's certificate to the client's ssl.truststore.location"
	case strings.Contains(err.Error(), "didn't provide a certificate"):
		return err.Error(), "set ssl.keystore.location in the client, or ssl.client.auth=requested on this node"
	}
	return err.Error(), "check the certificates of the client and the node"
}
