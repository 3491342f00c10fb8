// Package providers implements Kafka's file, directory and environment config providers. They replace references
// such as ${file:/etc/kafka/secrets.properties:password} in configuration values.
//
// See design record 69.
package providers

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/internal/base/input/propertyfile"
	"odradek/internal/base/input/textfile"
)

// MaxBytes limits a file that a provider reads, and a value after its references are resolved.
const MaxBytes = 4 << 20

type provider struct {
	config.Provider
	allowlist *regexp.Regexp
}

// Set is the providers that a node's static configuration enables.
type Set struct {
	enabled []provider
	environ []string
}

// New returns the providers that the entries enable. environ has the form of os.Environ.
func New(static []config.Entry, environ []string) (*Set, error) {
	parsed, err := config.ParseProviders(static)
	if err != nil {
		return nil, err
	}
	s := &Set{environ: environ}
	for _, p := range parsed {
		prefix := config.ProvidersKey + "." + p.Name + ".param."
		allowlist, err := regexp.Compile("^(?:" + p.Allowlist + ")$")
		if err != nil {
			key := prefix + "allowlist.pattern"
			return nil, &config.KeyError{Key: key, Err: fmt.Errorf("%s is not a regular expression: %w", key, err)}
		}
		if i := slices.IndexFunc(p.AllowedPaths, func(path string) bool { return !filepath.IsAbs(path) }); i >= 0 {
			key := prefix + "allowed.paths"
			return nil, &config.KeyError{Key: key, Err: fmt.Errorf("%s: %q must be an absolute path", key,
				p.AllowedPaths[i])}
		}
		s.enabled = append(s.enabled, provider{p, allowlist})
	}
	return s, nil
}

// Empty reports whether no provider is enabled.
func (s *Set) Empty() bool { return len(s.enabled) == 0 }

// ResolveStatic returns the value of a static entry. It keeps references to providers that are not enabled.
func (s *Set) ResolveStatic(e config.Entry) (string, error) {
	return expand(e, func(r config.Reference) (string, error) {
		if p := s.find(r.Provider); p != nil {
			return s.lookup(p, r)
		}
		return r.Text, nil
	})
}

// LeavesUnresolved reports whether a value refers to a provider that is not enabled.
func (s *Set) LeavesUnresolved(value string) bool {
	for {
		_, r, rest, found := config.CutReference(value)
		if value = rest; !found {
			return false
		}
		if s.find(r.Provider) == nil && !strings.HasPrefix(r.Key, "-") { // ${NAME:-default} is the shell's syntax
			return true
		}
	}
}

// Warnings checks the properties in other files to which a value refers.
func (s *Set) Warnings(value string) (warnings []propertyfile.Warning) {
	for {
		_, r, rest, found := config.CutReference(value)
		if value = rest; !found {
			return warnings
		}
		if p := s.find(r.Provider); p != nil && p.Kind == config.FileProvider {
			text, _ := p.read(r.Path, textfile.ReadUnchecked) // resolving the value reports the error
			for _, w := range propertyfile.CheckLiteral(r.Path, text) {
				if w.Key == config.Legible(r.Key) {
					warnings = append(warnings, w)
				}
			}
		}
	}
}

// Resolved is a list of dynamic entries without references.
type Resolved struct {
	Entries      []config.Entry
	replacements []string // pairs of a provided value and its reference
}

// ResolveDynamic resolves stored listener properties. Each reference must name an enabled provider.
func (s *Set) ResolveDynamic(stored []config.Entry) (*Resolved, error) {
	out := new(Resolved)
	for _, e := range stored {
		value, err := expand(e, func(r config.Reference) (string, error) {
			p := s.find(r.Provider)
			if p == nil {
				return "", errors.New("the value refers to a config provider that is not enabled; add the provider " +
					"to config.providers in the configuration file and restart the broker")
			}
			if !config.TakesReferences(e.Key) {
				return "", errors.New("only passwords and keystore or truststore properties can refer to a config " +
					"provider in a dynamic change; set the value itself")
			}
			value, err := s.lookup(p, r)
			if shown := strings.TrimSpace(value); shown != "" {
				out.replacements = append(out.replacements, shown, r.Text, strings.Trim(strconv.Quote(shown), `"`),
					r.Text)
			}
			return value, err
		})
		if err != nil {
			return nil, err
		}
		out.Entries = append(out.Entries, config.Entry{Key: e.Key, Value: value})
	}
	return out, nil
}

