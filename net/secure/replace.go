package secure

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
)

// Replacement specifies which changes are allowed when a listener's keystore or truststore is reconfigured dynamically.
type Replacement struct {
	AllowSubjectChange  bool // ssl.allow.dn.changes
	AllowAltNameRemoval bool // ssl.allow.san.changes
	// BetweenNodes is set for a listener that other nodes connect to. They change their stores one at a time, so the
	// old and the new stores must trust each other.
	BetweenNodes bool
}

// CheckReplacement returns an error if next must not replace c.
func (c *Certificates) CheckReplacement(next *Certificates, r Replacement) error {
	before, after := c.current.Load(), next.current.Load()
	if before.leaf == nil || after.leaf == nil {
		return nil
	}
	if err := checkValidity(after.leaf); err != nil {
		return err
	}
	was, is := before.leaf.Subject.String(), after.leaf.Subject.String()
	if !r.AllowSubjectChange && !strings.EqualFold(was, is) {
		return fmt.Errorf("the certificate's subject would change from %q to %q; use a certificate with the same "+
			"subject, or set ssl.allow.dn.changes=true in the configuration file", was, is)
	}
	kept := altNames(after.leaf)
	lost := slices.DeleteFunc(altNames(before.leaf), func(name string) bool { return slices.Contains(kept, name) })
	if !r.AllowAltNameRemoval && len(lost) > 0 {
		return fmt.Errorf("the new certificate lacks the subject alternative names %s; add them, or set "+
			"ssl.allow.san.changes=true in the configuration file", strings.Join(lost, ", "))
	}
	if r.BetweenNodes && before.trustedBy(before.client.RootCAs) == nil {
		return checkMutualTrust(before, after)
	}
	return nil
}

// CheckValidity returns an error if the certificate has expired or is not valid yet.
func (c *Certificates) CheckValidity() error {
	if leaf := c.Leaf(); leaf != nil {
		return checkValidity(leaf)
	}
	return nil
}

func checkMutualTrust(before, after *tlsConfigs) error {
	for _, c := range []struct {
		identity, trust *tlsConfigs
		problem         string
	}{
		{after, before, "the current truststore does not trust the new certificate"},
		{before, after, "the new truststore does not trust the current certificate"},
		{after, after, "the new truststore does not trust the new certificate"},
	} {
		if err := c.identity.trustedBy(c.trust.client.RootCAs); err != nil {
			return fmt.Errorf("%s, so nodes would reject each other (%w); add the new CA to the truststore of every "+
				"node first, then replace the keystores, and remove the old CA last", c.problem, err)
		}
	}
	return nil
}

func altNames(c *x509.Certificate) (names []string) {
	for _, name := range c.DNSNames {
		names = append(names, "DNS:"+strings.ToLower(name))
	}
	for _, ip := range c.IPAddresses {
		names = append(names, "IP:"+ip.String())
	}
	for _, uri := range c.URIs {
		names = append(names, "URI:"+uri.String())
	}
	for _, address := range c.EmailAddresses {
		names = append(names, "email:"+address)
	}
	return names
}

// Replace makes new connections use the stores of next, whose files Renew watches from now on. Open connections
// are not affected. You must not use next afterwards.
func (c *Certificates) Replace(next *Certificates) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.settings, c.fileHash, c.errorLoggedAt = next.settings, next.fileHash, next.errorLoggedAt
	c.current.Store(next.current.Load())
}
