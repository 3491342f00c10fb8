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

// Certificates are those of one listener, or of one client: who we are, and whom we trust. They are read anew when their files change; connections that stand keep what they have.
type Certificates struct {
	settings security.TLS
	now      atomic.Pointer[pair]

	mu   sync.Mutex
	seen [sha256.Size]byte // what the files held when they were last looked at
	told time.Time         // when it was last said that they cannot be used
}

// Read reads the stores that the settings name.
func Read(t *security.TLS) (*Certificates, error) {
	c := &Certificates{settings: *t}
	c.seen = c.look()
	first, err := load(t)
	if err != nil {
		return nil, err
	}
	c.now.Store(first)
	return c, nil
}

// look returns a digest of the files. One that cannot be read counts as empty.
func (c *Certificates) look() [sha256.Size]byte {
	sum := sha256.New()
	for _, s := range []*security.Store{&c.settings.Keys, &c.settings.Trusted} {
		content, _ := readKeystore(s.Location)
		fmt.Fprintf(sum, "%d:", len(content))
		sum.Write(content)
	}
	return [sha256.Size]byte(sum.Sum(nil))
}

// Server is the configuration of connections that come.
func (c *Certificates) Server() *tls.Config { return c.now.Load().server }

// Client is the configuration of a connection to a host.
func (c *Certificates) Client(host string) *tls.Config {
	own := c.now.Load().client.Clone()
	own.ServerName = host
	return own
}

// Leaf is our own certificate; nil: there is none.
func (c *Certificates) Leaf() *x509.Certificate { return c.now.Load().leaf }

// Problem says why other nodes and Go's clients would not connect to who shows this certificate; nil: they would.
func Problem(leaf *x509.Certificate) error {
	if leaf != nil && len(leaf.DNSNames)+len(leaf.IPAddresses) == 0 {
		return errors.New("the certificate has no subject alternative name (SAN), so other nodes and odradek " +
			"commands reject it unless ssl.endpoint.identification.algorithm is empty; create it with keytool -ext " +
			"SAN=dns:HOST or openssl -addext subjectAltName=DNS:HOST")
	}
	return nil
}

// usable reports why a new pair must not take the place of the old one.
func usable(old, next *pair) error {
	if next.leaf == nil {
		return nil
	}
	if err := checkValidity(next.leaf); err != nil {
		return err
	}
	if old.vouches() == nil {
		if err := next.vouches(); err != nil {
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

// vouches reports why our own trust store would refuse our own certificate.
func (p *pair) vouches() error {
	if p.leaf == nil || p.client.RootCAs == nil {
		return nil
	}
	return p.trustedBy(p.client.RootCAs)
}

// trustedBy verifies our own certificate. If roots is nil, it uses the system's CAs.
func (p *pair) trustedBy(roots *x509.CertPool) error {
	between := x509.NewCertPool()
	for _, raw := range p.client.Certificates[0].Certificate[1:] {
		if c, err := x509.ParseCertificate(raw); err == nil {
			between.AddCert(c)
		}
	}
	_, err := p.leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: between,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err
}

// badAgain is how often a store that cannot be used is told of.
const badAgain = time.Hour

// Renew reads the stores anew if their files have changed. What cannot be used changes nothing, and is told.
func (c *Certificates) Renew(log *slog.Logger, listener string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	seen := c.look()
	if seen == c.seen && (c.told.IsZero() || time.Since(c.told) < badAgain) {
		return
	}
	c.seen = seen
	next, err := load(&c.settings)
	if err == nil {
		err = usable(c.now.Load(), next)
	}
	if err != nil {
		c.told = time.Now()
		log.Error("new certificates cannot be used: the old ones stay", "listener", listener, "reason", err.Error())
		return
	}
	c.told = time.Time{}
	c.now.Store(next)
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
	takeCommonName(config)
	conn := tls.Client(plain, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		plain.Close()
		return nil, fmt.Errorf("TLS: %w", err)
	}
	return conn, nil
}
