package httpapi

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/net/secure"
	"odradek/node/internal/httptls"
)

// policy is how an endpoint authenticates its clients. It follows the strictest Kafka listener, because a listener
// without authentication may be reachable only from a private network.
type policy struct {
	required  bool // anonymous requests are rejected
	passwords bool // passwords and tokens are accepted
	mutualTLS bool // a client certificate identifies its user
	names     security.NameRules
	tls       httptls.Policy
}

func readPolicy(o *Options, cfg *config.Node, entries []config.Entry) (p policy, err error) {
	listeners, err := security.Read(cfg, entries)
	if err != nil {
		return p, err
	}
	listeners = slices.DeleteFunc(listeners, func(l *security.Listener) bool { // the controller listeners
		return !slices.ContainsFunc(cfg.Listeners, func(c config.Listener) bool { return c.Name == l.Name })
	})
	for _, l := range listeners {
		p.passwords = p.passwords || l.Protocol.SASL()
		p.required = p.required || p.passwords || l.TLS.ClientAuth == security.Required
	}
	if err := p.readTLS(o, httptls.Source(listeners, cfg), entries); err != nil {
		return p, fmt.Errorf("%s.ssl: %w", o.Name, err)
	}
	return p, nil
}

// readTLS takes the TLS settings from source, which is nil if no broker listener uses TLS.
func (p *policy) readTLS(o *Options, source *security.Listener, entries []config.Entry) (err error) {
	var settings security.TLS
	if source != nil {
		settings = source.TLS
		p.mutualTLS, p.names = !source.Protocol.SASL() && settings.ClientAuth != security.NoCertificate, settings.Names
	} else if !o.TLS {
		return nil
	} else if settings, err = security.ReadTLS(lookup(entries)); err != nil {
		return err
	}
	if p.mutualTLS { // a client without a certificate can send a password, or gets an error that it can read
		settings.ClientAuth = security.Requested
	}
	if !o.TLS {
		stated, _ := lookup(entries)(o.Name + ".ssl")
		p.tls = httptls.Inherit(&settings, stated != "")
		return nil
	}
	if !settings.Keys.Set() {
		return errors.New("no certificate is configured; set ssl.keystore.location")
	}
	p.tls.Only = true
	p.tls.Certificates, err = secure.Read(&settings)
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
