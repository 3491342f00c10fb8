package cli

import (
	"log/slog"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/node/admin"
	"odradek/node/runtime"
)

// asksForLogins reports whether clients or other nodes log in to a node, or ACLs say what they may
// do: then strangers learn nothing at admin.listener, either.
func asksForLogins(cfg *config.Node, entries []config.Entry) bool {
	listeners, _ := security.Read(cfg, entries) // it has been read before
	for _, l := range listeners {
		if l.Protocol.SASL() || l.TLS.ClientAuth == security.Required {
			return true
		}
	}
	return cfg.Authorizer
}

// admit has the node judge who logs in at its admin listener.
func admit(adm *admin.Server, node *runtime.Node) {
	adm.Admit(func(user, password, host string) error { return node.Visit(user, security.Secret(password), host) })
}

// tellNoLag says why nobody tells how far groups are behind: an alarm on it would never come.
func tellNoLag(cfg *config.Node, log *slog.Logger) {
	if !cfg.Broker {
		return
	}
	log.Warn("the lag of groups is not among the metrics: this node has no login of its own", "listener",
		cfg.InterBroker,
		"hint", "set sasl.mechanism.inter.broker.protocol, and add the username and password of a user with DESCRIBE "+
			"permission on groups and topics to sasl.jaas.config")
}
