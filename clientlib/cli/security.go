package cli

import (
	"crypto/tls"
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/net/oauth"
	"odradek/net/secure"
)

// securityKey is a key of a client's security, under its name in Java; librdkafka has other names for some.
type securityKey struct{ name, rdkafka, doc string }

var securityKeys = []securityKey{
	{"sasl.jaas.config", "", `a login module of Kafka's with username="…" password="…"`},
	{"https.ca.location", "", "file with the certificates to trust at the identity provider; nothing: the system's"},
	{"sasl.login.callback.handler.class", "", "not needed; only Kafka's own is taken"},
	{"sasl.login.read.timeout.ms", "", "how long the identity provider may take to answer"},
	{"sasl.login.retry.backoff.max.ms", "", "longest pause after it has given no token"},
	{"sasl.login.retry.backoff.ms", "", "the first one"},
	{"sasl.oauthbearer.client.credentials.client.id", "sasl.oauthbearer.client.id", "who asks it for tokens"},
	{"sasl.oauthbearer.client.credentials.client.secret", "sasl.oauthbearer.client.secret",
		"its secret; better in a file, as sasl.password"},
	{"sasl.oauthbearer.jwt.retriever.class", "", "not needed; only those of client credentials and files are taken"},
	{"sasl.oauthbearer.method", "", "not needed: librdkafka's oidc"},
	{"sasl.oauthbearer.scope", "", "that is asked for"},
	{"sasl.oauthbearer.token.endpoint.url", "", "where tokens are got; file:/PATH: a file that holds one"},
	{"sasl.mechanism", "sasl.mechanisms", strings.Join(security.Mechanisms, ", ")},
	{"sasl.password", "", "of sasl.username; better in a file (--config, --password-file): others see a command line"},
	{"sasl.username", "", "who logs in"},
	{"security.protocol", "", "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"},
	{"ssl.cipher.suites", "", "of TLS 1.2"},
	{"ssl.enabled.protocols", "", "TLSv1.2,TLSv1.3"},
	{"ssl.endpoint.identification.algorithm", "", "https, or empty: the certificate may be for another name"},
	{"ssl.key.password", "", "of the key in ssl.keystore.location"},
	{"ssl.keystore.certificate.chain", "ssl.certificate.pem", "the client's certificate, in PEM"},
	{"ssl.keystore.key", "ssl.key.pem", "its key, in PEM"},
	{"ssl.keystore.location", "", "file with the client's certificate and key: PEM or PKCS #12"},
	{"ssl.keystore.password", "", "of that file"},
	{"ssl.keystore.type", "", "not needed: the file says what it is"},
	{"ssl.truststore.certificates", "ssl.ca.pem", "certificates to trust, in PEM"},
	{"ssl.truststore.location", "ssl.ca.location", "file with the certificates to trust: PEM or PKCS #12; nothing: the system's"},
	{"ssl.truststore.password", "", "of that file"},
	{"ssl.truststore.type", "", "not needed, likewise"},
	{"ssl.certificate.location", "", "file with the client's certificate alone, as librdkafka has it"},
	{"ssl.key.location", "", "file with its key alone"},
}

func securitySettings() []setting {
	var out []setting
	for _, k := range securityKeys {
		set := func(c *clientConfig, value string) error { c.security[k.name] = value; return nil }
		out = append(out, setting{k.name, k.doc, set})
		if k.rdkafka != "" {
			out = append(out, setting{k.rdkafka, "librdkafka's name of " + k.name, set})
		}
	}
	return out
}

func sorted(lists ...[]setting) []setting {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b setting) int { return strings.Compare(a.key, b.key) })
	return all
}

// shownAs is the key of a setting, as far as it matters whether its value is a password.
func shownAs(key string) *config.Key {
	if k, _ := config.Known(key); k != nil {
		return k
	}
	if key == "sasl.password" || strings.HasSuffix(key, ".secret") || strings.HasSuffix(key, ".pem") {
		return &config.Key{Name: key, Type: config.Password}
	}
	return &config.Key{Name: key, Type: config.String}
}

// shown is a setting as messages may repeat it.
func shown(key, value string) string {
	if shownAs(key).Type == config.Password {
		value = config.Hidden
	}
	return key + "=" + value
}

// secure makes of the keys of security what the client needs.
func (c *clientConfig) secure() error {
	get := func(key string) (string, bool) { value, ok := c.security[key]; return value, ok }
	protocol := config.Plaintext
	if name, given := get("security.protocol"); given {
		var ok bool
		if protocol, ok = config.ParseProtocol(name); !ok {
			return fmt.Errorf("-X security.protocol=%s: want PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", name)
		}
	}
	if protocol.SASL() {
		if err := c.readLogin(get); err != nil {
			return err
		}
	}
	if !protocol.TLS() {
		for _, k := range securityKeys { // who says PLAINTEXT himself may keep the others
			if _, given := get(k.name); given && c.security["security.protocol"] == "" {
				return fmt.Errorf("-X %s wants -X security.protocol=%s", k.name, map[bool]string{true: "SASL_SSL", false: "SSL"}[strings.HasPrefix(k.name, "sasl.")])
			}
		}
		return nil
	}
	if err := c.separateFiles(); err != nil {
		return err
	}
	asked, err := security.ReadTLS(get)
	if err != nil {
		return err
	}
	certificates, err := secure.Read(&asked)
	if err != nil {
		return err
	}
	c.client.TLS = certificates.Client("")
	c.client.TLS.ClientSessionCache = tls.NewLRUClientSessionCache(0)
	return nil
}

// separateFiles reads the certificate and its key where each has a file of its own, as librdkafka wants it.
func (c *clientConfig) separateFiles() error {
	for file, key := range map[string]string{"ssl.certificate.location": "ssl.keystore.certificate.chain", "ssl.key.location": "ssl.keystore.key"} { // any order: two files
		if path := c.security[file]; path != "" {
			text, err := readText(path, settingsMax)
			if err != nil {
				return fmt.Errorf("-X %s: %w", file, err)
			}
			c.security[key] = text
		}
	}
	return nil
}

// readLogin reads as whom the client logs in.
func (c *clientConfig) readLogin(get security.Lookup) error {
	if _, ok := get("sasl.mechanism"); !ok {
		return fmt.Errorf("-X sasl.mechanism is missing: want one of %s", strings.Join(security.Mechanisms, ", "))
	}
	login, err := security.ReadCredentials(get)
	if err != nil {
		return fmt.Errorf("-X %w", err)
	}
	if login.Missing() || c.passwordFile { // which is typed, and what a file of settings says may be old
		password, err := c.askPassword(login.User)
		if err != nil {
			return err
		}
		login.Tell(password)
	}
	c.client.Login = login
	return oauth.Equip(login) // once for all clients of a command
}
