package httpproxy

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/security"
	"odradek/core/security/access"
	"odradek/node/httpapi"
	"odradek/node/runtime"
)

const (
	maxIdleSessions = 128
	idleTimeout     = 5 * time.Minute
)

// session is a Kafka client with one caller's credentials. It serves one request at a time, so an
// invalid record never shares a batch with another request, and a waiting read delays no other.
type session struct {
	principal   string
	credentials [sha256.Size]byte
	batchSize   int // the batch size of the session's producer
	endpoint    runtime.LocalEndpoint
	client      *clientlib.Client
	producer    *clientlib.Producer // created on first use
	partitions  map[string]int32    // the partition counts of the topics that the producer has used
	registered  map[[sha256.Size]byte]registration
	expiry      *time.Timer
}

// sessionPool keeps idle sessions, because connecting and authenticating cost more than a request.
type sessionPool struct {
	mu     sync.Mutex
	idle   []*session // the most recently used one is last
	closed bool
}

func (p *sessionPool) get(ctx context.Context, node *runtime.Node, caller *httpapi.Caller, batchSize int) (
	*session, error) {
	key := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", caller.Principal, caller.User, string(caller.Secret)))
	if s := p.take(func(s *session) bool { return s.credentials == key && s.batchSize == batchSize }); s != nil {
		return s, nil
	}
	err := errorf(codeUnauthenticated, "No Kafka listener of this node accepts the credentials of %s; check "+
		"sasl.enabled.mechanisms and the node's inter-broker credentials.", caller.Principal)
	for _, endpoint := range endpointsFor(node, caller) {
		var client *clientlib.Client
		if client, err = connect(ctx, endpoint); err == nil {
			return &session{principal: caller.Principal.Name, credentials: key, batchSize: batchSize,
				endpoint: endpoint,
				client:   client, registered: map[[sha256.Size]byte]registration{}}, nil
		}
		if !errors.Is(err, proto.ErrLogin) {
			break
		}
	}
	return nil, err
}

// take removes the most recently used idle session that matches, if there is one.
func (p *sessionPool) take(matches func(*session) bool) *session {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, s := range slices.Backward(p.idle) {
		if matches(s) {
			s.expiry.Stop()
			p.idle = slices.Delete(p.idle, i, i+1)
			return s
		}
	}
	return nil
}

func (p *sessionPool) put(s *session, reusable bool) {
	surplus := s
	p.mu.Lock()
	if reusable && !p.closed {
		s.expiry = time.AfterFunc(idleTimeout, func() {
			if p.take(func(other *session) bool { return other == s }) != nil {
				s.client.Close()
			}
		})
		if p.idle, surplus = append(p.idle, s), nil; len(p.idle) > maxIdleSessions {
			i := oldestOfTopPrincipal(p.idle)
			surplus = p.idle[i]
			surplus.expiry.Stop()
			p.idle = slices.Delete(p.idle, i, i+1)
		}
	}
	p.mu.Unlock()
	if surplus != nil {
		surplus.client.Close()
	}
}

// oldestOfTopPrincipal returns the index of the oldest idle session of the principal that has the most idle sessions.
func oldestOfTopPrincipal(sessions []*session) int {
	counts, most := map[string]int{}, 0
	for _, s := range sessions {
		counts[s.principal]++
		most = max(most, counts[s.principal])
	}
	return slices.IndexFunc(sessions, func(s *session) bool { return counts[s.principal] == most })
}

func (p *sessionPool) close() {
	p.mu.Lock()
	idle := p.idle
	p.idle, p.closed = nil, true
	p.mu.Unlock()
	for _, s := range idle {
		s.expiry.Stop()
		s.client.Close()
	}
}

type bearerToken struct{ token security.Secret }

func (t *bearerToken) Token() (security.Secret, error) { return t.token, nil }

// endpointsFor lists the listeners and credentials to try for a caller. The proxy cannot forward a client certificate,
// so such a caller's requests use the node's own identity, and only call.authorize enforces the ACLs.
func endpointsFor(node *runtime.Node, caller *httpapi.Caller) (endpoints []runtime.LocalEndpoint) {
	if caller.User == "" && caller.Secret == "" {
		endpoint, ok := node.UserEndpoint()
		if caller.Principal != access.Anonymous() {
			endpoint, ok = node.BrokerEndpoint()
		}
		if ok {
			endpoints = append(endpoints, endpoint)
		}
		return endpoints
	}
	for _, endpoint := range node.SASLEndpoints() {
		for _, mechanism := range mechanismsFor(node, caller.User) {
			endpoint.Login = &security.Credentials{Mechanism: mechanism, User: caller.User, Password: caller.Secret}
			if mechanism == security.OAuthBearer {
				endpoint.Login = &security.Credentials{Mechanism: mechanism, Tokens: &bearerToken{caller.Secret}}
			}
			if slices.Contains(endpoint.Mechanisms, mechanism) {
				endpoints = append(endpoints, endpoint)
			}
		}
	}
	return endpoints
}

func mechanismsFor(node *runtime.Node, user string) (mechanisms []string) {
	if user == "" {
		return []string{security.OAuthBearer}
	}
	for _, scram := range []string{security.ScramSHA256, security.ScramSHA512} {
		if _, ok := node.Image().ScramCredential(user, security.ScramNumber(scram)); ok {
			mechanisms = append(mechanisms, scram)
		}
	}
	return append(mechanisms, "PLAIN")
}

// connect returns a client whose credentials the listener has accepted.
func connect(ctx context.Context, endpoint runtime.LocalEndpoint) (*clientlib.Client, error) {
	client, err := clientlib.New(clientlib.Config{Bootstrap: endpoint.Address, Login: endpoint.Login,
		Dial:     endpoint.Dial,
		ClientID: "odradek-http-proxy", Timeout: deliveryTimeout})
	if err != nil || endpoint.Login == nil {
		return client, err
	}
	if _, err := client.Admin().Cluster(ctx); err != nil {
		client.Close()
		return nil, err
	}
	return client, nil
}
