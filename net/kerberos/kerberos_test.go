package kerberos

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/core/security"
	"odradek/internal/testkit/testkdc"
)

const address = "localhost:9092"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func wantError(t *testing.T, err error, cause string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), cause) {
		t.Errorf("got the error %v, want %q", err, cause)
	}
}

func identity(kdc *testkdc.KDC, name string, options ...string) *security.Kerberos {
	return &security.Kerberos{Principal: name, Keytab: kdc.Keytab(name, options...)}
}

// runExchange runs one GSSAPI exchange between a client and a broker.
func runExchange(client security.Initiation, broker security.Acceptance) (user string, err error) {
	for token := []byte(nil); ; {
		if token, err = client(token); err != nil || token == nil {
			return user, err
		}
		if token, user, err = broker(token); err != nil {
			return user, err
		}
	}
}

func connect(t *testing.T, i *Initiator, a *Acceptor) (string, error) {
	if err := i.Prepare(t.Context(), address); err != nil {
		return "", err
	}
	return runExchange(i.Initiate(address), a.Accept())
}

func authenticate(t *testing.T, as *security.Kerberos, a *Acceptor) (string, error) {
	i, err := NewInitiator(as)
	if err != nil {
		return "", err
	}
	return connect(t, i, a)
}

func TestEncryptionTypesAndTicketCache(t *testing.T) {
	kdc := testkdc.Start(t)
	for _, kind := range []string{"aes256-sha1", "aes128-sha1", "aes256-sha2", "aes128-sha2"} {
		a := must(NewAcceptor(identity(kdc, kind+"/localhost", "-e", kind)))
		ada := identity(kdc, "ada/"+kind, "-e", kind)
		for _, as := range []*security.Kerberos{ada, {TicketCache: kdc.Kinit(ada.Principal, ada.Keytab)}} {
			as.ServiceName = kind
			if user, err := authenticate(t, as, a); user != "ada" || err != nil {
				t.Errorf("%+v: %q, %v", as, user, err)
			}
		}
	}
}

func TestMisconfiguredClient(t *testing.T) {
	kdc := testkdc.Start(t)
	a, ada := must(NewAcceptor(identity(kdc, "kafka/localhost"))), identity(kdc, "ada")
	outdated := identity(kdc, "bob")
	kdc.Keytab("bob")
	kdc.Keytab("http/localhost")
	for cause, as := range map[string]*security.Kerberos{
		"does not match the KDC's key":        outdated,
		"cannot read the keytab":              {Principal: "ada", Keytab: ada.Keytab + ".missing"},
		"is not a keytab":                     {Principal: "ada", Keytab: kdc.Config},
		"no AES key for ada@OTHER":            {Principal: "ada@OTHER", Keytab: ada.Keytab},
		"no AES key for old@":                 identity(kdc, "old", "-e", "arcfour-hmac"),
		"does not know the service":           {Principal: "ada", Keytab: ada.Keytab, ServiceName: "kafak"},
		`is for the service "http/localhost@`: {Principal: "ada", Keytab: ada.Keytab, ServiceName: "http"},
		"of type KEYRING are not supported":   {TicketCache: "KEYRING:persistent:0"},
		"is not a Kerberos ticket cache":      {TicketCache: kdc.Config},
		"belongs to ada@":                     {Principal: "bob", TicketCache: kdc.Kinit("ada", ada.Keytab)},
		"run kinit, or configure a keytab":    {},
	} {
		_, err := authenticate(t, as, a)
		wantError(t, err, cause)
	}
	running := must(NewInitiator(ada))
	must(connect(t, running, a))
	kdc.Stop()
	must(connect(t, running, a)) // succeeds without the KDC, because the ticket is cached
	_, err := authenticate(t, ada, a)
	wantError(t, err, "cannot reach a KDC")
	must(0, os.WriteFile(kdc.Config, []byte("[libdefaults]\ndns_lookup_kdc = no\ndefault_realm = "+testkdc.Realm), 0))
	_, err = authenticate(t, ada, a)
	wantError(t, err, "the realm has no KDC")
}

