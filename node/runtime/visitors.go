package runtime

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/image"
	"odradek/core/security"
	"odradek/net/tcp/fair"
)

// visitors are those who log in beside Kafka's protocol, such as Prometheus, which does so with
// each scrape.
type visitors struct {
	once    sync.Once
	hashing *fair.Slots                          // a password takes some milliseconds of a core; by user name
	known   *fair.Cache[[sha256.Size]byte, bool] // digests of names, passwords and their stored credentials
}

// hashers is how many passwords are verified at the same time.
const hashers = 2

// visitorsMax is how many are remembered.
const visitorsMax = 10_000

// Errors of Visit.
var (
	ErrVisitor = errors.New("invalid user name or password")
	ErrMayNot  = errors.New("the user lacks DESCRIBE permission on the cluster; grant it with odradek acl add " +
		"--allow NAME --operation describe --cluster")
)

// Visit returns an error unless the credentials belong to a user who may describe the cluster. Without a name, the
// password is an OAuth token. It accepts what any listener of the node accepts. If clients use no SASL listener here,
// as on a controller, the operator has chosen no mechanisms for them, and it also accepts SCRAM users.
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

// Identify is Authenticate, and also returns the groups of a token. Authorization needs both.
func (n *Node) Identify(user string, secret security.Secret) (access.Principal, access.Groups, error) {
	return n.authenticate(n.brokerListeners(), false, user, secret)
}

// Authenticates reports whether a broker listener currently uses SASL, and whether one requires client certificates.
func (n *Node) Authenticates() (sasl, certificates bool) {
	for _, p := range n.guard.listeners() { // any order: one is enough
		if n.servesClients(p) {
			sasl, certificates = sasl || p.spec.Protocol.SASL(), certificates || p.wantsCertificates()
		}
	}
	return sasl, certificates
}

func (n *Node) servesClients(p *protection) bool {
	return p.spec.Bound && !n.cfg.ControllerListener(p.spec.Name)
}

func (n *Node) brokerListeners() []*protection {
	return slices.DeleteFunc(n.guard.sorted(), func(p *protection) bool { return !n.servesClients(p) })
}

func (n *Node) authenticate(listeners []*protection, anySCRAM bool, user string, secret security.Secret) (
	principal access.Principal, groups access.Groups, err error) {
	if user == "" {
		user, groups, err = bearer(listeners, secret)
	} else if !n.knows(listeners, anySCRAM, user, secret) {
		err = ErrVisitor
	}
	if err != nil {
		return principal, "", err
	}
	return access.Principal{Type: "User", Name: user}, groups, nil
}

func (p *protection) enables(mechanism string) bool {
	return p.spec.Protocol.SASL() && p.Logins != nil && slices.Contains(p.Logins.Mechanisms, mechanism)
}

// ACLs returns the current authorization rules, or nil if the node has no authorizer.
func (n *Node) ACLs() *access.Rules {
	if env := n.env.Load(); env != nil {
		return env.Rules
	}
	return nil
}

// bearer returns whose a token is.
func bearer(listeners []*protection, token security.Secret) (user string, groups access.Groups, err error) {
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

func (n *Node) knows(listeners []*protection, anySCRAM bool, user string, password security.Secret) bool {
	for _, p := range listeners {
		if p.enables(security.Plain) && p.Logins.Fits(user, password) {
			return true
		}
	}
	for _, mechanism := range []string{security.ScramSHA256, security.ScramSHA512} {
		enabled := anySCRAM || slices.ContainsFunc(listeners, func(p *protection) bool { return p.enables(mechanism) })
		if of, ok := n.Image().ScramCredential(user, security.ScramNumber(mechanism)); ok && enabled &&
			n.guard.visitors.fits(of, password) {
			return true
		}
	}
	return false
}

func (v *visitors) fits(of *image.UserScramCredentialRecord, password security.Secret) bool {
	digest := sha256.New()
	for _, part := range [][]byte{of.StoredKey, []byte(of.Name), {0}, []byte(password)} {
		digest.Write(part)
	}
	key := [sha256.Size]byte(digest.Sum(nil))
	v.once.Do(func() {
		v.hashing, v.known = fair.NewSlots(hashers), fair.NewCache[[sha256.Size]byte, bool](visitorsMax)
	})
	if v.known.Get(key) {
		return true
	}
	_ = v.hashing.Acquire(context.Background(), of.Name) // fails only if the context ends
	defer v.hashing.Release(of.Name)
	return v.known.Get(key) || security.Fits(of, password) && v.known.Put(of.Name, key, true, 1)
}
