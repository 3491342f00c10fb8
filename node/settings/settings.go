// Package settings gathers a node's configuration from where people write it: a server.properties, KAFKA_* variables of the environment, --set. It knows of
// each entry where it was given; what the entries mean is core/config's.
package settings

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/security"
	"odradek/internal/base/input/jaasfile"
	"odradek/internal/base/input/propertyfile"
	"odradek/internal/base/input/textfile"
)

// Sources are the places to look, the later ones of greater weight: the file, the environment, --set.
type Sources struct {
	File    string   // path of a server.properties; empty: none
	Environ []string // NAME=value
	Set     []string // key=value
}

// Given is one entry and where it was given.
type Given struct {
	config.Entry
	Origin string // such as server.properties:12, KAFKA_NUM_PARTITIONS, --set
}

// Settings are all entries by rising weight: of a key, the last counts.
type Settings struct {
	Given     []Given
	ClusterID string   // CLUSTER_ID of the environment: of a directory that is new
	Ignored   []string // KAFKA_* variables that name no key of Kafka's
	Twice     []string // keys that the file gives two values, and where the later one stands
	// LostBackslash lists the keys, with their lines, from whose values the file format has removed a backslash.
	LostBackslash []string
	// Warnings describe the values that the file, or a file of a config provider, probably does not mean as read.
	Warnings []propertyfile.Warning
	// JaasSkipped explains why the JAAS file that KAFKA_OPTS names is not used.
	JaasSkipped string
	jaasPath    string
	path        string // the properties file
	stateDir    string // systemd's StateDirectory=
	blankFile   bool   // The properties file contains only white space.
}

// Gather reads all sources. The error says where the mistake is.
func Gather(s Sources) (*Settings, error) {
	out := new(Settings)
	if s.File != "" {
		if err := out.file(s.File); err != nil {
			return nil, err
		}
	}
	ofFile := len(out.Given)
	if err := out.environment(s.Environ); err != nil {
		return nil, err
	}
	for _, text := range s.Set {
		key, value, err := Split(text)
		if err != nil {
			return nil, err
		}
		out.add(key, value, bySet)
	}
	if out.blankFile && len(out.Given) == 0 {
		return nil, fmt.Errorf("the configuration file %s is empty: restore its content, or omit the file to use "+
			"the defaults", s.File)
	}
	if err := out.checkEmptyAuthorizer(); err != nil {
		return nil, err
	}
	if err := out.applySecretFiles(s.Environ, ofFile, secretsDir); err != nil {
		return nil, err
	}
	if s.File == "" && !slices.ContainsFunc(out.Given, func(g Given) bool { return g.Origin != bySet || g.Key == "controller.quorum.voters" }) {
		out.Given = slices.Insert(out.Given, 0, Given{config.Entry{Key: "group.initial.rebalance.delay.ms", Value: "0"}, Embedded})
		if out.Origin("listeners") == "" {
			registry := config.Entry{Key: config.RegistryListenerKey, Value: "127.0.0.1:8081"}
			out.Given = slices.Insert(out.Given, 1, Given{registry, Embedded})
		}
	}
	out.addJaasFile()
	if err := out.resolveReferences(s.Environ); err != nil {
		return nil, err
	}
	if err := out.convertUnits(); err != nil {
		return nil, err
	}
	return out, nil
}

// Embedded is the origin of what holds for a node alone that has no configuration but --set: as in the server.properties that Kafka comes with, the first member of a group does not wait for others.
const Embedded = "no configuration file"

// Split takes the text of a --set apart. The error does not repeat what may be a password.
func Split(text string) (key, value string, err error) {
	key, value, ok := strings.Cut(text, "=")
	if !ok {
		return "", "", fmt.Errorf("invalid --set %q; expected key=value", config.Legible(text))
	}
	return strings.TrimSpace(key), strings.TrimSpace(value), nil
}

// bySet is the origin of what --set gives.
const bySet = "--set"

func (s *Settings) add(key, value, origin string) {
	key = strings.TrimSpace(key)
	s.Given = append(s.Given, Given{config.Entry{Key: key, Value: config.Unquoted(config.Shown(key), value)}, origin})
}

// fileLimit is the maximum size of a server.properties file, in bytes.
const fileLimit = 64 << 20

