package cli

import (
	"net"
	"path/filepath"
	"strconv"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/node/runtime"
)

// ClientSettings describes how a client outside the node connects to a listener. It contains no secrets.
type ClientSettings struct {
	Address    string   // the advertised address, which the listener's certificate names
	Properties []string // client properties, as key=value
	NeedsFile  bool     // a client needs TLS settings that Properties cannot contain
}

func clientSettings(endpoint *runtime.LocalEndpoint, cfg *config.Node, entries []config.Entry) ClientSettings {
	out := ClientSettings{Address: endpoint.Address}
	for _, a := range cfg.Advertised {
		if a.Name == endpoint.Listener && a.Host != "" && a.Port != 0 {
			out.Address = net.JoinHostPort(a.Host, strconv.Itoa(int(a.Port)))
		}
	}
	listeners, _ := security.Read(cfg, entries) // The configuration has already been validated.
	for _, l := range listeners {
		if l.Name != endpoint.Listener || l.Protocol == config.Plaintext {
			continue
		}
		out.Properties = []string{"security.protocol=" + l.Protocol.String()}
		switch trusted := l.TLS.Trusted; {
		case !l.Protocol.TLS():
		case trusted.Password != "" || trusted.Certificates != "" || l.TLS.AnyName:
			out.NeedsFile = true
		case trusted.Location != "":
			path, err := filepath.Abs(trusted.Location)
			out.Properties, out.NeedsFile = append(out.Properties, "ssl.truststore.location="+path), err != nil
		}
	}
	return out
}
