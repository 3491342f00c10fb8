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

// reloadKeytabs rereads the keytabs, so that the listeners stop accepting keys that were removed. New keys need no
// periodic reload: a listener loads one when the first ticket uses it.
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

// atOwnAddress returns the node's credentials for connecting to its own bound address. Kerberos needs that address,
// because it may differ from the host name in the node's principal.
func atOwnAddress(own *security.Credentials, address string) *security.Credentials {
	if own == nil || own.Kerberos == nil {
		return own
	}
	identity := *own.Kerberos
	identity.OwnAddress = address
	return &security.Credentials{Mechanism: security.GSSAPI, User: own.User, Kerberos: &identity}
}
