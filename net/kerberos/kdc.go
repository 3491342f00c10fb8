package kerberos

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/client"
	"github.com/oiweiwei/gokrb5.fork/v9/config"
	"github.com/oiweiwei/gokrb5.fork/v9/credentials"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/nametype"
	"github.com/oiweiwei/gokrb5.fork/v9/keytab"
	"github.com/oiweiwei/gokrb5.fork/v9/messages"
	"github.com/oiweiwei/gokrb5.fork/v9/types"

	"odradek/core/security"
	"odradek/internal/base/input/textfile"
)

const kdcTimeout = 5 * time.Second

// errUnreachable marks the only failure that is temporary. All others need an operator's action.
var errUnreachable = errors.New("cannot reach a KDC over TCP")

// ticket is a Kerberos ticket with its owner, session key and expiration time.
type ticket struct {
	messages.Ticket
	owner   principal
	key     types.EncryptionKey
	expires time.Time
}

// kdcSession obtains tickets from the KDC. Each session reads the credential files again, so that a rotated keytab or a
// new kinit takes effect.
type kdcSession struct {
	*client.Client
	profile *profile
	owner   principal
	cached  *ticket // the ticket-granting ticket from the ticket cache; nil with a keytab
}

// openSession reads krb5.conf and the keytab or ticket cache. It does not contact a KDC.
func openSession(identity *security.Kerberos) (s *kdcSession, err error) {
	s = &kdcSession{}
	if s.profile, err = loadProfile(); err != nil {
		return nil, err
	}
	if identity.Principal != "" {
		if s.owner, err = parsePrincipal(identity.Principal, s.profile.defaultRealm()); err != nil {
			return nil, err
		}
	}
	var keys []keytab.Entry
	if identity.Keytab != "" {
		keys, err = readKeys(identity.Keytab, s.owner)
	} else {
		err = s.readCache(identity.TicketCache)
	}
	if err != nil {
		return nil, err
	}
	settings, latest := config.New(), keytab.New()
	d := &settings.LibDefaults
	d.UDPPreferenceLimit, d.DNSLookupKDC, d.Clockskew = 1, s.profile.enabled("dns_lookup_kdc"), s.profile.clockSkew()
	d.DefaultTktEnctypeIDs, d.DefaultTGSEnctypeIDs = nil, s.profile.sessionKeyTypes()
	for _, e := range keys {
		if e.KVNO == keys[0].KVNO {
			latest.Entries = append(latest.Entries, e)
			d.DefaultTktEnctypeIDs = append(d.DefaultTktEnctypeIDs, e.Key.KeyType)
		}
	}
	for _, other := range d.DefaultTGSEnctypeIDs { // acceptable for the session key
		if !slices.Contains(d.DefaultTktEnctypeIDs, other) {
			d.DefaultTktEnctypeIDs = append(d.DefaultTktEnctypeIDs, other)
		}
	}
	for realm, addresses := range s.profile.kdcs() { // any order: the library searches by name
		settings.Realms = append(settings.Realms, config.Realm{Realm: realm, KDC: addresses})
	}
	s.Client = client.NewWithKeytab(s.owner.name.PrincipalNameString(), s.owner.realm, latest, settings,
		client.DisablePAFXFAST(true), client.Dialer(&net.Dialer{Timeout: kdcTimeout}))
	return s, nil
}

