package config

import (
	"math"
	"slices"
	"strings"
)

// ProvidersKey lists the names of the enabled config providers.
const ProvidersKey = "config.providers"

// ProviderKind is one of Kafka's built-in config providers.
type ProviderKind int

// The providers.
const (
	FileProvider ProviderKind = iota
	DirectoryProvider
	EnvironmentProvider
)

const providerPackage = "org.apache.kafka.common.config.provider."

var providerClasses = []string{FileProvider: "FileConfigProvider", DirectoryProvider: "DirectoryConfigProvider",
	EnvironmentProvider: "EnvVarConfigProvider"}

// Provider is an enabled config provider.
type Provider struct {
	Name string
	Kind ProviderKind
	// AllowedPaths confines a file or directory provider. Empty allows every path.
	AllowedPaths []string
	// Allowlist is the pattern that the names of environment variables must match.
	Allowlist string
}

func isProviderKey(name string) bool { return strings.HasPrefix(name, ProvidersKey+".") }

// providerKey describes config.providers.NAME.class and the parameters of the built-in providers.
func providerKey(name string) *Key {
	if !isProviderKey(name) {
		return nil
	}
	k := &Key{Name: name, Type: Password, Min: math.MinInt64, Max: math.MaxInt64,
		Doc: "Class or parameter of a config provider that config.providers enables."}
	for _, suffix := range []string{".class", ".param.allowed.paths", ".param.allowlist.pattern"} {
		if strings.HasSuffix(name, suffix) {
			k.Type = String
		}
	}
	return k
}

// ParseProviders returns the config providers that the static entries enable.
func ParseProviders(entries []Entry) (out []Provider, err error) {
	names, _ := lookup(entries, ProvidersKey)
	for _, name := range splitList(names) {
		prefix := ProvidersKey + "." + name + "."
		class, _ := lookup(entries, prefix+"class")
		kind := slices.Index(providerClasses, strings.TrimPrefix(trim(class), providerPackage))
		if kind < 0 {
			return nil, keyErr(prefix+"class", "%sclass must be %s followed by one of %s, not %q; Odradek does not "+
				"run other Java classes", prefix, providerPackage, strings.Join(providerClasses, ", "), class)
		}
		p := Provider{Name: name, Kind: ProviderKind(kind), Allowlist: ".*"}
		parameter := prefix + "param.allowed.paths"
		if p.Kind == EnvironmentProvider {
			parameter = prefix + "param.allowlist.pattern"
		}
		for _, e := range entries {
			switch {
			case e.Key == parameter && p.Kind == EnvironmentProvider:
				p.Allowlist = trim(e.Value)
			case e.Key == parameter:
				p.AllowedPaths = splitList(e.Value)
			case strings.HasPrefix(e.Key, prefix) && e.Key != prefix+"class": // a typo would lift the restriction
				return nil, keyErr(e.Key, "config provider %s has no parameter %q; its only parameter is %s", name,
					Legible(e.Key), parameter)
			}
		}
		out = append(out, p)
	}
	return out, nil
}

// Reference is a variable in a configuration value: ${provider:key} or ${provider:path:key}.
type Reference struct {
	Text                string // as written
	Provider, Path, Key string
}

// CutReference splits a value around its first reference.
func CutReference(value string) (before string, r Reference, after string, found bool) {
	for at := 0; ; {
		start := strings.Index(value[at:], "${")
		if start < 0 {
			return value, r, "", false
		}
		start += at
		inner, after, closed := strings.Cut(value[start+2:], "}")
		if !closed {
			return value, r, "", false
		}
		at = len(value) - len(after)
		if provider, rest, ok := strings.Cut(inner, ":"); ok {
			r = Reference{Text: value[start:at], Provider: provider, Key: rest}
			if path, key, ok := strings.Cut(rest, ":"); ok {
				r.Path, r.Key = path, key
			}
			return value[:start], r, after, true
		}
	}
}

// TakesReferences reports whether a dynamic listener property can refer to a config provider. In any other property,
// a principal with ALTER_CONFIGS could read the secret from an error message, or have it sent to a URL.
func TakesReferences(name string) bool { return IsStoreKey(name) || Shown(name).Type == Password }
