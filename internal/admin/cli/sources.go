package cli

import (
	"errors"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/origin"
)

const (
	bootstrapKey  = "bootstrap.servers"
	flagSource    = "-X"
	profileSource = "profile " // followed by the name of the profile
)

// givenSetting is a client property as key=value, and the flag or the file and line that set it.
type givenSetting struct{ text, source string }

// invalid returns the error for an invalid value. shown is the property with any password hidden.
func (g givenSetting) invalid(shown string, err error) error {
	if errors.Is(err, strconv.ErrSyntax) {
		err = errors.New("expected a non-negative integer")
	} else if errors.Is(err, strconv.ErrRange) {
		err = errors.New("the number is too large")
	}
	if g.source == flagSource {
		return usagef("-X %s: %w", shown, err)
	}
	return usagef("%s: %s: %w", g.source, shown, err)
}

// fileSettings is the content of a command's client properties files.
type fileSettings struct {
	given   []givenSetting // supported properties
	ignored []string       // keys that the CLI does not use
	sources origin.Sources // the source of each property, by its Java name
}

func (s *fileSettings) add(text, source string) {
	s.given = append(s.given, givenSetting{text, source})
	key, _, _ := strings.Cut(text, "=")
	for _, k := range securityKeys {
		if k.rdkafka == key {
			key = k.name
		}
	}
	s.sources[key] = source
}

// parse applies the files and then the values of -X. It also records the source of the bootstrap brokers.
func (s *fileSettings) parse(cmd *cobra.Command, overrides []string, name string, p profile) (*clientConfig, error) {
	for _, text := range overrides {
		s.add(text, flagSource)
	}
	switch {
	case cmd.Flags().Changed("bootstrap"):
		s.sources[bootstrapKey] = "--bootstrap"
	case p.Bootstrap != "":
		path, _ := profilesPath()
		s.sources[bootstrapKey] = profileSource + name + " in " + path
	case s.sources[bootstrapKey] != "":
	case name != "": // Without this check, the command would connect to a different cluster.
		return nil, usagef("profile %s has no brokers: set bootstrap.servers in %s", name, p.Config)
	case os.Getenv(bootstrapVariable) != "":
		s.sources[bootstrapKey] = bootstrapVariable
	}
	return parseSettings(s.given)
}
