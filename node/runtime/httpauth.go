package runtime

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/security"
	"odradek/core/security/access"
	"odradek/net/tcp/fair"
)

// passwordVerifier verifies the passwords of clients outside the Kafka protocol. It caches the results, because
// Prometheus authenticates on every scrape.
type passwordVerifier struct {
	once sync.Once
	// Limits hashing by user name, because a hash takes milliseconds of CPU time.
	hashing *fair.Slots
	known   *fair.Cache[[sha256.Size]byte, bool] // digests of valid names, passwords and stored credentials
}

// maxConcurrentHashes is how many passwords are verified at the same time.
const maxConcurrentHashes = 2

// maxCachedPasswords is the size of the cache.
const maxCachedPasswords = 10_000

// Errors that Visit returns: ErrVisitor means that authentication failed, and ErrMayNot that authorization failed.
var (
	ErrVisitor = errors.New("invalid user name or password")
	ErrMayNot  = errors.New("the user lacks DESCRIBE permission on the cluster; grant it with odradek acl add " +
		"--allow NAME --operation describe --cluster")
)

// Visit authenticates and authorizes a client of the admin listener. It returns an error unless the credentials belong
// to a user who may describe the cluster. If user is empty, the password is an OAuth token.
//
// Visit accepts the credentials that any listener of the node accepts. If the node has no SASL listener for clients, as
// on a controller, the operator has chosen no mechanisms, and Visit also accepts SCRAM users.
func (n *Node) Visit(user string, password security.Secret, host string) error {
	sasl, _ := n.Authenticates()
	principal, groups, err := n.authenticate(n.guard.bound(), !sasl, user, password)
	if err != nil {
		return err
	}
	who := &access.Subject{Principal: principal, Host: host, Groups: groups}
	if rules := n.ACLs(); rules != nil && !rules.Allows(who, kmsg.ACLOperationDescribe,
		kmsg.ACLResourceTypeCluster, access.ClusterName) {
		return ErrMayNot
	}
	return nil
}

// Authenticate verifies the password of a PLAIN or SCRAM user. If user is empty, the secret is an OAuth token. It
// accepts only the credentials that a broker listener of this node currently accepts.
func (n *Node) Authenticate(user string, secret security.Secret) (access.Principal, error) {
	principal, _, err := n.Identify(user, secret)
	return principal, err
}

// Identify is like Authenticate, but also returns the user groups that a token names. Authorization needs both the
// principal and the groups.
func (n *Node) Identify(user string, secret security.Secret) (access.Principal, access.Groups, error) {
	return n.authenticate(n.brokerListeners(), false, user, secret)
}

// Authenticates reports whether a broker listener currently uses SASL, and whether one requires client certificates.
func (n *Node) Authenticates() (sasl, certificates bool) {
	for _, p := range n.guard.listeners() { // any order: one match is enough
		if n.servesClients(p) {
			sasl, certificates = sasl || p.spec.Protocol.SASL(), certificates || p.requiresClientCertificate()
		}
	}
	return sasl, certificates
}

func (n *Node) servesClients(p *listenerSecurity) bool {
	return p.spec.Bound && !n.cfg.ControllerListener(p.spec.Name)
}

func (n *Node) brokerListeners() []*listenerSecurity {
	return slices.DeleteFunc(n.guard.sorted(), func(p *listenerSecurity) bool { return !n.servesClients(p) })
}

func (n *Node) authenticate(listeners []*listenerSecurity, anySCRAM bool, user string, secret security.Secret) (
	principal access.Principal, groups access.Groups, err error) {
	if user == "" {
		user, groups, err = bearer(listeners, secret)
	} else if !n.validPassword(listeners, anySCRAM, user, secret) {
		err = ErrVisitor
	}
	if err != nil {
		return principal, "", err
	}
	return access.Principal{Type: "User", Name: user}, groups, nil
}

func (p *listenerSecurity) enables(mechanism string) bool {
	return p.spec.Protocol.SASL() && p.Logins != nil && slices.Contains(p.Logins.Mechanisms, mechanism)
}

// ACLs returns the current authorization rules, or nil if the node has no authorizer.
func (n *Node) ACLs() *access.Rules {
	if env := n.env.Load(); env != nil {
		return env.Rules
	}
	return nil
}

// bearer verifies a token, and returns its user and groups.
func bearer(listeners []*listenerSecurity, token security.Secret) (user string, groups access.Groups, err error) {
	err = errors.New("invalid token")
	for _, p := range listeners {
		if p.issuer == nil || !p.enables(security.OAuthBearer) {
			continue
		}
		if user, groups, _, err = p.Logins.VerifyToken(token); err == nil {
			break
		}
	}
	return user, groups, err
}

func (n *Node) validPassword(listeners []*listenerSecurity, anySCRAM bool, user string, password security.Secret) bool {
	for _, p := range listeners {
		if p.enables(security.Plain) && p.Logins.Fits(user, password) {
			return true
		}
	}
	for _, mechanism := range []string{security.ScramSHA256, security.ScramSHA512} {
		enabled := anySCRAM ||
			slices.ContainsFunc(listeners, func(p *listenerSecurity) bool { return p.enables(mechanism) })
		if credential, ok := n.Image().ScramCredential(user, security.ScramNumber(mechanism)); ok && enabled &&
			n.guard.passwords.verify(credential, password) {
			return true
		}
	}
	return false
}

func (v *passwordVerifier) verify(credential *image.UserScramCredentialRecord, password security.Secret) bool {
	digest := sha256.New()
	for _, part := range [][]byte{credential.StoredKey, []byte(credential.Name), {0}, []byte(password)} {
		digest.Write(part)
	}
	key := [sha256.Size]byte(digest.Sum(nil))
	v.once.Do(func() {
		v.hashing, v.known = fair.NewSlots(maxConcurrentHashes),
			fair.NewCache[[sha256.Size]byte, bool](maxCachedPasswords)
	})
	if v.known.Get(key) {
		return true
	}
	_ = v.hashing.Acquire(context.Background(), credential.Name) // Acquire fails only if the context is done.
	defer v.hashing.Release(credential.Name)
	return v.known.Get(key) || security.Fits(credential, password) && v.known.Put(credential.Name, key, true, 1)
}
