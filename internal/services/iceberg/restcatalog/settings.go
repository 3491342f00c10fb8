package restcatalog

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"odradek/core/properties"
	"odradek/internal/base/input/textfile"
)

const maxFileBytes = 1 << 20

// settings is the content of the properties file.
type settings struct {
	uri, warehouse, prefix             string
	token, credential, scope, tokenURI string
	sigV4                              bool
	signingName, signingRegion         string
}

// readSettings never puts a value into an error, because it can be a misplaced secret.
func readSettings(o Options) (s settings, err error) {
	text, err := textfile.Read(o.File, maxFileBytes)
	if err != nil {
		return s, err
	}
	entries, err := properties.Parse(text)
	if err != nil {
		return s, fmt.Errorf("%s: %w", o.File, err)
	}
	sigV4, kind := "false", "rest"
	fields := map[string]*string{"uri": &s.uri, "warehouse": &s.warehouse, "prefix": &s.prefix, "token": &s.token,
		"credential": &s.credential, "scope": &s.scope, "oauth2-server-uri": &s.tokenURI, "type": &kind,
		"rest.sigv4-enabled": &sigV4, "rest.signing-name": &s.signingName, "rest.signing-region": &s.signingRegion}
	for _, entry := range entries {
		field := fields[entry.Key]
		if field == nil {
			return s, fmt.Errorf("%s: line %d has an unknown property%s: use only %s", o.File, entry.Line,
				harmlessKey(entry.Key, entry.Value), strings.Join(slices.Sorted(maps.Keys(fields)), ", "))
		}
		*field = strings.TrimSpace(entry.Value)
	}
	s.uri, s.sigV4 = strings.TrimRight(s.uri, "/"), strings.EqualFold(sigV4, "true")
	s.tokenURI, s.scope = cmp.Or(s.tokenURI, s.uri+"/v1/oauth/tokens"), cmp.Or(s.scope, "catalog")
	s.signingName, s.signingRegion = cmp.Or(s.signingName, "execute-api"), cmp.Or(s.signingRegion, o.Region)
	switch {
	case !isHTTP(s.uri) || strings.ContainsAny(s.uri, "?#"):
		err = errors.New("set uri to the catalog's http:// or https:// URL, without a user or a query")
	case !isHTTP(s.tokenURI):
		err = errors.New("set oauth2-server-uri to an http:// or https:// URL without a user")
	case !strings.EqualFold(kind, "rest"):
		err = errors.New("type must be rest")
	case !s.sigV4 && !strings.EqualFold(sigV4, "false"):
		err = errors.New("rest.sigv4-enabled must be true or false")
	case s.sigV4 && s.signingRegion == "":
		err = errors.New("rest.sigv4-enabled needs a region: set rest.signing-region")
	default:
		return s, nil
	}
	return s, fmt.Errorf("%s: %w", o.File, err)
}

// harmlessKey returns a key for an error message, or "" unless its line looks like a property.
func harmlessKey(key, value string) string {
	if strings.Trim(value, "=") == "" || strings.Trim(key, "abcdefghijklmnopqrstuvwxyz234.-_") != "" {
		return ""
	}
	return " (" + key + ")"
}

func isHTTP(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.User == nil
}

// client splits the property credential, whose client ID is optional.
func (s *settings) client() (id, secret string) {
	if id, secret, ok := strings.Cut(s.credential, ":"); ok {
		return id, secret
	}
	return "", s.credential
}