func (s *Settings) file(path string) error {
	text, err := textfile.ReadUnchecked(path, fileLimit)
	if err != nil {
		return fmt.Errorf("--config: %w", err)
	}
	s.blankFile = strings.TrimSpace(text) == ""
	entries, err := propertyfile.Parse(text)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	s.path, s.Warnings = path, propertyfile.Check(path, text)
	last := map[string]string{}
	for _, p := range entries {
		if before, twice := last[p.Key]; twice && before != p.Value {
			s.Twice = append(s.Twice, fmt.Sprintf("%s (line %d)", config.Legible(p.Key), p.Line))
		}
		if p.LostBackslash && p.Key == config.PolicyProtectedKey { // other keys only warn, as they were accepted before
			return fmt.Errorf("%s:%d: %s would be read as %.200q, which can leave topics unprotected: in a properties "+
				`file, write each backslash as \\`, path, p.Line, p.Key, p.Value)
		} else if p.LostBackslash {
			s.LostBackslash = append(s.LostBackslash, fmt.Sprintf("%s (line %d)", config.Legible(p.Key), p.Line))
		}
		last[p.Key] = p.Value
		s.add(p.Key, p.Value, fmt.Sprintf("%s:%d", path, p.Line))
	}
	return nil
}

// environment takes the variables by the rule of Kafka's own image: KAFKA_ off, ___ is -, __ is _,
// _ is a dot. Who runs Kafka beside us has KAFKA_* variables that are not configuration
// (KAFKA_OPTS, KAFKA_HEAP_OPTS): those that name no key are only reported, unless they were to
// protect the node.
func (s *Settings) environment(environ []string) error {
	names := slices.Sorted(slices.Values(environ))
	for _, variable := range names {
		name, value, _ := strings.Cut(variable, "=")
		if name == "CLUSTER_ID" {
			s.ClusterID = strings.TrimSpace(value) // a file of variables may have been saved by Windows
			continue
		}
		if name == "STATE_DIRECTORY" {
			s.stateDir, _, _ = strings.Cut(value, ":")
		}
		if name == "KAFKA_OPTS" {
			if s.jaasPath = jaasfile.Path(value); strings.Contains(value, "-Djava.security.krb5.conf=") {
				continue // net/kerberos reads it
			}
		}
		rest, ok := strings.CutPrefix(name, "KAFKA_")
		if !ok {
			continue
		}
		key := strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(rest))
		if k, _ := config.Known(key); k == nil && !isProcessKey(key) {
			if err := config.CheckVariable(key); err != nil && !isUnrelated(rest, value) && !isSecretVariable(name) {
				return fmt.Errorf("%s: %w", name, err)
			}
			if meant := config.Mistyped(key); meant != "" {
				name += " (did you mean " + meant + "?)"
			}
			s.Ignored = append(s.Ignored, name)
			continue
		}
		s.add(key, value, name)
	}
	return nil
}

// Entries are the settings without their origins, and without those of the process.
func (s *Settings) Entries() []config.Entry {
	out := make([]config.Entry, 0, len(s.Given))
	for i := range s.Given {
		if !isProcessKey(s.Given[i].Key) {
			out = append(out, s.Given[i].Entry)
		}
	}
	return out
}

// Origin says where the value of a key was given that counts; "" if nowhere.
func (s *Settings) Origin(key string) string {
	for _, g := range slices.Backward(s.Given) {
		if g.Key == key {
			return g.Origin
		}
	}
	return ""
}

// Parse makes a node's configuration of the settings. The error says where the mistake is.
func (s *Settings) Parse() (*config.Node, error) {
	if err := s.checkProcess(); err != nil {
		return nil, err
	}
	if err := s.resolveNodeID(os.Hostname); err != nil {
		return nil, err
	}
	for _, g := range s.Given {
		if g.Origin == bySet && !isProcessKey(g.Key) { // typed by hand: no plug-in's key has come along by itself
			if err := config.CheckKnown(g.Key); err != nil {
				return nil, fmt.Errorf("%s: %w", bySet, err)
			}
		}
	}
	node, err := config.ParseNode(s.Entries())
	if err == nil {
		if e, ok := node.WantsMachine(machineName()); ok {
			s.add(e.Key, e.Value, "this machine")
			node, err = config.ParseNode(s.Entries())
		}
	}
	if err == nil {
		_, err = security.Read(node, s.Entries())
	}
	if about := new(config.KeyError); errors.As(err, &about) {
		if strings.HasSuffix(about.Key, jaasKey) && s.JaasSkipped != "" {
			err = fmt.Errorf("%w (%s)", err, s.JaasSkipped)
		}
		if origin := s.Origin(about.Key); origin != "" {
			return nil, fmt.Errorf("%s: %w%s", origin, err, s.hintsFor(origin))
		}
	}
	return node, err
}

// hintsFor returns the warnings about a line of the file, as a suffix for the error that rejects its value.
func (s *Settings) hintsFor(origin string) (hints string) {
	for _, w := range s.Warnings {
		if origin == fmt.Sprintf("%s:%d", w.Path, w.Line) {
			hints += fmt.Sprintf(" (the value %s: %s)", w.Problem, w.Fix)
		}
	}
	return hints
}
