package cli

import (
	"crypto/tls"
	"fmt"
	"os"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/internal/base/aws/mskiam"
	"odradek/internal/base/input/jaasfile"
	"odradek/internal/base/input/origin"
	"odradek/internal/base/input/textfile"
	"odradek/net/sasl"
	"odradek/net/secure"
)

// securityKey is a client security property with its Java name and, if it differs, its librdkafka name.
type securityKey struct{ name, rdkafka, doc string }

var securityKeys = []securityKey{
	{"sasl.jaas.config", "", `JAAS configuration: a Kafka login module with username="…" password="…"`},
	{"https.ca.location", "",
		"file with the CA certificates of the identity provider (default: the system trust store)"},
	{"sasl.aws.credentials", "", "source of the AWS keys for IAM authentication: env, file:PATH, web-identity, " +
		"container or instance (default: selected by the AWS_* variables)"},
	{"sasl.aws.region", "", "AWS region for IAM authentication (default: from the broker's host name, or AWS_REGION)"},
	{"sasl.client.callback.handler.class", "",
		"client callback handler class; you can omit this property, and only Amazon MSK's IAM classes have an effect"},
	{"sasl.kerberos.keytab", "", "Kerberos keytab file (default: use the ticket cache of kinit)"},
	{"sasl.kerberos.principal", "", "Kerberos principal of the client"},
	{"sasl.kerberos.service.name", "", "first component of the brokers' Kerberos principals (default: kafka)"},
	{"sasl.login.callback.handler.class", "",
		"login callback handler class; you can omit this property, and only Kafka's built-in class and Amazon " +
			"MSK's IAM class are accepted"},
	{"sasl.login.read.timeout.ms", "",
		"maximum time to wait for a response from the OAuth identity provider, in milliseconds"},
	{"sasl.login.retry.backoff.max.ms", "", "maximum delay between retries of an OAuth token request, in milliseconds"},
	{"sasl.login.retry.backoff.ms", "", "initial delay between retries of an OAuth token request, in milliseconds"},
	{"sasl.oauthbearer.audience", "",
		"audience to specify in OAuth token requests; some providers, such as Auth0, require it"},
	{"sasl.oauthbearer.client.credentials.client.id", "sasl.oauthbearer.client.id",
		"OAuth client ID for token requests"},
	{"sasl.oauthbearer.client.credentials.client.secret", "sasl.oauthbearer.client.secret",
		"OAuth client secret; set it in a file (--config) to keep it off the command line"},
	{"sasl.oauthbearer.extensions", "", "SASL extensions to send with the OAuth token, as NAME=VALUE,NAME=VALUE"},
	{"sasl.oauthbearer.jwt.retriever.class", "",
		"class that obtains OAuth tokens; you can omit this property, and only Kafka's built-in client credentials " +
			"and file classes are accepted"},
	{"sasl.oauthbearer.method", "", "how the client obtains OAuth tokens; you can omit this property, but the value " +
		"oidc is accepted so that librdkafka configurations work"},
	{"sasl.oauthbearer.scope", "", "OAuth scope to request"},
	{"sasl.oauthbearer.token.endpoint.url", "",
		"URL of the OAuth token endpoint, or file:/PATH for a file that contains a token"},
	{"sasl.mechanism", "sasl.mechanisms", "SASL mechanism: " + strings.Join(security.ClientMechanisms(), ", ")},
	{"sasl.password", "",
		"SASL password; prefer --config or --password-file, because other users can see command lines"},
	{"sasl.username", "", "SASL user name"},
	{"security.protocol", "", "protocol for broker connections: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"},
	{"ssl.cipher.suites", "", "cipher suites to allow with TLS 1.2"},
	{"ssl.enabled.protocols", "", "TLS versions to allow: TLSv1.2,TLSv1.3"},
	{"ssl.endpoint.identification.algorithm", "",
		"set to https to verify the broker's host name against its certificate, or to an empty value to " +
			"disable the check"},
	{"ssl.key.password", "", "password of the private key in ssl.keystore.location"},
	{"ssl.keystore.certificate.chain", "ssl.certificate.pem", "client certificate chain, as PEM text"},
	{"ssl.keystore.key", "ssl.key.pem", "client private key, as PEM text"},
	{"ssl.keystore.location", "", "file with the client certificate and private key, in PEM or PKCS #12 format"},
	{"ssl.keystore.password", "", "password of the file in ssl.keystore.location"},
	{"ssl.keystore.type", "",
		"format of the keystore file; you can omit this property, because the client detects the format"},
	{"ssl.truststore.certificates", "ssl.ca.pem", "trusted CA certificates, as PEM text"},
	{"ssl.truststore.location", "ssl.ca.location",
		"file with the trusted CA certificates, in PEM or PKCS #12 format (default: the system trust store)"},
	{"ssl.truststore.password", "", "password of the file in ssl.truststore.location"},
	{"ssl.truststore.type", "",
		"format of the truststore file; you can omit this property, because the client detects the format"},
	{"ssl.certificate.location", "",
		"file that contains the client certificate without its private key (librdkafka property)"},
	{"ssl.key.location", "",
		"file that contains the client's private key without the certificate (librdkafka property)"},
}

