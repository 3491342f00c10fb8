package secure

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/security"
)

// Certificates holds the TLS identity and the trusted CAs of one listener or client. They are reloaded when their files
// change. Established connections are not affected.
type Certificates struct {
	settings security.TLS
	current  atomic.Pointer[tlsConfigs]

	mu            sync.Mutex
	fileHash      [sha256.Size]byte // hash of the files at the last check
	errorLoggedAt time.Time         // when it was last logged that the files are unusable
}

// Read loads the keystore and truststore that the settings name.
func Read(t *security.TLS) (*Certificates, error) {
	c := &Certificates{settings: *t}
	c.fileHash = c.hashFiles()
	first, err := load(t)
	if err != nil {
		return nil, err
	}
	c.current.Store(first)
	return c, nil
}

// hashFiles returns a hash of the stores' files. An unreadable file counts as empty.
func (c *Certificates) hashFiles() [sha256.Size]byte {
	sum := sha256.New()
	for _, s := range []*security.Store{&c.settings.Keys, &c.settings.Trusted} {
		content, _ := readKeystore(s.Location)
		fmt.Fprintf(sum, "%d:", len(content))
		sum.Write(content)
	}
	return [sha256.Size]byte(sum.Sum(nil))
}

// Server returns the TLS configuration for incoming connections.
func (c *Certificates) Server() *tls.Config { return c.current.Load().server }

// Client returns the TLS configuration for a connection to host.
func (c *Certificates) Client(host string) *tls.Config {
	own := c.current.Load().client.Clone()
	own.ServerName = host
	return own
}

// Leaf returns this endpoint's own certificate, or nil if it has none.
func (c *Certificates) Leaf() *x509.Certificate { return c.current.Load().leaf }

// Problem returns the reason why other nodes and Go clients would reject this certificate, or nil.
func Problem(leaf *x509.Certificate) error {
	if leaf != nil && len(leaf.DNSNames)+len(leaf.IPAddresses) == 0 {
		return errors.New("the certificate has no subject alternative name (SAN), so other nodes and odradek " +
			"commands reject it unless ssl.endpoint.identification.algorithm is empty; create it with keytool -ext " +
			"SAN=dns:HOST or openssl -addext subjectAltName=DNS:HOST")
	}
	return nil
}

// checkReplacement returns an error if the reloaded stores must not replace the current ones.
func checkReplacement(old, next *tlsConfigs) error {
	if next.leaf == nil {
		return nil
	}
	if err := checkValidity(next.leaf); err != nil {
		return err
	}
	if old.checkSelfTrust() == nil {
		if err := next.checkSelfTrust(); err != nil {
			return fmt.Errorf("the truststore no longer trusts this node's certificate, so nodes would reject each "+
				"other: %w", err)
		}
	}
	return nil
}

func checkValidity(leaf *x509.Certificate) error {
	if now := time.Now(); now.After(leaf.NotAfter) {
		return fmt.Errorf("the certificate expired on %s", leaf.NotAfter.Format(time.RFC3339))
	} else if now.Before(leaf.NotBefore) {
		return fmt.Errorf("the certificate is not valid before %s", leaf.NotBefore.Format(time.RFC3339))
	}
	return nil
}

// checkSelfTrust returns an error if this endpoint's truststore would reject its own certificate.
func (p *tlsConfigs) checkSelfTrust() error {
	if p.leaf == nil || p.client.RootCAs == nil {
		return nil
	}
	return p.trustedBy(p.client.RootCAs)
}

// trustedBy verifies our own certificate. If roots is nil, it uses the system's CAs.
func (p *tlsConfigs) trustedBy(roots *x509.CertPool) error {
	intermediates := x509.NewCertPool()
	for _, raw := range p.client.Certificates[0].Certificate[1:] {
		if c, err := x509.ParseCertificate(raw); err == nil {
			intermediates.AddCert(c)
		}
	}
	_, err := p.leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err
}

// errorLogInterval is how often an unusable store is logged.
const errorLogInterval = time.Hour

// Renew reloads the stores if their files have changed. If the new contents are unusable, it logs an error and keeps
// the old ones.
func (c *Certificates) Renew(log *slog.Logger, listener string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	hash := c.hashFiles()
	if hash == c.fileHash && (c.errorLoggedAt.IsZero() || time.Since(c.errorLoggedAt) < errorLogInterval) {
		return
	}
	c.fileHash = hash
	next, err := load(&c.settings)
	if err == nil {
		err = checkReplacement(c.current.Load(), next)
	}
	if err != nil {
		c.errorLoggedAt = time.Now()
		log.Error("new certificates cannot be used: the old ones stay", "listener", listener, "reason", err.Error())
		return
	}
	c.errorLoggedAt = time.Time{}
	c.current.Store(next)
	args := []any{"listener", listener}
	if next.leaf != nil {
		args = append(args, "until", next.leaf.NotAfter.Format(time.RFC3339))
	}
	log.Info("new certificates are in use", args...)
}

// Dial connects to host:port over TLS.
func (c *Certificates) Dial(ctx context.Context, address string, dial func(ctx context.Context, address string) (net.Conn, error)) (net.Conn, error) {
	plain, err := dial(ctx, address)
	if err != nil {
		return nil, err
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	config := c.Client(host)
	acceptCommonName(config)
	conn := tls.Client(plain, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		plain.Close()
		return nil, fmt.Errorf("TLS: %w", err)
	}
	return conn, nil
}
