package runtime

import (
	"crypto/sha256"
	"errors"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/image"
	"odradek/core/security"
)

// visitors are those who log in beside Kafka's protocol, such as Prometheus, which does so with
// each scrape.
type visitors struct {
	hashing sync.Mutex // a password takes some milliseconds of a processor: one at a time

	mu    sync.Mutex
	known map[[sha256.Size]byte]bool // digests of names, passwords and what the metadata log had of them
}

// visitorsMax is how many are remembered.
const visitorsMax = 10_000

// Errors of Visit.
var (
	ErrVisitor = errors.New("invalid user name or password")
	ErrMayNot  = errors.New("the user lacks DESCRIBE permission on the cluster; grant it with odradek acl add " +
		"--allow NAME --operation describe --cluster")
)

// Visit reports why who gives this name and password may not look at the node as a whole; nil: he
// may, as he may describe the cluster by Kafka's protocol. Users are those of SCRAM, whichever
// mechanisms the listeners have, and those of PLAIN. Without a name the password is a token of an
// identity provider's.
func (n *Node) Visit(user string, password security.Secret, host string) error {
	principal, err := n.Authenticate(user, password)
	if err != nil {
		return err
	}
	who := &access.Subject{Principal: principal, Host: host}
	if rules := n.ACLs(); rules != nil && !rules.Allows(who, kmsg.ACLOperationDescribe,
		kmsg.ACLResourceTypeCluster, access.ClusterName) {
		return ErrMayNot
	}
	return nil
}

// Authenticate verifies the password of a PLAIN or SCRAM user. If user is empty, the secret is an OAuth token.
func (n *Node) Authenticate(user string, secret security.Secret) (principal access.Principal, err error) {
	if user == "" {
		user, err = n.bearer(secret)
	} else if !n.knows(user, secret) {
		err = ErrVisitor
	}
	if err != nil {
		return principal, err
	}
	return access.Principal{Type: "User", Name: user}, nil
}

// ACLs returns the current authorization rules, or nil if the node has no authorizer.
func (n *Node) ACLs() *access.Rules {
	if env := n.env.Load(); env != nil {
		return env.Rules
	}
	return nil
}

// bearer returns whose a token is.
func (n *Node) bearer(token security.Secret) (user string, err error) {
	err = errors.New("invalid token")
	for _, p := range n.guard.sorted() {
		if p.issuer == nil {
			continue
		}
		if user, _, err = p.issuer.Verify(token); err == nil {
			break
		}
	}
	return user, err
}

func (n *Node) knows(user string, password security.Secret) bool {
	for _, by := range n.guard.listeners() { // any order: one is enough
		if by.Logins != nil && by.Logins.Fits(user, password) {
			return true
		}
	}
	for _, mechanism := range []string{security.ScramSHA256, security.ScramSHA512} {
		if of, ok := n.Image().ScramCredential(user, security.ScramNumber(mechanism)); ok &&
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
	v.mu.Lock()
	known := v.known[key]
	v.mu.Unlock()
	if known {
		return true
	}
	v.hashing.Lock()
	fits := security.Fits(of, password)
	v.hashing.Unlock()
	if fits {
		v.mu.Lock()
		if v.known == nil || len(v.known) >= visitorsMax {
			v.known = map[[sha256.Size]byte]bool{}
		}
		v.known[key] = true
		v.mu.Unlock()
	}
	return fits
}
