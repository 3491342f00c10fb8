package secure

import (
	"crypto/x509"
	"time"
)

// expiry is the time at which peers start to reject a certificate, and the subject that expires then: the certificate
// itself or a CA in its chain.
type expiry struct {
	at      time.Time
	subject string
}

func (e *expiry) include(c *x509.Certificate) {
	if e.at.IsZero() || c.NotAfter.Before(e.at) {
		e.at, e.subject = c.NotAfter, c.Subject.String()
	}
}

// firstExpiry finds the earliest expiry in the node's own certificate chain. If the certificate has several valid
// chains, the one that lasts longest counts. If clients is true, the expiry of the last trusted CA also counts, because
// no client certificate is accepted after that.
func (p *tlsConfigs) firstExpiry(trusted []*x509.Certificate, clients bool) (first expiry) {
	if p.leaf == nil {
		return expiry{}
	}
	var sent []*x509.Certificate
	intermediates := x509.NewCertPool()
	for _, raw := range p.client.Certificates[0].Certificate {
		if c, err := x509.ParseCertificate(raw); err == nil {
			sent = append(sent, c)
			intermediates.AddCert(c)
		}
	}
	for c, n := p.leaf, 0; c != nil && n <= len(sent); c, n = issuer(c, sent), n+1 {
		first.include(c)
	}
	if p.client.RootCAs != nil {
		chains, _ := p.leaf.Verify(x509.VerifyOptions{Roots: p.client.RootCAs, Intermediates: intermediates,
			KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
		var best expiry
		for _, chain := range chains {
			var of expiry
			for _, c := range chain {
				of.include(c)
			}
			if of.at.After(best.at) {
				best = of
			}
		}
		if !best.at.IsZero() {
			first = best
		}
	}
	var last *x509.Certificate
	for _, c := range trusted {
		if last == nil || c.NotAfter.After(last.NotAfter) {
			last = c
		}
	}
	if clients && last != nil {
		first.include(last)
	}
	return first
}

// Ends returns the time at which connections start to fail because a certificate expires, and the subject of that
// certificate. The time is zero if there is no certificate.
func (c *Certificates) Ends() (at time.Time, subject string) {
	e := c.current.Load().expiry
	return e.at, e.subject
}