func (s *kdcSession) readCache(name string) error {
	name = cmp.Or(name, os.Getenv("KRB5CCNAME"), s.profile.get("libdefaults default_ccache_name"), "/tmp/krb5cc_%{uid}")
	path := strings.TrimPrefix(strings.ReplaceAll(name, "%{uid}", strconv.Itoa(os.Getuid())), "FILE:")
	if kind, _, found := strings.Cut(path, ":"); found && len(kind) > 1 && !strings.Contains(kind, "/") {
		return fmt.Errorf("ticket caches of type %s are not supported: set KRB5CCNAME=FILE:PATH and run kinit", kind)
	}
	data, err := textfile.ReadTextOrBinary(path, maxFileBytes)
	if err != nil {
		return fmt.Errorf("cannot read the Kerberos ticket cache; run kinit, or configure a keytab: %w", err)
	}
	var cache credentials.CCache
	if recoverMalformed(func() error { return cache.Unmarshal(data) }) != nil {
		return fmt.Errorf("%s is not a Kerberos ticket cache: run kinit", path)
	}
	owner := principal{cache.GetClientPrincipalName(), cache.GetClientRealm()}
	if s.owner.realm != "" && !s.owner.is(owner.name.NameString, owner.realm) {
		return fmt.Errorf("the ticket cache %s belongs to %s: run kinit %s", path, owner, s.owner)
	}
	entry, found := cache.GetEntry(grantingService(owner.realm))
	if !found || time.Now().After(entry.EndTime) {
		return fmt.Errorf("the ticket-granting ticket in %s has expired or is missing: run kinit", path)
	}
	s.owner, s.cached = owner, &ticket{owner: owner, key: entry.Key, expires: entry.EndTime}
	return s.cached.Unmarshal(entry.Ticket)
}

func grantingService(realm string) types.PrincipalName {
	return types.PrincipalName{NameType: nametype.KRB_NT_SRV_INST, NameString: []string{"krbtgt", realm}}
}

// serviceTicket returns a ticket for a service in the client's realm or in a realm that trusts it.
func (s *kdcSession) serviceTicket(service principal) (t *ticket, err error) {
	if t = s.cached; t == nil {
		t, err = s.authenticate()
	}
	if err == nil && service.realm != s.owner.realm {
		t, err = s.exchange(t, principal{grantingService(service.realm), s.owner.realm})
	}
	if err == nil {
		t, err = s.exchange(t, service)
	}
	if err != nil {
		return nil, fmt.Errorf("%s cannot get a Kerberos ticket for %s: %w", s.owner, service, explain(err))
	}
	return t, requireAES(t.key.KeyType)
}

func (s *kdcSession) authenticate() (*ticket, error) {
	req, err := messages.NewASReqForTGT(s.owner.realm, s.Config, s.owner.name)
	if err != nil {
		return nil, err
	}
	req.PAData = nil // the library would send an empty list, which RFC 4120 forbids and ApacheDS rejects
	reply, err := s.ASExchange(s.owner.realm, req, 0)
	return &ticket{reply.Ticket, s.owner, reply.DecryptedEncPart.Key, reply.DecryptedEncPart.EndTime}, err
}

func (s *kdcSession) exchange(granting *ticket, service principal) (*ticket, error) {
	_, reply, err := s.TGSREQGenerateAndExchange(service.name, service.realm, granting.Ticket, granting.key, false)
	return &ticket{reply.Ticket, s.owner, reply.DecryptedEncPart.Key, reply.DecryptedEncPart.EndTime}, err
}

// explain converts the library's errors to actionable messages. It matches on text, because the library does not expose
// the causes in any other way.
func explain(err error) error {
	const (
		outdated = "the keytab does not match the KDC's key: export it again"
		skewed   = "this machine's clock differs too much from the KDC's: synchronize them"
	)
	for _, known := range [][2]string{
		{"KDC_ERR_C_PRINCIPAL_UNKNOWN", "the KDC does not know the client: check the principal and its realm"},
		{"KDC_ERR_S_PRINCIPAL_UNKNOWN", "the KDC does not know the service: check sasl.kerberos.service.name, and " +
			"connect with the host name in the broker's principal"},
		{"no KDCs defined", "the realm has no KDC: check its spelling, and [realms] in krb5.conf"},
		{"KRB_AP_ERR_SKEW", skewed}, {"clock skew", skewed},
		{"KDC_ERR_PREAUTH_FAILED", outdated}, {"keytab incorrect", outdated},
	} {
		if strings.Contains(err.Error(), known[0]) {
			return errors.New(known[1])
		}
	}
	if _, cause, found := strings.Cut(err.Error(), "communication error with KDC via TCP: "); found {
		return fmt.Errorf("%w: %s", errUnreachable, cause)
	}
	return err
}
