package kerberos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"odradek/core/security"
)

// retryInterval is the least time between two requests for the same ticket.
const retryInterval = time.Second

// Initiator keeps a client's service tickets. It implements security.Tickets.
type Initiator struct {
	identity security.Kerberos

	mu      sync.Mutex
	brokers map[string]*slot // by address
}

// slot is the ticket for one broker.
type slot struct {
	ticket    *ticket
	err       error         // of the latest request
	pending   chan struct{} // closed when the running request ends; nil if none runs
	requested time.Time
	renewAt   time.Time
	renewal   *time.Timer
	used      bool // since the latest request
	doubted   bool // the latest exchange has not completed, perhaps because the broker has a new key
}

func (s *slot) valid() bool { return s.ticket != nil && time.Now().Before(s.ticket.expires) }

// NewInitiator checks the keytab or the ticket cache. It does not contact a KDC.
func NewInitiator(identity *security.Kerberos) (*Initiator, error) {
	if _, err := openSession(identity); err != nil {
		return nil, err
	}
	return &Initiator{identity: *identity, brokers: map[string]*slot{}}, nil
}

// Prepare waits for a ticket for the broker at an address. It fails only if the KDC is unreachable. Other failures
// appear in the exchange, where clients treat them as failed authentication.
func (i *Initiator) Prepare(ctx context.Context, address string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	s := i.slotOf(address)
	if s.doubted || time.Now().After(s.renewAt) {
		i.request(address, s)
	}
	if pending := s.pending; pending != nil && !s.valid() {
		i.mu.Unlock()
		select {
		case <-pending:
		case <-ctx.Done():
		}
		if i.mu.Lock(); ctx.Err() != nil {
			return fmt.Errorf("the KDC has not issued a ticket yet: %w", ctx.Err())
		}
	}
	if !s.valid() && errors.Is(s.err, errUnreachable) {
		return s.err
	}
	return nil
}

func (i *Initiator) slotOf(address string) *slot {
	if i.brokers[address] == nil {
		i.brokers[address] = &slot{}
	}
	return i.brokers[address]
}

// request replaces a ticket in the background. The caller holds mu.
func (i *Initiator) request(address string, s *slot) {
	if s.pending != nil || time.Since(s.requested) < retryInterval {
		return
	}
	s.pending, s.used = make(chan struct{}), false
	go func() {
		var t *ticket
		err := guarded(func() (err error) { t, err = i.obtain(address); return err })
		i.mu.Lock()
		defer i.mu.Unlock()
		close(s.pending)
		if s.pending, s.err, s.requested = nil, err, time.Now(); err != nil {
			return
		}
		wait := time.Until(t.expires) * 4 / 5
		s.ticket, s.renewAt = t, time.Now().Add(wait)
		if s.renewal != nil {
			s.renewal.Stop()
		}
		s.renewal = time.AfterFunc(wait, func() { // a re-authentication cannot wait for the KDC
			i.mu.Lock()
			defer i.mu.Unlock()
			if s.used {
				i.request(address, s)
			}
		})
	}()
}

func (i *Initiator) obtain(address string) (*ticket, error) {
	s, err := openSession(&i.identity)
	if err != nil {
		return nil, err
	}
	defer s.Destroy()
	if address == i.identity.OwnAddress {
		return s.serviceTicket(s.owner)
	}
	forHost := func(host string) (*ticket, error) {
		host = strings.ToLower(strings.TrimSuffix(host, "."))
		service, _ := parsePrincipal(cmp.Or(i.identity.ServiceName, "kafka")+"/"+host,
			cmp.Or(s.profile.realmOf(host), s.owner.realm)) // it has a realm
		return s.serviceTicket(service)
	}
	host, _, _ := net.SplitHostPort(address)
	t, err := forHost(host)
	if err != nil && !errors.Is(err, errUnreachable) && net.ParseIP(host) != nil && s.profile.enabled("rdns") {
		if names, _ := net.LookupAddr(host); len(names) > 0 { // as Java and MIT Kerberos do
			return forHost(names[0])
		}
	}
	return t, err
}

// Initiate implements security.Tickets.
func (i *Initiator) Initiate(address string) security.Initiation {
	i.mu.Lock()
	defer i.mu.Unlock()
	s := i.slotOf(address)
	if !s.valid() {
		err := s.err
		if err == nil || errors.Is(err, errUnreachable) {
			err = security.ErrNoTicket
		}
		return func([]byte) ([]byte, error) { return nil, err }
	}
	s.used, s.doubted = true, true
	x := &initiation{ticket: s.ticket}
	return func(token []byte) (reply []byte, err error) {
		err = guarded(func() (err error) { reply, err = x.next(token); return err })
		if reply == nil && err == nil {
			i.mu.Lock()
			defer i.mu.Unlock()
			s.doubted = false
		}
		return reply, err
	}
}
