package settings

import (
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/internal/base/input/jaasfile"
)

const jaasKey = "sasl.jaas.config"

// addJaasFile converts the server sections of the JAAS file to the equivalent sasl.jaas.config properties, with the
// same precedence as in Kafka. If it cannot use the file, it records the reason instead of failing, because the node
// may not need the file.
func (s *Settings) addJaasFile() {
	if s.jaasPath == "" {
		return
	}
	if origin := s.Origin(jaasKey); origin != "" {
		s.JaasSkipped = "the JAAS file in KAFKA_OPTS is not read, because " + origin + " sets " + jaasKey
		return
	}
	sections, err := jaasfile.Read(s.jaasPath)
	if err != nil {
		s.JaasSkipped = err.Error()
		return
	}
	var entries []Given
	for _, section := range sections {
		key := jaasKey
		if listener, ok := strings.CutSuffix(section.Name, ".KafkaServer"); ok {
			key = config.ListenerPrefix(listener) + jaasKey
		} else if section.Name != "KafkaServer" {
			continue
		}
		entry := config.Entry{Key: key, Value: string(section.Modules)}
		entries = append(entries, Given{entry, s.jaasPath + ", section " + config.Legible(section.Name)})
	}
	if entries == nil {
		s.JaasSkipped = "the JAAS file in KAFKA_OPTS, " + s.jaasPath + ", has no KafkaServer section"
	}
	s.Given = slices.Insert(s.Given, 0, entries...)
}
