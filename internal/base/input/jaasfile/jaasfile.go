// Package jaasfile reads the JAAS file that KAFKA_OPTS names, as Kafka's scripts and images do.
package jaasfile

import (
	"fmt"
	"net/url"
	"runtime"
	"strings"

	"odradek/core/security"
	"odradek/internal/base/input/lazyregexp"
	"odradek/internal/base/input/textfile"
)

const sizeLimit = 1 << 20

// option matches the system property. A second = makes Java ignore its other JAAS files.
var option = lazyregexp.New(`-Djava\.security\.auth\.login\.config==?(?:"([^"]*)"|'([^']*)'|([^\s"']*))`)

// Path returns the file that a value of KAFKA_OPTS names, or "". As in Java, the last option applies.
func Path(kafkaOpts string) string {
	all := option().FindAllStringSubmatch(kafkaOpts, -1)
	if all == nil {
		return ""
	}
	path := strings.Join(all[len(all)-1][1:], "")
	if u, err := url.Parse(path); err == nil && u.Scheme == "file" {
		return textfile.PathOfURL(u, runtime.GOOS)
	}
	return path
}

// Read returns the sections of a JAAS file.
func Read(path string) ([]security.JaasSection, error) {
	text, err := textfile.ReadUnchecked(path, sizeLimit)
	if err != nil {
		return nil, fmt.Errorf("the JAAS file in KAFKA_OPTS: %w", err)
	}
	sections, err := security.SplitJaasFile(text)
	if line := security.InvalidJaasLine(text); line > 0 {
		err = fmt.Errorf("line %d: %w", line, textfile.ErrInvalid)
	}
	if err != nil {
		return nil, fmt.Errorf("the JAAS file in KAFKA_OPTS: %s: %w", path, err)
	}
	return sections, nil
}

// WithClient returns a lookup in which the file's KafkaClient section is the default of sasl.jaas.config.
// It does not read the file if the client's properties already contain credentials.
func WithClient(get security.Lookup, kafkaOpts string) (security.Lookup, error) {
	const key = "sasl.jaas.config"
	path := Path(kafkaOpts)
	for _, own := range []string{key, "sasl.username", "sasl.oauthbearer.client.credentials.client.id",
		"sasl.oauthbearer.client.id", "sasl.kerberos.keytab"} {
		if _, set := get(own); set {
			return get, nil
		}
	}
	if endpoint, _ := get("sasl.oauthbearer.token.endpoint.url"); path == "" || strings.HasPrefix(endpoint, "file:") {
		return get, nil
	}
	sections, err := Read(path)
	for _, s := range sections {
		if s.Name == "KafkaClient" {
			return func(name string) (string, bool) {
				if name == key {
					return string(s.Modules), true
				}
				return get(name)
			}, nil
		}
	}
	return get, err
}
