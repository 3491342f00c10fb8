package cli

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/internal/base/input/textfile"
	"odradek/internal/base/weborigin"
	"odradek/net/oauth"
	"odradek/net/secure"
	"odradek/node/admin"
	"odradek/node/internal/httptls"
	"odradek/node/runtime"
	"odradek/node/settings"
)

// adminSetup holds the TLS and authentication settings of the admin listener.
type adminSetup struct {
	tls   httptls.Policy
	guard admin.Guard
}

// readAdmin checks the admin.* settings and reads the files that they name.
func readAdmin(cfg *config.Node, given *settings.Settings) (a adminSetup, err error) {
	if cfg.AdminListener == "" {
		return a, nil
	}
	if _, _, err := net.SplitHostPort(cfg.AdminListener); err != nil {
		return a, UsageError{fmt.Errorf("invalid admin.listener=%s; expected HOST:PORT, such as 127.0.0.1:9644, or "+
			"an empty value to disable it", cfg.AdminListener)}
	}
	if a.tls, err = adminTLS(cfg, given); err != nil {
		return a, UsageError{fmt.Errorf("admin.ssl: %w", err)}
	}
	a.guard.Logins, a.guard.Hosts = requiresAuth(cfg, given.Entries()), hostNames(cfg.AdminListener, cfg, given)
	if token := given.Process("admin.token.file"); token != "" {
		if _, err := readSecret(token, minTokenLength); err != nil {
			return a, UsageError{fmt.Errorf("admin.token.file: %w", err)}
		}
		a.guard.Token = func(presented string) bool { return isToken(token, presented) }
	}
	return a, nil
}

// adminBindError adds the fix to an error from binding admin.listener.
func adminBindError(err error) error {
	return fmt.Errorf("admin.listener: %w (another node may be using this address; choose a free one with "+
		"--set admin.listener=HOST:PORT)", err)
}

// listenAdmin opens the admin listener. It returns nil if the listener is disabled.
func listenAdmin(ctx context.Context, cfg *config.Node, a adminSetup, log *slog.Logger) (*admin.Server, error) {
	if cfg.AdminListener == "" {
		return nil, nil
	}
	a.guard.Log = log
	adm, err := admin.ListenGuarded(cfg.AdminListener, a.tls, a.guard)
	if err != nil {
		return nil, adminBindError(err)
	}
	go adm.Renew(ctx, log)
	warnAdminExposed(log, adm, a.guard.Logins || a.guard.Token != nil, a.tls.Only || a.tls.Protects)
	adm.Starting(cfg.NodeID)
	return adm, nil
}

// warnAdminExposed warns if other machines can reach the admin listener without authentication or TLS, and names the
// setting that fixes it.
func warnAdminExposed(log *slog.Logger, adm *admin.Server, authenticated, encrypted bool) {
	switch {
	case weborigin.Loopback(adm.Addr().String()):
	case !authenticated:
		log.Warn("whoever reaches admin.listener reads all metrics and profiles; /readyz tells other machines yes or "+
			"no alone", "hint",
			"set admin.token.file=FILE to require a token; /readyz then gives details to clients that present it")
	case !encrypted:
		log.Warn("passwords and tokens for admin.listener cross the network as they are", "hint", "admin.ssl=true")
	}
}

// adminTLS returns the TLS policy of the admin listener.
func adminTLS(cfg *config.Node, given *settings.Settings) (p httptls.Policy, err error) {
	stated := given.Process("admin.ssl")
	if stated == "true" {
		p.Certificates, err = adminCertificates(given)
		p.Only = true
		return p, err
	}
	if given.Process("admin.ssl.keystore.location") != "" {
		return p, errors.New("admin.ssl.keystore.location has no effect without admin.ssl=true; set " +
			"admin.ssl=true or remove the key")
	}
	listeners, _ := security.Read(cfg, given.Entries()) // The Kafka listeners report an error.
	if source := httptls.Source(listeners, cfg); source != nil {
		source.TLS.ClientAuth = security.NoCertificate
		p = httptls.Inherit(&source.TLS, stated != "")
	}
	return p, nil
}

// adminCertificates reads the admin listener's own certificates, or else the node's.
func adminCertificates(given *settings.Settings) (*secure.Certificates, error) {
	adminKeystore := given.Process("admin.ssl.keystore.location")
	t, err := security.ReadTLS(func(key string) (value string, ok bool) {
		if adminKeystore != "" && strings.HasPrefix(key, "ssl.key") {
			return adminKeystore, key == "ssl.keystore.location"
		}
		for _, e := range given.Entries() {
			if e.Key == key {
				value, ok = e.Value, true
			}
		}
		return value, ok
	})
	if err != nil {
		return nil, err
	}
	if !t.Keys.Set() {
		return nil, errors.New("no certificate is configured; set admin.ssl.keystore.location or ssl.keystore.location")
	}
	return secure.Read(&t)
}

// minTokenLength rules out tokens that can be guessed. It is needed because failed attempts are limited only per client
// address.
const minTokenLength = 16

// readSecret reads a file that contains only a secret of at least minLength bytes.
func readSecret(path string, minLength int) (string, error) {
	text, err := textfile.Read(path, 4*security.TokenMax) // UTF-16 needs more bytes for each character.
	if err != nil {
		return "", err
	}
	if text = strings.TrimSpace(text); len(text) < minLength || len(text) > security.TokenMax ||
		strings.Contains(text, "\n") {
		return "", fmt.Errorf("%s must contain one line of %d to %d characters, such as the output of openssl rand "+
			"-hex 20",
			path, minLength, security.TokenMax)
	}
	return text, nil
}

// isToken rereads the files on each call, so that a new token takes effect immediately. The second file exists only
// during a rotation. A token can move from it to the first file between two reads, so the first is read again.
func isToken(path, presented string) bool {
	return isTokenIn(path, presented) || isTokenIn(path+".alternate", presented) || isTokenIn(path, presented)
}

func isTokenIn(path, presented string) bool {
	token, err := readSecret(path, minTokenLength)
	want, got := sha256.Sum256([]byte(token)), sha256.Sum256([]byte(presented))
	return err == nil && subtle.ConstantTimeCompare(want[:], got[:]) == 1
}

// codeFlow returns the OIDC authorization code flow for console users, or nil if it is not configured.
func codeFlow(given *settings.Settings, endpoint *runtime.LocalEndpoint) (*oauth.CodeFlow, error) {
	id, secret := given.Process("console.oidc.client.id"), ""
	if id == "" {
		return nil, nil
	}
	if endpoint.Issuer == nil {
		return nil, errors.New("console.oidc.client.id is set, but OAUTHBEARER is not enabled on the client " +
			"listener; add it to sasl.enabled.mechanisms")
	}
	if path := given.Process("console.oidc.client.secret.file"); path != "" {
		var err error
		if secret, err = readSecret(path, 1); err != nil {
			return nil, fmt.Errorf("console.oidc.client.secret.file: %w", err)
		}
	}
	flow, err := oauth.NewCodeFlow(endpoint.Issuer, id, security.Secret(secret), given.Process("console.oidc.scope"))
	if err != nil {
		return nil, err
	}
	flow.RequestAudience(given.Process("console.oidc.audience"))
	return flow, nil
}
