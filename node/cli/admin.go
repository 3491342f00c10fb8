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
	"odradek/internal/input/textfile"
	"odradek/net/oauth"
	"odradek/net/secure"
	"odradek/node/admin"
	"odradek/node/runtime"
	"odradek/node/settings"
	"odradek/node/weborigin"
)

// adminSetup is how the admin listener is protected.
type adminSetup struct {
	certificates *secure.Certificates // nil without TLS
	guard        admin.Guard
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
	if a.certificates, err = adminCertificates(given); err != nil {
		return a, UsageError{fmt.Errorf("admin.ssl: %w", err)}
	}
	a.guard.Logins = asksForLogins(cfg, given.Entries())
	if token := given.Process("admin.token.file"); token != "" {
		if _, err := readSecret(token, tokenLeast); err != nil {
			return a, UsageError{fmt.Errorf("admin.token.file: %w", err)}
		}
		a.guard.Token = func(shown string) bool { return isToken(token, shown) }
	}
	return a, nil
}

// adminUnbound adds the fix to an error from binding admin.listener.
func adminUnbound(err error) error {
	return fmt.Errorf("admin.listener: %w (another node may be using this address; choose a free one with "+
		"--set admin.listener=HOST:PORT)", err)
}

// listenAdmin opens the admin listener; nil: there is none.
func listenAdmin(ctx context.Context, cfg *config.Node, a adminSetup, log *slog.Logger) (*admin.Server, error) {
	if cfg.AdminListener == "" {
		return nil, nil
	}
	a.guard.Log = log
	adm, err := admin.ListenGuarded(cfg.AdminListener, a.certificates, a.guard)
	if err != nil {
		return nil, adminUnbound(err)
	}
	go adm.Renew(ctx, log)
	tellAdminOpen(log, adm, a.guard.Logins || a.guard.Token != nil, a.certificates != nil)
	adm.Starting(cfg.NodeID)
	return adm, nil
}

// tellAdminOpen says what others get who reach the admin listener, and the line that changes it.
func tellAdminOpen(log *slog.Logger, adm *admin.Server, guarded, encrypted bool) {
	switch {
	case weborigin.Loopback(adm.Addr().String()):
	case !guarded:
		log.Warn("whoever reaches admin.listener reads all metrics and profiles; /readyz tells other machines yes or "+
			"no alone", "hint",
			"set admin.token.file=FILE to require a token; /readyz then gives details to clients that present it")
	case !encrypted:
		log.Warn("passwords and tokens for admin.listener cross the network as they are", "hint", "admin.ssl=true")
	}
}

// adminCertificates reads those of the admin listener: its own, else the node's; nil: it has no TLS.
func adminCertificates(given *settings.Settings) (*secure.Certificates, error) {
	own := given.Process("admin.ssl.keystore.location")
	if given.Process("admin.ssl") != "true" {
		if own != "" {
			return nil, errors.New("admin.ssl.keystore.location has no effect without admin.ssl=true; set " +
				"admin.ssl=true or remove the key")
		}
		return nil, nil
	}
	t, err := security.ReadTLS(func(key string) (value string, ok bool) {
		if own != "" && strings.HasPrefix(key, "ssl.key") {
			return own, key == "ssl.keystore.location"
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

// tokenLeast keeps out a token that can be guessed: tries are counted by address alone.
const tokenLeast = 16

// readSecret reads a file that holds a secret of at least so many bytes, and nothing else.
func readSecret(path string, least int) (string, error) {
	text, err := textfile.Read(path, 4*security.TokenMax) // UTF-16 needs more bytes for each character.
	if err != nil {
		return "", err
	}
	if text = strings.TrimSpace(text); len(text) < least || len(text) > security.TokenMax ||
		strings.Contains(text, "\n") {
		return "", fmt.Errorf("%s must contain one line of %d to %d characters, such as the output of openssl rand "+
			"-hex 20",
			path, least, security.TokenMax)
	}
	return text, nil
}

// isToken reads the file each time: a new token counts at once.
func isToken(path, shown string) bool {
	token, err := readSecret(path, tokenLeast)
	want, got := sha256.Sum256([]byte(token)), sha256.Sum256([]byte(shown))
	return err == nil && subtle.ConstantTimeCompare(want[:], got[:]) == 1
}

// codeFlow is how the console's users log in at an identity provider; nil: they do not.
func codeFlow(given *settings.Settings, door *runtime.Door) (*oauth.CodeFlow, error) {
	id, secret := given.Process("console.oidc.client.id"), ""
	if id == "" {
		return nil, nil
	}
	if door.Issuer == nil {
		return nil, errors.New("console.oidc.client.id is set, but OAUTHBEARER is not enabled on the client " +
			"listener; add it to sasl.enabled.mechanisms")
	}
	if path := given.Process("console.oidc.client.secret.file"); path != "" {
		var err error
		if secret, err = readSecret(path, 1); err != nil {
			return nil, fmt.Errorf("console.oidc.client.secret.file: %w", err)
		}
	}
	flow, err := oauth.NewCodeFlow(door.Issuer, id, security.Secret(secret), given.Process("console.oidc.scope"))
	if err != nil {
		return nil, err
	}
	flow.RequestAudience(given.Process("console.oidc.audience"))
	return flow, nil
}
