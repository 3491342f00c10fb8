package httpapi

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/net/secure"
)

// policy is how an endpoint authenticates its clients. It follows the strictest Kafka listener, because a listener
// without authentication may be reachable only from a private network.
type policy struct {
	required     bool // anonymous requests are rejected
	passwords    bool // passwords and tokens are accepted
	mutualTLS    bool // a client certificate identifies its user
	names        security.NameRules
	certificates *secure.Certificates // nil without TLS
}

func readPolicy(o *Options, cfg *config.Node, entries []config.Entry) (p policy, err error) {
	listeners, err := security.Read(cfg, entries)
	if err != nil {
		return p, err
	}
	var source *security.Listener // provides the TLS settings
	best := 0
	for _, l := range listeners {
		if !slices.ContainsFunc(cfg.Listeners, func(c config.Listener) bool { return c.Name == l.Name }) {
			continue // a controller listener
		}
		p.passwords = p.passwords || l.Protocol.SASL()
		p.required = p.required || p.passwords || l.TLS.ClientAuth == security.Required
		if rank := rankForTLS(l, cfg); rank > best {
			source, best = l, rank
		}
	}
	if o.TLS {
		if err := p.readCertificates(source, entries); err != nil {
			return p, fmt.Errorf("%s.ssl: %w", o.Name, err)
		}
	}
	if p.required && !p.passwords && !p.mutualTLS {
		return p, fmt.Errorf("%s.listener needs TLS, because this node authenticates clients by certificate; set "+
			"%[1]s.ssl=true", o.Name)
	}
	return p, nil
}

// rankForTLS ranks a Kafka listener as the source of the endpoint's TLS settings. In order of priority, it prefers a
// listener that authenticates clients, one that is not the inter-broker listener, and one that accepts client
// certificates.
func rankForTLS(l *security.Listener, cfg *config.Node) (rank int) {
	if !l.Protocol.TLS() {
		return 0
	}
	certificates := l.TLS.ClientAuth != security.NoCertificate
	for _, preferred := range []bool{certificates || l.Protocol.SASL(), l.Name != cfg.InterBroker, certificates, true} {
		if rank *= 2; preferred {
			rank++
		}
	}
	return rank
}

func (p *policy) readCertificates(source *security.Listener, entries []config.Entry) (err error) {
	var settings security.TLS
	if source != nil {
		settings = source.TLS
		p.mutualTLS, p.names = !source.Protocol.SASL() && settings.ClientAuth != security.NoCertificate, settings.Names
	} else if settings, err = security.ReadTLS(lookup(entries)); err != nil {
		return err
	}
	if !settings.Keys.Set() {
		return errors.New("no certificate is configured; set ssl.keystore.location")
	}
	if p.mutualTLS { // a client without a certificate can send a password, or gets an error that it can read
		settings.ClientAuth = security.Requested
	}
	p.certificates, err = secure.Read(&settings)
	return err
}

func lookup(entries []config.Entry) func(string) (string, bool) {
	return func(key string) (string, bool) {
		for _, e := range slices.Backward(entries) {
			if e.Key == key {
				return e.Value, true
			}
		}
		return "", false
	}
}
