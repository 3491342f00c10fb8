package secure

import (
	"crypto/tls"
	"crypto/x509"
	"net/netip"
	"slices"
)

// acceptCommonName makes a node verify its peers as Java does: if a certificate has no DNS names, its common name is
// the host name. keytool creates such certificates by default.
func acceptCommonName(c *tls.Config) {
	if c.InsecureSkipVerify {
		return // Host name verification is off.
	}
	c.InsecureSkipVerify = true // VerifyConnection verifies the chain and the name instead.
	c.VerifyConnection = func(state tls.ConnectionState) error {
		chains, err := chainsOf(state, c.RootCAs)
		if err != nil {
			return err
		}
		leaf := *state.PeerCertificates[0]
		_, noAddress := netip.ParseAddr(c.ServerName)
		if len(leaf.DNSNames) == 0 && noAddress != nil &&
			!slices.ContainsFunc(slices.Concat(chains...), hasNameConstraints) {
			leaf.DNSNames = []string{leaf.Subject.CommonName}
		}
		if err := leaf.VerifyHostname(c.ServerName); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
		}
		return nil
	}
}

// hasNameConstraints reports whether a CA is restricted to certain hosts. Go does not apply such constraints to a
// common name.
func hasNameConstraints(c *x509.Certificate) bool {
	return len(c.PermittedDNSDomains)+len(c.ExcludedDNSDomains) > 0
}
