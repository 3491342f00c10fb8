// Package sasl connects a client's credentials to the service that issues its OAuth tokens or Kerberos tickets. Start
// reading at Equip.
package sasl

import (
	"context"
	"net"

	"odradek/core/security"
	"odradek/net/kerberos"
	"odradek/net/oauth"
)

// Equip gives credentials their source of tokens or tickets, unless they have one. c may be nil.
func Equip(c *security.Credentials) error {
	if c == nil || c.Mechanism != security.GSSAPI || c.Kerberos == nil || c.Tickets != nil {
		return oauth.Equip(c)
	}
	initiator, err := kerberos.NewInitiator(c.Kerberos)
	if err == nil {
		c.Tickets = initiator
	}
	return err
}

// Before makes dial wait for a token or a ticket, because the exchange itself cannot wait.
func Before(c *security.Credentials, dial oauth.Dial) oauth.Dial {
	if c == nil {
		return dial
	}
	initiator, ok := c.Tickets.(*kerberos.Initiator)
	if !ok {
		return oauth.Before(c, dial)
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		if err := initiator.Prepare(ctx, address); err != nil {
			return nil, err
		}
		return dial(ctx, address)
	}
}
