package settings

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/internal/input/lazyregexp"
	"odradek/internal/input/textfile"
)

// others match the variables, without KAFKA_, of Kafka's start scripts and images, and those by
// which Kubernetes tells of a service whose name begins with kafka.
var (
	others  = lazyregexp.New(`(^|_)(OPTS|HOME|VERSION|DEBUG)$|^(LOG4J|JMX|GC|DEBUG|HEAP|JVM|RUN)_`)
	service = lazyregexp.New(`(^|_)SERVICE_(HOST|PORT)(_|$)|(^|_)PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$`)
	link    = lazyregexp.New(`^(tcp|udp|sctp)://`)
)

// ofOthers reports whether a variable is plainly not the configuration of a node.
func ofOthers(rest, value string) bool {
	return others().MatchString(rest) || service().MatchString(rest) ||
		strings.HasSuffix(rest, "PORT") && link().MatchString(value)
}

// secretsDir is where Kafka's image looks for the files that its variables name.
const secretsDir = "/etc/kafka/secrets"

// secretFile is a variable of Kafka's image that names a file, and the key that it gives.
type secretFile struct{ variable, key string }

// secretFiles are all of them. A password is what the file holds.
var secretFiles = []secretFile{
	{"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location"},
	{"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password"},
	{"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password"},
	{"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location"},
	{"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password"},
}

func ofSecrets(variable string) bool {
	return slices.ContainsFunc(secretFiles, func(f secretFile) bool { return f.variable == variable })
}

// secrets takes the stores that variables of Kafka's image name. As there they count where a
// listener speaks TLS; the keys themselves, given at another place than the file, come before them.
func (s *Settings) secrets(environ []string, ofFile int, dir string) error {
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
	s.Given = slices.Insert(s.Given, ofFile, found...)
	return nil
}

// secretMax bounds a file with a password.
const secretMax = 64 << 10

// readSecret reads a file that holds a password and nothing else.
func readSecret(path string) (string, error) {
	text, err := textfile.Read(path, secretMax)
	return strings.TrimSpace(text), err
}

// checkEmpty refuses an authorizer that a variable gives as empty, or that --set takes back: mostly
// a variable of somebody's script is not set, and everybody could do everything.
func (s *Settings) checkEmpty() error {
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