func securitySettings() []setting {
	var out []setting
	for _, k := range securityKeys {
		set := func(c *clientConfig, value string) error { c.security[k.name] = value; return nil }
		out = append(out, setting{k.name, k.doc, set})
		if k.rdkafka != "" {
			out = append(out, setting{k.rdkafka, "librdkafka alias for " + k.name, set})
		}
	}
	return out
}

func sortedSettings(lists ...[]setting) []setting {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b setting) int { return strings.Compare(a.key, b.key) })
	return all
}

// keyForDisplay returns a config key for a setting. Only the key's type is used: it determines whether the value is
// hidden.
func keyForDisplay(key string) *config.Key {
	if k, _ := config.Known(key); k != nil {
		return k
	}
	if key == registryUserKey || strings.HasSuffix(key, ".password") || strings.HasSuffix(key, ".secret") ||
		strings.HasSuffix(key, ".pem") {
		return &config.Key{Name: key, Type: config.Password}
	}
	return &config.Key{Name: key, Type: config.String}
}

// redactedSetting formats a setting for messages, and hides a secret value.
func redactedSetting(key, value string) string {
	if keyForDisplay(key).Type == config.Password {
		value = config.Hidden
	}
	return key + "=" + value
}

// secure builds the client's TLS and SASL configuration from the security properties.
func (c *clientConfig) secure(sources origin.Sources) error {
	get := func(key string) (string, bool) { value, ok := c.security[key]; return value, ok }
	protocol := config.Plaintext
	if name, given := get("security.protocol"); given {
		var ok bool
		if protocol, ok = config.ParseProtocol(name); !ok {
			return fmt.Errorf("invalid client property security.protocol=%s: expected PLAINTEXT, SSL, "+
				"SASL_PLAINTEXT or SASL_SSL", config.Legible(name))
		}
	}
	if protocol.SASL() {
		if err := c.readCredentials(get); err != nil {
			return err
		}
	}
	if !protocol.TLS() {
		for _, k := range securityKeys { // allowed if security.protocol was set explicitly
			if _, given := get(k.name); given && c.security["security.protocol"] == "" {
				return fmt.Errorf("client property %s requires security.protocol=%s", k.name,
					map[bool]string{true: "SASL_SSL", false: "SSL"}[strings.HasPrefix(k.name, "sasl.")])
			}
		}
		return nil
	}
	if err := c.separateFiles(sources); err != nil {
		return err
	}
	tlsSettings, err := security.ReadTLS(get)
	if err != nil {
		return err
	}
	certificates, err := secure.Read(&tlsSettings)
	if err != nil {
		return err
	}
	c.client.TLS = certificates.Client("")
	c.client.TLS.ClientSessionCache = tls.NewLRUClientSessionCache(0)
	return nil
}

// separateFiles reads the certificate and the private key from separate files, as librdkafka configures them.
func (c *clientConfig) separateFiles(sources origin.Sources) error {
	for file, key := range map[string]string{"ssl.certificate.location": "ssl.keystore.certificate.chain", "ssl.key.location": "ssl.keystore.key"} { // any order: two files
		if path := c.security[file]; path != "" {
			text, err := textfile.ReadUnchecked(path, settingsMax) // Text around a PEM block is a comment.
			if err != nil {
				return fmt.Errorf("client property %s: %w", file, err)
			}
			c.security[key] = text
			sources[key] = sources[file] + " (" + file + ")"
		}
	}
	return nil
}

// readCredentials reads the SASL credentials.
func (c *clientConfig) readCredentials(get security.Lookup) error {
	if _, ok := get("sasl.mechanism"); !ok && c.security["sasl.kerberos.service.name"] == "" &&
		!strings.Contains(c.security["sasl.jaas.config"], "Krb5LoginModule") {
		return fmt.Errorf("client property sasl.mechanism is missing: set it to one of %s",
			strings.Join(security.ClientMechanisms(), ", "))
	}
	get, err := jaasfile.WithClient(get, os.Getenv("KAFKA_OPTS"))
	if err != nil {
		return err
	}
	credentials, err := security.ReadCredentials(get)
	if err != nil {
		return fmt.Errorf("client property %w", err)
	}
	if credentials.Missing() || c.passwordFile { // --password-file overrides the properties file
		password, err := c.askPassword(credentials.User)
		if err != nil {
			return err
		}
		credentials.Tell(password)
	}
	c.client.Login = credentials
	if credentials.AWS != nil {
		return mskiam.Equip(credentials)
	}
	err = sasl.Equip(credentials) // once, shared by all clients of the command
	if path := c.security["https.ca.location"]; err != nil && path != "" && strings.Contains(err.Error(), path) {
		// The original message calls the file a trust store.
		return fmt.Errorf("client property https.ca.location: %w", err)
	}
	return err
}
