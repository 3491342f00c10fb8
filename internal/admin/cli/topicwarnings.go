package cli

import (
	"strconv"
	"strings"

	"odradek/clientlib"
)

// warnOfCreationMistakes warns about valid arguments of topic create that were probably meant differently.
func (s *session) warnOfCreationMistakes(names []string, configs []clientlib.ConfigValue) {
	for _, name := range names[1:] {
		if strings.Contains(name, "=") || strings.Trim(name, "0123456789") == "" {
			s.say("odradek: warning: %s is read as a topic name: use -p for partitions, and -c for a config", name)
		}
	}
	seen := map[string]string{}
	for _, c := range configs {
		if earlier, ok := seen[c.Name]; ok && earlier != c.Value {
			s.say("odradek: warning: -c sets %s twice; using the last value, %s", c.Name, c.Value)
		}
		seen[c.Name] = c.Value
	}
	if ms, err := strconv.Atoi(seen["retention.ms"]); err == nil && ms > 0 && ms < 1000 {
		s.say("odradek: warning: retention.ms=%d is less than a second: for days, write retention.ms=%[1]dd", ms)
	}
}
