// Package origin adds the source of a property to the errors that its value causes.
package origin

import (
	"fmt"
	"regexp"
	"strings"
)

// Sources maps each property to the place where it was last set, such as "-X" or "--config client.properties, line 2".
type Sources map[string]string

var propertyName = regexp.MustCompile(`[a-z][a-z0-9]*(\.[a-z0-9]+)*`)

// Annotate prefixes an error with the source of the first property that its message names. If the message names no
// property that is set, Annotate uses the first fallback property that is set, and names that property too.
func (s Sources) Annotate(err error, fallbacks ...string) error {
	if err == nil {
		return nil
	}
	for _, name := range propertyName.FindAllString(err.Error(), -1) {
		// A name without a dot, such as acks, can also be an ordinary word of the message.
		if source, ok := s[name]; ok && strings.Contains(name, ".") {
			return fmt.Errorf("%s: %w", source, err)
		}
	}
	for _, name := range fallbacks {
		if source, ok := s[name]; ok {
			return fmt.Errorf("%w (%s is set by %s)", err, name, source)
		}
	}
	return err
}