func TestRejectedTickets(t *testing.T) {
	kdc := testkdc.Start(t)
	a := must(NewAcceptor(identity(kdc, "kafka/localhost")))
	issued := must(must(NewInitiator(identity(kdc, "ada"))).obtain(address))
	// request returns an initial token. client and broker are the amounts by which their clocks are ahead of the KDC's.
	request := func(client, broker time.Duration, claimed string) []byte {
		x := &initiation{ticket: issued, authenticator: must(newAuthenticator(issued))}
		x.authenticator.CTime, x.authenticator.CName.NameString = x.authenticator.CTime.Add(client), []string{claimed}
		a.now = func() time.Time { return time.Now().Add(broker) }
		return must(x.request())
	}
	rejects := func(token []byte, cause string) {
		t.Helper()
		_, _, err := a.Accept()(token)
		wantError(t, err, cause)
	}
	rejects(request(48*time.Hour, 48*time.Hour, "ada"), "the ticket expired")
	rejects(request(time.Hour, 0, "ada"), "clocks of the client and the broker differ")
	rejects(request(-time.Hour, 0, "ada"), "clocks of the client and the broker differ")
	rejects(request(0, 0, "admin"), "does not belong to the ticket")
	rejects(make([]byte, maxTokenBytes+1), "larger than")
	token := request(0, 0, "ada")
	if _, _, err := a.Accept()(token); err != nil {
		t.Fatal(err)
	}
	rejects(token, "replay")
	rapid.Check(t, func(t *rapid.T) { // no variant of a used token is accepted, and none causes a panic
		changed := slices.Clone(token)
		changed[rapid.IntRange(0, len(token)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "byte")
		if _, _, err := a.Accept()(changed); err == nil {
			t.Error("a changed replay was accepted")
		}
	})
	a.defaultRealm = "OTHER"
	rejects(request(0, 0, "ada"), "DEFAULT matches only the realm OTHER")
}

func TestEveryTokenIsVerified(t *testing.T) {
	kdc := testkdc.Start(t)
	a := must(NewAcceptor(identity(kdc, "kafka/localhost")))
	issued := must(must(NewInitiator(identity(kdc, "ada"))).obtain(address))
	for target := range 4 { // AP-REQ, AP-REP, and the two wrap tokens
		broker, seen := a.Accept(), 0
		corrupt := func(token []byte) []byte {
			if len(token) > 0 {
				if seen++; seen-1 == target {
					token[len(token)-1]++
				}
			}
			return token
		}
		user, err := runExchange((&initiation{ticket: issued}).next, func(token []byte) ([]byte, string, error) {
			reply, user, err := broker(corrupt(token))
			return corrupt(reply), user, err
		})
		if user != "" || err == nil {
			t.Errorf("token %d was corrupt, but the result is %q, %v", target, user, err)
		}
	}
}

func TestKeyRotation(t *testing.T) {
	kdc := testkdc.Start(t)
	service, ada := identity(kdc, "kafka/localhost"), identity(kdc, "ada")
	a, running := must(NewAcceptor(service)), must(NewInitiator(ada))
	must(connect(t, running, a))
	rotated := kdc.Keytab(service.Principal)
	_, err := authenticate(t, ada, a)
	wantError(t, err, "export the keytab again")

	must(0, os.WriteFile(service.Keytab, []byte("half"), 0))
	wantError(t, a.Reload(), "not a keytab")
	must(connect(t, running, a))

	must(0, os.Rename(rotated, service.Keytab))
	for _, i := range []*Initiator{must(NewInitiator(ada)), running} { // the second has a ticket for the removed key
		for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
			if _, err := connect(t, i, a); err == nil {
				break
			} else if time.Now().After(deadline) {
				t.Fatal(err)
			}
		}
	}
}

func TestReplayCacheOutlastsTheClockSkew(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var cache replayCache
		now, admitted := time.Unix(0, 0), map[byte]time.Time{}
		for range 50 {
			now = now.Add(time.Duration(rapid.IntRange(0, 7).Draw(t, "minutes")) * time.Minute)
			id := rapid.ByteMax(5).Draw(t, "id")
			last, seen := admitted[id]
			err := cache.admit("ada", []byte{id}, now, 5*time.Minute)
			if !seen && err != nil || seen && now.Sub(last) <= 10*time.Minute && err == nil {
				t.Fatalf("last admitted %v ago: %v", now.Sub(last), err)
			} else if err == nil {
				admitted[id] = now
			}
		}
	})
}

func TestProfile(t *testing.T) {
	main, included := filepath.Join(t.TempDir(), "krb5.conf"), t.TempDir()
	write := func(path, text string) { must(0, os.WriteFile(path, []byte(text), 0o600)) }
	write(main, "\ufeffincludedir "+included+"\r\n[libdefaults]\r\n default_realm = LATER\r\n# rdns = false\r\n"+
		"[realms]\r\n A = {\r\n  v4 = {\r\n kdc = no\r\n }\r\n  kdc = one\r\n  kdc = two:89\r\n }\r\n"+
		"[domain_realm]\r\n .a.test = A\r\n b.a.test = B\r\n")
	write(filepath.Join(included, "a.rpmsave"), "[libdefaults]\ndefault_realm = BACKUP")
	write(filepath.Join(included, "site"), "[libdefaults]\ndefault_realm = A")
	t.Setenv("KRB5_CONFIG", main+".missing")
	t.Setenv("KAFKA_OPTS", "-Xmx1g -Djava.security.krb5.conf="+main)
	p := must(loadProfile())
	got := append(p.kdcs()["A"], p.defaultRealm(), p.realmOf("x.y.a.test"), p.realmOf("b.a.test"), p.realmOf("c.test"))
	if want := []string{"one:88", "two:89", "A", "A", "B", ""}; !slices.Equal(got, want) || !p.enabled("rdns") {
		t.Errorf("got %q, want %q", got, want)
	}
	write(main, "include "+main)
	_, err := loadProfile()
	wantError(t, err, "cycle")
}

func FuzzProfile(f *testing.F) {
	f.Add("[realms]\nA = {\nkdc = [::1]\n}\n}\ninclude x\n[")
	f.Fuzz(func(t *testing.T, text string) {
		p := &profile{values: map[string][]string{}}
		must(0, p.parse(text, func(string, bool) error { return nil }))
		if realms := len(p.kdcs()); realms > strings.Count(text, "kdc") {
			t.Errorf("%d realms have a KDC", realms)
		}
	})
}
