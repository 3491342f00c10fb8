package kerberos

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/chksumtype"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/flags"
	"github.com/oiweiwei/gokrb5.fork/v9/keytab"
	"github.com/oiweiwei/gokrb5.fork/v9/messages"
	"github.com/oiweiwei/gokrb5.fork/v9/types"

	"odradek/core/security"
)

// maxTokenBytes is twice the maximum token size of Active Directory.
const maxTokenBytes = 128 << 10

// Acceptor verifies the tickets for one service principal. It never contacts a KDC.
type Acceptor struct {
	config       security.Kerberos
	service      principal
	defaultRealm string
	skew         time.Duration
	now          func() time.Time

	keys       atomic.Pointer[[]keytab.Entry]
	lastReload atomic.Int64 // the Unix second of the last reload that an unknown key caused
}

// NewAcceptor reads a listener's keytab.
func NewAcceptor(config *security.Kerberos) (*Acceptor, error) {
	p, err := loadProfile()
	if err != nil {
		return nil, err
	}
	a := &Acceptor{config: *config, skew: p.clockSkew(), now: time.Now}
	if a.service, err = parsePrincipal(config.Principal, p.defaultRealm()); err != nil {
		return nil, err
	}
	a.defaultRealm = cmp.Or(p.defaultRealm(), a.service.realm)
	return a, a.Reload()
}

// Reload reads the keytab again. After an error, the previous keys stay in use.
func (a *Acceptor) Reload() error {
	keys, err := readKeys(a.config.Keytab, a.service)
	if err == nil {
		a.keys.Store(&keys)
	}
	return err
}

// OwnUser returns the user name that the listener's rules give to its own principal.
func (a *Acceptor) OwnUser() (string, error) {
	return a.config.Rules.User(a.service.name.NameString, a.service.realm, a.defaultRealm)
}

// Accept begins an exchange.
func (a *Acceptor) Accept() security.Acceptance {
	var x exchange
	return func(token []byte) (reply []byte, user string, err error) {
		if len(token) > maxTokenBytes {
			return nil, "", fmt.Errorf("the Kerberos token is larger than %d bytes", maxTokenBytes)
		}
		if x.offered {
			if err := x.verify(token); err != nil {
				return nil, "", err
			}
			return []byte{}, x.user, nil
		}
		if x.user == "" {
			err = recoverMalformed(func() (err error) { reply, err = a.establish(&x, token); return err })
			if err != nil || reply != nil {
				return reply, "", err
			}
		}
		x.offered = true
		reply, err = x.wrap()
		return reply, "", err
	}
}

type exchange struct {
	securityContext
	user    string // set once the ticket is verified
	offered bool   // the broker has sent its wrap token
}

// establish verifies an AP-REQ. It returns an AP-REP if the client asks for mutual authentication.
func (a *Acceptor) establish(x *exchange, token []byte) ([]byte, error) {
	var req messages.APReq
	if err := unframe(requestToken, token, req.Unmarshal); err != nil {
		return nil, err
	}
	if err := a.decrypt(&req.Ticket); err != nil {
		return nil, err
	}
	ticket, authenticator := &req.Ticket.DecryptedEncPart, &req.Authenticator
	client := principal{ticket.CName, ticket.CRealm}
	if req.DecryptAuthenticator(ticket.Key) != nil ||
		!client.is(authenticator.CName.NameString, authenticator.CRealm) ||
		authenticator.Cksum.CksumType != chksumtype.GSSAPI {
		return nil, errors.New("the authenticator does not belong to the ticket")
	}
	key, now := ticket.Key, a.now()
	if len(authenticator.SubKey.KeyValue) > 0 {
		key = authenticator.SubKey
	}
	user, err := a.config.Rules.User(client.name.NameString, client.realm, a.defaultRealm)
	err = cmp.Or(requireAES(ticket.Key.KeyType), requireAES(key.KeyType),
		a.checkTimes(ticket, authenticator.CTime, now), err)
	if err == nil {
		err = replays.admit(client.String(), req.EncryptedAuthenticator.Cipher, now, a.skew)
	}
	if err != nil {
		return nil, fmt.Errorf("%.200q: %w", client, err)
	}
	mutual := types.IsFlagSet(&req.APOptions, flags.APOptionMutualRequired)
	if *x = (exchange{securityContext{key, sentByAcceptor, authenticator.SeqNumber}, user, false}); !mutual {
		return nil, nil
	}
	reply, err := messages.NewAPRep(ticket.Key,
		messages.EncAPRepPart{CTime: authenticator.CTime, Cusec: authenticator.Cusec,
			SequenceNumber: authenticator.SeqNumber})
	if err != nil {
		return nil, err
	}
	return frame(replyToken, reply.Marshal)
}

func requireAES(encryptionType int32) error {
	if !slices.Contains(aesTypes, encryptionType) {
		return fmt.Errorf("encryption type %d is not permitted: enable AES for the principals", encryptionType)
	}
	return nil
}

func (a *Acceptor) decrypt(t *messages.Ticket) error {
	if !a.service.is(t.SName.NameString, t.Realm) {
		return fmt.Errorf("the ticket is for the service %.200q, but this listener is %s: check "+
			"sasl.kerberos.service.name, the host name and the realm", principal{t.SName, t.Realm}, a.service)
	}
	if err := requireAES(t.EncPart.EType); err != nil {
		return err
	}
	// Keytabs from Active Directory often have wrong key versions, so each key of the type is tried.
	decrypts := func(e keytab.Entry) bool { return e.Key.KeyType == t.EncPart.EType && t.Decrypt(e.Key) == nil }
	if slices.ContainsFunc(*a.keys.Load(), decrypts) {
		return nil
	}
	if second := a.now().Unix(); a.lastReload.Swap(second) != second && a.Reload() == nil &&
		slices.ContainsFunc(*a.keys.Load(), decrypts) {
		return nil
	}
	return fmt.Errorf("the broker's keytab cannot decrypt the ticket, which has key version %d and encryption type "+
		"%d; the keytab's latest version is %d: export the keytab again, or run kinit if the ticket is older",
		t.EncPart.KVNO, t.EncPart.EType, (*a.keys.Load())[0].KVNO)
}

func (a *Acceptor) checkTimes(ticket *messages.EncTicketPart, sent, now time.Time) error {
	switch difference := now.Sub(sent).Abs(); {
	case difference > a.skew:
		return fmt.Errorf("the clocks of the client and the broker differ by %v, more than the permitted %v: "+
			"synchronize them", difference.Round(time.Second), a.skew)
	case now.Sub(ticket.EndTime) > a.skew:
		return fmt.Errorf("the ticket expired at %s: run kinit", ticket.EndTime.Format(time.RFC3339))
	case ticket.StartTime.Sub(now) > a.skew || types.IsFlagSet(&ticket.Flags, flags.Invalid):
		return errors.New("the ticket is not valid yet: check the clocks of the KDC and the broker")
	}
	return nil
}
