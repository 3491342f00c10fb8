package restcatalog

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"odradek/internal/base/input/propertyfile"
	"odradek/internal/base/input/textfile"
)

const maxFileBytes = 1 << 20

// headerPrefix starts the properties that become HTTP headers.
const headerPrefix = "header."

// fileKeys are the other properties of the file, in order.
var fileKeys = []string{"audience", "client.region", "credential", "oauth2-server-uri", "prefix", "resource",
	"rest.auth.type", "rest.signing-name", "rest.signing-region", "rest.sigv4-enabled", "s3.endpoint",
	"s3.path-style-access", "s3.region", "scope", "token", "type", "uri", "warehouse"}

// config holds properties from the file or from the catalog.
type config map[string]string

// UnmarshalJSON also accepts values that are not strings, which some catalogs send.
func (c *config) UnmarshalJSON(data []byte) error {
	var values map[string]json.RawMessage
	err := json.Unmarshal(data, &values)
	*c = config{}
	for key, raw := range values {
		text := string(raw)
		if text != "null" {
			_ = json.Unmarshal(raw, &text) // a number or a boolean keeps its literal
			(*c)[key] = text
		}
	}
	return err
}

// merge gives later layers precedence.
func merge(layers ...config) config {
	merged := config{}
	for _, layer := range layers {
		maps.Copy(merged, layer)
	}
	return merged
}

// readFile never puts a value into an error, because it can be a misplaced secret.
func readFile(path string) (config, error) {
	text, err := textfile.ReadUnchecked(path, maxFileBytes)
	if err != nil {
		return nil, err
	}
	entries, err := propertyfile.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	file := config{}
	for _, entry := range entries {
		name, isHeader := strings.CutPrefix(entry.Key, headerPrefix)
		file[entry.Key] = strings.TrimSpace(entry.Value)
		if isHeader && !isValidHeader(name, file[entry.Key]) {
			return nil, fmt.Errorf("%s: line %d is not a valid HTTP header: write header.NAME=VALUE", path, entry.Line)
		}
		if !isHeader && !slices.Contains(fileKeys, entry.Key) {
			return nil, fmt.Errorf("%s: line %d has an unknown property%s: use only header.NAME, %s", path, entry.Line,
				harmlessKey(entry.Key, entry.Value), strings.Join(fileKeys, ", "))
		}
	}
	return file, nil
}

func isValidHeader(name, value string) bool {
	isSeparator := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"(),/:;<=>?@[\]{}`, r) }
	return name != "" && !strings.ContainsFunc(name, isSeparator) && !strings.ContainsFunc(value, unicode.IsControl)
}

// settings is the meaning of a config.
type settings struct {
	config                     config
	uri, tokenURI              string
	sigV4                      bool
	signingName, signingRegion string
}

// isS3Tables reports whether the catalog is Amazon S3 Tables, at its own endpoint or at that of Glue.
func (s *settings) isS3Tables() bool {
	return s.signingName == "s3tables" || strings.Contains(s.config["warehouse"], "s3tablescatalog/")
}

// parseSettings puts no value into an error. region is the default for SigV4.
func parseSettings(c config, region string) (settings, error) {
	s := settings{config: c, uri: strings.TrimRight(c["uri"], "/"),
		signingName:   cmp.Or(c["rest.signing-name"], "execute-api"),
		signingRegion: cmp.Or(c["rest.signing-region"], region)}
	s.tokenURI = cmp.Or(c["oauth2-server-uri"], s.uri+"/v1/oauth/tokens")
	sigV4, authType := strings.ToLower(c["rest.sigv4-enabled"]), strings.ToLower(c["rest.auth.type"])
	s.sigV4 = sigV4 == "true" || authType == "sigv4"
	switch {
	case !isHTTP(s.uri) || strings.ContainsAny(s.uri, "?#"):
		return s, errors.New("set uri to the catalog's http:// or https:// URL, without a user or a query")
	case !isHTTP(s.tokenURI):
		return s, errors.New("set oauth2-server-uri to an http:// or https:// URL without a user")
	case !slices.Contains([]string{"", "true", "false"}, sigV4):
		return s, errors.New("rest.sigv4-enabled must be true or false")
	case !slices.Contains([]string{"", "none", "oauth2", "sigv4"}, authType):
		return s, errors.New("rest.auth.type must be none, oauth2 or sigv4")
	case s.sigV4 && s.signingRegion == "":
		return s, errors.New("rest.sigv4-enabled needs a region: set rest.signing-region")
	}
	return s, nil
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

// splitCredential splits the property credential, whose client ID is optional.
func splitCredential(credential string) (id, secret string) {
	if id, secret, ok := strings.Cut(credential, ":"); ok {
		return id, secret
	}
	return "", credential
}
