package runtime

import (
	"odradek/core/security"
	"odradek/net/kerberos"
)

// readKeytab prepares a listener for GSSAPI, if it enables that mechanism.
func readKeytab(l *security.Listener) (*kerberos.Acceptor, error) {
	if l.Logins == nil || l.Logins.Kerberos == nil {
		return nil, nil
	}
	acceptor, err := kerberos.NewAcceptor(l.Logins.Kerberos)
	if err != nil {
		return nil, err
	}
	l.Logins.Accept = acceptor.Accept
	if l.Own != nil && l.Own.Kerberos != nil {
		l.Own.User, err = acceptor.OwnUser()
	}
	return acceptor, err
}

// reloadKeytabs makes the listeners forget keys that were removed. A new key is found with its first ticket.
func (g *guard) reloadKeytabs() {
	for _, p := range g.sorted() {
		if p.keytab == nil {
			continue
		}
		if err := p.keytab.Reload(); err != nil {
			g.log.Warn("keytab-unreadable", "listener", p.spec.Name, "reason", err.Error())
		}
	}
}

// atOwnAddress adapts the node's credentials to its bound address, which may not be the host in its principal.
func atOwnAddress(own *security.Credentials, address string) *security.Credentials {
	if own == nil || own.Kerberos == nil {
		return own
	}
	identity := *own.Kerberos
	identity.OwnAddress = address
	return &security.Credentials{Mechanism: security.GSSAPI, User: own.User, Kerberos: &identity}
}
