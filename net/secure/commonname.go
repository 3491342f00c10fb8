package secure

import (
	"crypto/tls"
	"crypto/x509"
	"net/netip"
	"slices"
)

// takeCommonName has a node verify another one as Java does: where a certificate has no DNS names,
// its common name is its host's. keytool makes such ones unless it is told otherwise.
func takeCommonName(c *tls.Config) {
	if c.InsecureSkipVerify {
		return // no name is looked at
	}
	c.InsecureSkipVerify = true // chain and name are verified below
	c.VerifyConnection = func(state tls.ConnectionState) error {
		chains, err := chainsOf(state, c.RootCAs)
		if err != nil {
			return err
		}
		leaf := *state.PeerCertificates[0]
		_, noAddress := netip.ParseAddr(c.ServerName)
		if len(leaf.DNSNames) == 0 && noAddress != nil && !slices.ContainsFunc(slices.Concat(chains...), limitsNames) {
			leaf.DNSNames = []string{leaf.Subject.CommonName}
		}
		if err := leaf.VerifyHostname(c.ServerName); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
		}
		return nil
	}
}

// limitsNames reports whether an authority may vouch for some hosts only. Go holds no common name
// against that.
func limitsNames(c *x509.Certificate) bool {
	return len(c.PermittedDNSDomains)+len(c.ExcludedDNSDomains) > 0
}
