package join

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/internal/base/aws/mskiam"
	"odradek/internal/base/input/jaasfile"
	"odradek/internal/base/input/origin"
	"odradek/internal/base/input/propertyfile"
	"odradek/internal/base/input/textfile"
	"odradek/net/sasl"
	"odradek/net/secure"
)

// Settings are the client settings, with the property names of Kafka's clients.
type Settings struct {
	File         string   // an optional client.properties
	Set          []string // key=value pairs that override the file
	PasswordFile string   // an optional file that contains only the password
	Timeout      time.Duration
}

// maxFileBytes bounds a settings file. Even one with embedded certificates has only a few kilobytes.
const maxFileBytes = 4 << 20

// clientKeys are the supported properties. librdkafkaAliases maps librdkafka's names for some of them.
var clientKeys = slices.Concat([]string{"sasl.jaas.config", "sasl.mechanism", "sasl.password", "sasl.username",
	"security.protocol", "sasl.kerberos.keytab", "sasl.kerberos.principal", "sasl.kerberos.service.name",
	"ssl.cipher.suites", "ssl.enabled.protocols", "ssl.endpoint.identification.algorithm", "ssl.key.password",
	"ssl.keystore.certificate.chain", "ssl.keystore.key", "ssl.keystore.location", "ssl.keystore.password",
	"ssl.keystore.type", "ssl.truststore.certificates", "ssl.truststore.location", "ssl.truststore.password",
	"ssl.truststore.type"}, security.ProviderKeys, security.AWSKeys)

var librdkafkaAliases = map[string]string{"sasl.mechanisms": "sasl.mechanism",
	"ssl.ca.location": "ssl.truststore.location",
	"ssl.ca.pem":      "ssl.truststore.certificates", "ssl.certificate.pem": "ssl.keystore.certificate.chain",
	"ssl.key.pem": "ssl.keystore.key"}

// NewClient returns a Client with the given settings.
func NewClient(s Settings) (*Client, error) {
	given, sources := map[string]string{}, origin.Sources{}
	if err := s.read(given, sources); err != nil {
		return nil, err
	}
	for _, text := range s.Set {
		key, value, ok := strings.Cut(text, "=")
		if !ok {
			return nil, fmt.Errorf("invalid -X %s; expected key=value", config.Legible(text))
		}
		if key = javaName(key); !slices.Contains(clientKeys, key) {
			return nil, fmt.Errorf("-X %s is not supported by doctor; the supported keys are %s", config.Legible(key),
				strings.Join(clientKeys, ", "))
		}
		given[key], sources[key] = value, "-X"
	}
	get := func(key string) (string, bool) { value, ok := given[key]; return value, ok }
	c := &Client{Timeout: s.Timeout}
	protocol, ok := config.ParseProtocol(given["security.protocol"])
	if !ok && given["security.protocol"] != "" {
		return nil, fmt.Errorf("%s: invalid security.protocol=%s; expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL",
			sources["security.protocol"], config.Legible(given["security.protocol"]))
	}
	if _, set := get("security.protocol"); !set && len(given) > 0 {
		return nil, sources.Annotate(fmt.Errorf("%s requires security.protocol=SASL_SSL, SASL_PLAINTEXT or SSL",
			slices.Sorted(maps.Keys(given))[0]))
	}
	if protocol.SASL() {
		if err := c.login(get, s.PasswordFile); err != nil {
			return nil, sources.Annotate(err, "sasl.mechanism", "security.protocol")
		}
	} else if s.PasswordFile != "" {
		return nil, fmt.Errorf("--password-file requires SASL; also set security.protocol=SASL_SSL, sasl.mechanism " +
			"and sasl.username")
	}
	if protocol.TLS() {
		tlsSettings, err := security.ReadTLS(get)
		if err != nil {
			return nil, sources.Annotate(err, "security.protocol")
		}
		certificates, err := secure.Read(&tlsSettings)
		if err != nil {
			return nil, sources.Annotate(err, "security.protocol")
		}
		c.TLS = certificates.Client("")
	}
	return c, nil
}

// javaName returns the Java client's name for a property.
func javaName(key string) string {
	if java, ok := librdkafkaAliases[key]; ok {
		return java
	}
	return key
}

// read copies the supported properties from the file into given, and their file and line into sources. It rejects a
// misspelled security property, because ignoring it could leave the connection unprotected.
func (s *Settings) read(given, sources map[string]string) error {
	if s.File == "" {
		return nil
	}
	text, err := textfile.ReadUnchecked(s.File, maxFileBytes)
	if err != nil {
		return fmt.Errorf("--config: %w", err)
	}
	list, err := propertyfile.Parse(text)
	if err != nil {
		return fmt.Errorf("--config %s: %w", s.File, err)
	}
	for _, p := range list {
		key := javaName(p.Key)
		if slices.Contains(clientKeys, key) {
			given[key] = propertyfile.Unquoted(key, p.Value)
			sources[key] = fmt.Sprintf("--config %s, line %d", s.File, p.Line)
		} else if k, _ := config.Known(key); k == nil {
			if near := config.Near(strings.ToLower(key), clientKeys); near != "" {
				return fmt.Errorf("--config %s, line %d: unknown security property %s: did you mean %s?", s.File,
					p.Line,
					config.Legible(key), near)
			}
		}
	}
	return nil
}

// login reads the client's SASL credentials.
func (c *Client) login(get security.Lookup, passwordFile string) error {
	get, err := jaasfile.WithClient(get, os.Getenv("KAFKA_OPTS"))
	if err != nil {
		return err
	}
	credentials, err := security.ReadCredentials(get)
	if err != nil {
		return err
	}
	if passwordFile != "" {
		text, err := textfile.Read(passwordFile, maxFileBytes)
		if err != nil {
			return fmt.Errorf("--password-file: %w", err)
		}
		if text = strings.TrimRight(text, "\n"); text == "" {
			return fmt.Errorf("--password-file %s is empty", passwordFile)
		}
		credentials.Tell(security.Secret(text))
	}
	if credentials.Missing() {
		return fmt.Errorf("no password is set for user %s; set sasl.password in the --config file, or use "+
			"--password-file", credentials.User)
	}
	c.Login = credentials
	if credentials.AWS != nil {
		return mskiam.Equip(credentials)
	}
	return sasl.Equip(credentials)
}
