// Package security holds what protects connections, as far as it is pure: what the keys ssl.… and sasl.… ask for, names of certificates, logins. net/secure has the files and TLS.
package security

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
)

// Secret is a text that is never printed: a password, a key.
type Secret string

func (Secret) String() string { return config.Hidden }

// GoString is what %#v prints.
func (Secret) GoString() string { return config.Hidden }

// Store is where a private key with its certificates lies, or certificates that vouch for others: in a file, or in PEM in the configuration itself.
type Store struct {
	Location     string
	Password     Secret
	KeyPassword  Secret
	Key          Secret // PEM
	Certificates Secret // PEM
}

// Set reports whether anything is there.
func (s *Store) Set() bool { return s.Location != "" || s.Key != "" || s.Certificates != "" }

// ClientAuth says whether clients show a certificate.
type ClientAuth uint8

// The values of ssl.client.auth.
const (
	NoCertificate ClientAuth = iota
	Requested
	Required
)

// TLS is what the keys ssl.… say.
type TLS struct {
	Keys         Store // who we are
	Trusted      Store // who vouches for others
	ClientAuth   ClientAuth
	Least, Most  string   // version
	CipherSuites []string // of TLS 1.2; none: the safe ones
	AnyName      bool     // a server's certificate may be for another host
	Names        NameRules
}

// Lookup returns the value of a key as it was given; ok is false if it was not.
type Lookup func(key string) (value string, ok bool)

func (l Lookup) text(key, without string) string {
	if value, ok := l(key); ok {
		return strings.TrimSpace(value)
	}
	return without
}

// wrong is an error that knows its key.
func wrong(key, format string, args ...any) error {
	return &config.KeyError{Key: key, Err: fmt.Errorf(format, args...)}
}

// refused are keys of Kafka's that would have a class of its own, or of Java's, do the work.
var refused = []string{"ssl.engine.factory.class", "ssl.provider", "security.providers"}

var versions = []string{"TLSv1.2", "TLSv1.3"}

// ReadTLS reads the keys ssl.….
func ReadTLS(get Lookup) (TLS, error) {
	for _, key := range refused {
		if get.text(key, "") != "" {
			return TLS{}, wrong(key, "%s specifies a Java class, which Odradek cannot run: remove the key", key)
		}
	}
	t := TLS{
		Keys: Store{Location: get.text("ssl.keystore.location", ""), Password: get.secret("ssl.keystore.password"), KeyPassword: get.secret("ssl.key.password"),
			Key: get.secret("ssl.keystore.key"), Certificates: get.secret("ssl.keystore.certificate.chain")},
		Trusted: Store{Location: get.text("ssl.truststore.location", ""), Password: get.secret("ssl.truststore.password"), Certificates: get.secret("ssl.truststore.certificates")},
	}
	for _, of := range []struct{ what, location, inline string }{
		{"ssl.keystore", "ssl.keystore.location", "ssl.keystore.key"}, {"ssl.truststore", "ssl.truststore.location", "ssl.truststore.certificates"}} {
		if get.text(of.location, "") != "" && get.text(of.inline, "") != "" {
			return t, wrong(of.inline, "%s and %s are both set: remove one of them", of.location, of.inline)
		}
	}
	if (t.Keys.Key == "") != (t.Keys.Certificates == "") {
		return t, wrong("ssl.keystore.key",
			"ssl.keystore.key and ssl.keystore.certificate.chain must be set together, but only one of them is set")
	}
	if err := t.readVersions(get.text("ssl.enabled.protocols", "")); err != nil {
		return t, err
	}
	if list := get.text("ssl.cipher.suites", ""); list != "" {
		for suite := range strings.SplitSeq(list, ",") {
			t.CipherSuites = append(t.CipherSuites, strings.TrimSpace(suite))
		}
	}
	if err := t.boundBySuites(); err != nil {
		return t, err
	}
	switch algorithm := get.text("ssl.endpoint.identification.algorithm", "https"); strings.ToLower(algorithm) {
	case "https":
	case "", "none": // librdkafka's word for it
		t.AnyName = true
	default:
		return t, wrong("ssl.endpoint.identification.algorithm",
			"ssl.endpoint.identification.algorithm must be https, or empty to disable hostname verification, not %q",
			algorithm)
	}
	return t, nil
}

// latestSuites are those of TLS 1.3.
var latestSuites = []string{"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"}

// latest is how many suites of TLS 1.3 are named.
func (t *TLS) latest() (n int) {
	for _, suite := range t.CipherSuites {
		if slices.Contains(latestSuites, suite) {
			n++
		}
	}
	return n
}

// boundBySuites leaves out the version of which no suite is named, as Java does.
func (t *TLS) boundBySuites() error {
	latest := t.latest()
	switch {
	case len(t.CipherSuites) == 0:
	case latest == 0:
		t.Most = versions[0]
	case latest == len(t.CipherSuites):
		t.Least = versions[1]
	}
	if t.Least > t.Most {
		return wrong("ssl.cipher.suites", "ssl.cipher.suites contains no cipher suite for the versions in "+
			"ssl.enabled.protocols: change or remove one of the two keys")
	}
	return nil
}

func (l Lookup) secret(key string) Secret { return Secret(l.text(key, "")) }

func (t *TLS) readVersions(list string) error {
	t.Least, t.Most = versions[0], versions[len(versions)-1]
	if list == "" {
		return nil
	}
	var on []string
	for version := range strings.SplitSeq(list, ",") {
		version = strings.TrimSpace(version)
		if !slices.Contains(versions, version) {
			return wrong("ssl.enabled.protocols",
				"ssl.enabled.protocols: unsupported version %q: use one or more of %s", version, strings.Join(versions,
					", "))
		}
		on = append(on, version)
	}
	t.Least, t.Most = slices.Min(on), slices.Max(on)
	return nil
}

func (t *TLS) readClientAuth(value string) error {
	switch strings.ToLower(value) {
	case "none":
	case "requested":
		t.ClientAuth = Requested
	case "required":
		t.ClientAuth = Required
	default:
		return wrong("ssl.client.auth", "ssl.client.auth must be required, requested or none, not %q", value)
	}
	if t.ClientAuth != NoCertificate && !t.Trusted.Set() {
		return wrong("ssl.client.auth", "ssl.client.auth=%s requires ssl.truststore.location: without a truststore, "+
			"a certificate from any public CA would be accepted", value)
	}
	return nil
}
