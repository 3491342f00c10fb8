package doctor

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/internal/base/system"
	"odradek/internal/base/weborigin"
	"odradek/net/secure"
)

const (
	dialTimeout   = 3 * time.Second
	expiryWarning = 30 * 24 * time.Hour
)

// checkAddresses connects to the advertised addresses as a client would.
func checkAddresses(cfg *config.Node) (out []Finding) {
	advertised := cfg.Advertised
	if len(advertised) == 0 {
		advertised = cfg.Listeners
	}
	for _, l := range advertised {
		host := l.Host
		if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
			host = "127.0.0.1"
		}
		address := net.JoinHostPort(host, strconv.Itoa(int(l.Port)))
		conn, err := net.DialTimeout("tcp", address, dialTimeout)
		var unknown *net.DNSError
		switch {
		case err == nil:
			conn.Close()
			out = append(out, passed("address", l.Name+" accepts connections at "+address))
		case errors.As(err, &unknown):
			out = append(out, Finding{"address", false, fmt.Sprintf("the host name in the advertised address %s does "+
				"not resolve on this machine", address), "getent hosts " + host + "    # fix the DNS entry or " +
				"advertised.listeners"})
		case system.Refused(err):
			out = append(out, Finding{"address", false, fmt.Sprintf("nothing is listening at the advertised address "+
				"%s; check that the node is running", address), "systemctl start odradek"})
		default:
			out = append(out, Finding{"address", false, fmt.Sprintf("cannot connect to the advertised address %s: %v",
				address, err), "ip route get " + host + "    # also check for a firewall"})
		}
	}
	return out
}

// checkCertificates checks the certificate files of each TLS listener.
func checkCertificates(p *Target) (out []Finding) {
	listeners, err := security.Read(p.Config, p.Entries)
	if err != nil {
		return []Finding{{"certificate", false, err.Error(), "odradek config show --origin"}}
	}
	for _, l := range listeners {
		if !l.Protocol.TLS() {
			continue
		}
		read, err := secure.Read(&l.TLS)
		if err != nil {
			out = append(out, Finding{"certificate", false, l.Name + ": " + err.Error(), "openssl x509 -noout -text -in FILE"})
			continue
		}
		leaf := read.Leaf()
		if leaf == nil {
			continue
		}
		end, subject := read.Ends()
		f := passed("certificate", l.Name+": valid until "+end.Format(time.DateOnly))
		if left := time.Until(end); left < expiryWarning {
			f.Well, f.Found, f.Do = false, fmt.Sprintf("%s: the certificate of %s expires on %s; connections will "+
				"fail after that", l.Name,
				subject, end.Format(time.DateOnly)),
				"systemctl reload odradek    # after you have replaced the certificate files"
		} else if problem := secure.Problem(leaf); problem != nil {
			f.Well, f.Found, f.Do = false, l.Name+": "+problem.Error(), "openssl x509 -noout -ext subjectAltName -in FILE"
		}
		out = append(out, f)
	}
	for _, note := range security.Notes(p.Config, p.Entries, listeners) {
		out = append(out, Finding{"security", false, note.Key + ": " + note.Why,
			"odradek config show --origin | grep " + note.Key})
	}
	return out
}

// checkSettings reports risky settings that the operator may not have intended.
func checkSettings(p *Target) (out []Finding) {
	cfg := p.Config
	listeners, err := security.Read(cfg, p.Entries)
	authenticates := func(name string) bool {
		return err != nil && cfg.Protocol(name) != config.Plaintext ||
			slices.ContainsFunc(listeners, func(l *security.Listener) bool {
				return l.Name == name && (l.Protocol.SASL() || l.TLS.ClientAuth == security.Required)
			})
	}
	var open []string
	for _, l := range slices.Concat(cfg.Listeners, cfg.Controllers) {
		if !weborigin.Loopback(l.Host) && !authenticates(l.Name) {
			open = append(open, l.Name)
		}
	}
	if len(open) > 0 {
		out = append(out, Finding{"logins", false, "other machines can connect to " + strings.Join(open, ", ") +
			" without authentication, and can read and write all data unless a firewall blocks them",
			"listener.security.protocol.map=" + open[0] + ":SASL_SSL    # see docs/operations/security.md"})
	} else {
		out = append(out, passed("logins", "no listener accepts remote connections without authentication"))
	}
	if nodes := len(cfg.Quorum.Voters); nodes > 1 && cfg.ReplicationFactor == 1 {
		out = append(out, Finding{"replicas", false, fmt.Sprintf("new topics get only one replica although there are "+
			"%d nodes, so the loss of one disk loses data", nodes), fmt.Sprintf("default.replication.factor=%d",
			min(nodes, 3))})
	} else if cfg.ReplicationFactor == 0 {
		out = append(out, passed("replicas", "new topics get three replicas, or one on each broker if there are fewer"))
	} else {
		out = append(out,
			passed("replicas", fmt.Sprintf("the default replication factor is %d", cfg.ReplicationFactor)))
	}
	for _, risk := range cfg.Risks() {
		out = append(out, Finding{"durability", false, fmt.Sprintf("%s=%s: %s", risk.Key, risk.Value, risk.Why), "odradek config show --origin | grep " + risk.Key})
	}
	return out
}
