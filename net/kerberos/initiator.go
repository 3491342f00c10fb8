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

// retryInterval is the minimum time between two requests for the same ticket.
const retryInterval = time.Second

// Initiator keeps a client's service tickets. It implements security.Tickets.
type Initiator struct {
	identity security.Kerberos

	mu      sync.Mutex
	brokers map[string]*brokerTicket // by address
}

// brokerTicket holds the ticket for one broker, and the state of its renewal.
type brokerTicket struct {
	ticket      *ticket
	err         error         // error of the latest request
	pending     chan struct{} // closed when the running request ends; nil if none runs
	requested   time.Time
	renewAt     time.Time
	renewal     *time.Timer
	used        bool // the ticket has been used since the latest request
	unconfirmed bool // the latest exchange has not completed, perhaps because the broker has a new key
}

func (s *brokerTicket) valid() bool { return s.ticket != nil && time.Now().Before(s.ticket.expires) }

// NewInitiator checks the keytab or the ticket cache. It does not contact a KDC.
func NewInitiator(identity *security.Kerberos) (*Initiator, error) {
	if _, err := openSession(identity); err != nil {
		return nil, err
	}
	return &Initiator{identity: *identity, brokers: map[string]*brokerTicket{}}, nil
}

// Prepare waits for a ticket for the broker at an address. It fails only if the KDC is unreachable. Other failures
// appear in the exchange, where clients treat them as failed authentication.
func (i *Initiator) Prepare(ctx context.Context, address string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	s := i.ticketFor(address)
	if s.unconfirmed || time.Now().After(s.renewAt) {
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

func (i *Initiator) ticketFor(address string) *brokerTicket {
	if i.brokers[address] == nil {
		i.brokers[address] = &brokerTicket{}
	}
	return i.brokers[address]
}

// request replaces a ticket in the background. The caller holds mu.
func (i *Initiator) request(address string, s *brokerTicket) {
	if s.pending != nil || time.Since(s.requested) < retryInterval {
		return
	}
	s.pending, s.used = make(chan struct{}), false
	go func() {
		var t *ticket
		err := recoverMalformed(func() (err error) { t, err = i.obtain(address); return err })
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
		// Renew in advance, because a re-authentication cannot wait for the KDC.
		s.renewal = time.AfterFunc(wait, func() {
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
			cmp.Or(s.profile.realmOf(host), s.owner.realm)) // cannot fail, because a realm is given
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
	s := i.ticketFor(address)
	if !s.valid() {
		err := s.err
		if err == nil || errors.Is(err, errUnreachable) {
			err = security.ErrNoTicket
		}
		return func([]byte) ([]byte, error) { return nil, err }
	}
	s.used, s.unconfirmed = true, true
	x := &initiation{ticket: s.ticket}
	return func(token []byte) (reply []byte, err error) {
		err = recoverMalformed(func() (err error) { reply, err = x.next(token); return err })
		if reply == nil && err == nil {
			i.mu.Lock()
			defer i.mu.Unlock()
			s.unconfirmed = false
		}
		return reply, err
	}
}
