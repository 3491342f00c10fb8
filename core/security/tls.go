// Package security parses the ssl.* and sasl.* properties, maps certificate names to users, and implements the SASL
// exchanges. It performs no I/O: net/secure reads the files and runs TLS. Start with Read and Login.
package security

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
)

// Secret is a string that is never printed, such as a password or a key.
type Secret string

func (Secret) String() string { return config.Hidden }

// GoString is what %#v prints.
func (Secret) GoString() string { return config.Hidden }

// Store is a keystore or truststore. It is either a file, or PEM data in the configuration itself.
type Store struct {
	Location     string
	Password     Secret
	KeyPassword  Secret
	Key          Secret // PEM
	Certificates Secret // PEM
}

// Set reports whether the store is configured.
func (s *Store) Set() bool { return s.Location != "" || s.Key != "" || s.Certificates != "" }

// ClientAuth determines whether clients must present a certificate.
type ClientAuth uint8

// The values of ssl.client.auth.
const (
	NoCertificate ClientAuth = iota
	Requested
	Required
)

// TLS holds the ssl.* properties.
type TLS struct {
	Keys         Store // the keystore
	Trusted      Store // the truststore
	ClientAuth   ClientAuth
	Least, Most  string   // the range of protocol versions
	CipherSuites []string // empty for the secure defaults
	AnyName      bool     // disables host name verification
	Names        NameRules
}

// Lookup returns the raw value of a key, and whether it is set.
type Lookup func(key string) (value string, ok bool)

func (l Lookup) text(key, fallback string) string {
	if value, ok := l(key); ok {
		return strings.TrimSpace(value)
	}
	return fallback
}

// keyErr returns a config.KeyError.
func keyErr(key, format string, args ...any) error {
	return &config.KeyError{Key: key, Err: fmt.Errorf(format, args...)}
}

// unsupportedKeys lists Kafka's properties that delegate TLS to a Java class.
var unsupportedKeys = []string{"ssl.engine.factory.class", "ssl.provider", "security.providers"}

var versions = []string{"TLSv1.2", "TLSv1.3"}

// ReadTLS reads the ssl.* properties.
func ReadTLS(get Lookup) (TLS, error) {
	for _, key := range unsupportedKeys {
		if get.text(key, "") != "" {
			return TLS{}, keyErr(key, "%s specifies a Java class, which Odradek cannot run: remove the key", key)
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
			return t, keyErr(of.inline, "%s and %s are both set: remove one of them", of.location, of.inline)
		}
	}
	if (t.Keys.Key == "") != (t.Keys.Certificates == "") {
		return t, keyErr("ssl.keystore.key",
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
	if err := t.limitVersionsToSuites(); err != nil {
		return t, err
	}
	switch algorithm := get.text("ssl.endpoint.identification.algorithm", "https"); strings.ToLower(algorithm) {
	case "https":
	case "", "none": // librdkafka uses "none"
		t.AnyName = true
	default:
		return t, keyErr("ssl.endpoint.identification.algorithm",
			"ssl.endpoint.identification.algorithm must be https, or empty to disable hostname verification, not %q",
			algorithm)
	}
	return t, nil
}

// tls13Suites lists the cipher suites of TLS 1.3.
var tls13Suites = []string{"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"}

// countTLS13Suites returns the number of configured TLS 1.3 cipher suites.
func (t *TLS) countTLS13Suites() (n int) {
	for _, suite := range t.CipherSuites {
		if slices.Contains(tls13Suites, suite) {
			n++
		}
	}
	return n
}

// limitVersionsToSuites disables a TLS version for which no cipher suite is configured, like Java.
func (t *TLS) limitVersionsToSuites() error {
	latest := t.countTLS13Suites()
	switch {
	case len(t.CipherSuites) == 0:
	case latest == 0:
		t.Most = versions[0]
	case latest == len(t.CipherSuites):
		t.Least = versions[1]
	}
	if t.Least > t.Most {
		return keyErr("ssl.cipher.suites", "ssl.cipher.suites contains no cipher suite for the versions in "+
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
	var enabled []string
	for version := range strings.SplitSeq(list, ",") {
		version = strings.TrimSpace(version)
		if !slices.Contains(versions, version) {
			return keyErr("ssl.enabled.protocols",
				"ssl.enabled.protocols: unsupported version %q: use one or more of %s", version, strings.Join(versions,
					", "))
		}
		enabled = append(enabled, version)
	}
	t.Least, t.Most = slices.Min(enabled), slices.Max(enabled)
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
		return keyErr("ssl.client.auth", "ssl.client.auth must be required, requested or none, not %q", value)
	}
	if t.ClientAuth != NoCertificate && !t.Trusted.Set() {
		return keyErr("ssl.client.auth", "ssl.client.auth=%s requires ssl.truststore.location: without a truststore, "+
			"a certificate from any public CA would be accepted", value)
	}
	return nil
}
