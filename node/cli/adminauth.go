package cli

import (
	"log/slog"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/node/admin"
	"odradek/node/runtime"
)

// requiresAuth reports whether a node authenticates clients or other nodes, or has an authorizer. If so, admin.listener
// also requires authentication.
func requiresAuth(cfg *config.Node, entries []config.Entry) bool {
	listeners, _ := security.Read(cfg, entries) // The configuration has already been validated.
	for _, l := range listeners {
		if l.Protocol.SASL() || l.TLS.ClientAuth == security.Required {
			return true
		}
	}
	return cfg.Authorizer
}

// setAdminAuthenticator makes the node verify the credentials that its admin listener receives.
func setAdminAuthenticator(adm *admin.Server, node *runtime.Node) {
	adm.SetAuthenticator(func(user, password, host string) error {
		return node.Visit(user, security.Secret(password), host)
	})
}

// logMissingLag logs why consumer lag is missing from the metrics, because an alert on it would never fire.
func logMissingLag(cfg *config.Node, log *slog.Logger) {
	if !cfg.Broker {
		return
	}
	log.Warn("the lag of groups is not among the metrics: this node has no login of its own", "listener",
		cfg.InterBroker,
		"hint", "set sasl.mechanism.inter.broker.protocol, and add the username and password of a user with DESCRIBE "+
			"permission on groups and topics to sasl.jaas.config")
}