// Redact replaces the provided values in an error with their references.
func (r *Resolved) Redact(err error) error {
	if err == nil || len(r.replacements) == 0 {
		return err
	}
	return errors.New(strings.NewReplacer(r.replacements...).Replace(err.Error()))
}

func expand(e config.Entry, resolve func(config.Reference) (string, error)) (string, error) {
	var out strings.Builder
	for rest := e.Value; ; {
		before, reference, after, found := config.CutReference(rest)
		if out.WriteString(before); !found {
			return out.String(), nil
		}
		value, err := resolve(reference)
		if err != nil {
			return "", fmt.Errorf("%s: %w", config.Legible(e.Key), err)
		}
		if out.WriteString(value); out.Len() > MaxBytes {
			return "", fmt.Errorf("%s: the resolved value is larger than the limit of %d bytes", config.Legible(e.Key),
				MaxBytes)
		}
		rest = after
	}
}

func (s *Set) find(name string) *provider {
	if i := slices.IndexFunc(s.enabled, func(p provider) bool { return p.Name == name }); i >= 0 {
		return &s.enabled[i]
	}
	return nil
}

func (s *Set) lookup(p *provider, r config.Reference) (value string, err error) {
	switch {
	case p.Kind == config.EnvironmentProvider:
		value, err = p.variable(r, s.environ)
	case r.Path == "":
		err = fmt.Errorf("expected ${%s:PATH:KEY}", p.Name)
	case p.Kind == config.FileProvider:
		value, err = p.property(r)
	case filepath.Base(r.Key) != r.Key:
		err = errors.New("the key must be the name of a file in the directory")
	default:
		value, err = p.read(filepath.Join(r.Path, r.Key), textfile.Read)
		value = strings.TrimRight(value, "\n")
	}
	if err != nil {
		return "", fmt.Errorf("cannot resolve %s: %w", r.Text, err)
	}
	return value, nil
}

func (p *provider) variable(r config.Reference, environ []string) (string, error) {
	if r.Path != "" {
		return "", fmt.Errorf("expected ${%s:VARIABLE}", p.Name)
	}
	if !p.allowlist.MatchString(r.Key) {
		return "", fmt.Errorf("the variable does not match config.providers.%s.param.allowlist.pattern", p.Name)
	}
	for _, variable := range environ {
		if value, ok := strings.CutPrefix(variable, r.Key+"="); ok {
			return value, nil
		}
	}
	return "", errors.New("the variable is not set in the node's environment")
}

func (p *provider) property(r config.Reference) (string, error) {
	text, err := p.read(r.Path, textfile.ReadUnchecked)
	if err != nil {
		return "", err
	}
	all, err := propertyfile.Parse(text)
	if errors.Is(err, textfile.ErrInvalid) {
		return "", fmt.Errorf("%s: %w", r.Path, err)
	} else if err != nil { // the error could quote a secret
		return "", errors.New("the file is not a valid properties file: write a backslash as \\\\")
	}
	for _, property := range slices.Backward(all) {
		if property.Key == r.Key {
			return property.Value, nil
		}
	}
	return "", fmt.Errorf("the file has no property %q", r.Key)
}

// read returns the text of a regular file inside the allowed paths.
func (p *provider) read(path string, readText func(string, int64) (string, error)) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	denied := fmt.Errorf("the file is outside config.providers.%s.param.allowed.paths", p.Name)
	// The first check keeps the error from revealing whether a file outside the allowed paths exists. The second check
	// rejects symbolic links that point outside those paths.
	if !p.allows(path) {
		return "", denied
	}
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return "", err
	}
	if !p.allows(path) {
		return "", denied
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() { // opening a pipe would block
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	return readText(path, MaxBytes)
}

func (p *provider) allows(path string) bool {
	inside := func(dir string) bool {
		relative, err := filepath.Rel(dir, path)
		return err == nil && filepath.IsLocal(relative)
	}
	return len(p.AllowedPaths) == 0 || slices.ContainsFunc(p.AllowedPaths, func(allowed string) bool {
		target, err := filepath.EvalSymlinks(allowed)
		return inside(allowed) || err == nil && inside(target)
	})
}
