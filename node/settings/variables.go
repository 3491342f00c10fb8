package settings

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/internal/base/input/lazyregexp"
	"odradek/internal/base/input/textfile"
)

// These patterns match variable names, without KAFKA_, that are not node properties: those of Kafka's start scripts and
// images, and those that Kubernetes sets for a service whose name starts with kafka.
var (
	scriptVariable  = lazyregexp.New(`(^|_)(OPTS|HOME|VERSION|DEBUG)$|^(LOG4J|JMX|GC|DEBUG|HEAP|JVM|RUN)_`)
	serviceVariable = lazyregexp.New(`(^|_)SERVICE_(HOST|PORT)(_|$)|(^|_)PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$`)
	serviceLink     = lazyregexp.New(`^(tcp|udp|sctp)://`)
)

// isUnrelated reports whether a variable is clearly not a node property.
func isUnrelated(rest, value string) bool {
	return scriptVariable().MatchString(rest) || serviceVariable().MatchString(rest) ||
		strings.HasSuffix(rest, "PORT") && serviceLink().MatchString(value)
}

// secretsDir is where Kafka's container image looks for the files that its variables name.
const secretsDir = "/etc/kafka/secrets"

// secretFile maps a variable of Kafka's container image, which names a file, to a property.
type secretFile struct{ variable, key string }

// secretFiles lists those variables. For a password property, the value is the content of the file.
var secretFiles = []secretFile{
	{"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location"},
	{"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password"},
	{"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password"},
	{"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location"},
	{"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password"},
}

func isSecretVariable(variable string) bool {
	return slices.ContainsFunc(secretFiles, func(f secretFile) bool { return f.variable == variable })
}

// applySecretFiles applies the keystore and truststore variables of Kafka's container image. As in that image, they
// apply only if a listener uses TLS. They override the configuration file, but not properties from other sources.
func (s *Settings) applySecretFiles(environ []string, fileEntries int, dir string) error {
	if !slices.ContainsFunc(s.Given, func(g Given) bool {
		return (g.Key == "listeners" || g.Key == "advertised.listeners" || g.Key == "listener.security.protocol.map") &&
			strings.Contains(strings.ToUpper(g.Value), "SSL")
	}) {
		return nil
	}
	var found []Given
	for _, f := range secretFiles {
		i := slices.IndexFunc(environ, func(variable string) bool {
			return strings.HasPrefix(variable, f.variable+"=")
		})
		if i < 0 {
			continue
		}
		_, name, _ := strings.Cut(environ[i], "=")
		if strings.TrimSpace(name) == "" {
			return fmt.Errorf("%s is empty; set it to the name of a file in %s, or unset the variable", f.variable, dir)
		}
		value := filepath.Join(dir, strings.TrimSpace(name))
		if strings.HasSuffix(f.key, ".password") {
			text, err := readSecret(value)
			if err != nil {
				return fmt.Errorf("%s: %w", f.variable, err)
			}
			value = text
		}
		found = append(found, Given{config.Entry{Key: f.key, Value: value}, f.variable})
		s.Ignored = slices.DeleteFunc(s.Ignored, func(ignored string) bool {
			return strings.HasPrefix(ignored, f.variable)
		})
	}
	s.Given = slices.Insert(s.Given, fileEntries, found...)
	return nil
}

// maxSecretBytes bounds a password file.
const maxSecretBytes = 64 << 10

// readSecret reads a file that contains only a password.
func readSecret(path string) (string, error) {
	text, err := textfile.Read(path, maxSecretBytes)
	return strings.TrimSpace(text), err
}

// checkEmptyAuthorizer rejects an authorizer that an environment variable sets to empty, or that --set clears. The
// usual cause is an unset variable in a script, and the result would give everyone full access.
func (s *Settings) checkEmptyAuthorizer() error {
	const key = "authorizer.class.name"
	before := ""
	for _, g := range s.Given {
		if g.Key != key {
			continue
		}
		if g.Value == "" && (strings.HasPrefix(g.Origin, "KAFKA_") || g.Origin == bySet && before != "") {
			return fmt.Errorf("%s: %s is empty, which would give all principals all permissions; set it to %s, or "+
				"remove the setting",
				g.Origin, key, config.StandardAuthorizer)
		}
		before = g.Value
	}
	return nil
}
