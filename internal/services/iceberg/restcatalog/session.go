package restcatalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"odradek/internal/base/aws/awskeys"
	"odradek/internal/base/renewing"
)

// session is what the client has derived from one content of the properties file. Its maps are never modified.
type session struct {
	settings                // include the catalog's defaults and overrides once base is set
	file     config         // the content of the file
	keys     *awskeys.Cache // nil without SigV4
	base     string         // the URL up to /namespaces; empty until the config endpoint has responded

	tokens *renewing.Cache[string] // nil unless the file has a credential

	bearer   string
	assigned bool // bearer is from the config endpoint, and replaces the token and the credential of the file
}

// reload starts a new session if the file has changed, or if restart is set.
func (c *Catalog) reload(restart bool) error {
	file, err := readFile(c.options.File)
	if err != nil {
		return fmt.Errorf("iceberg.catalog.file: %w", err)
	}
	if !restart && c.session.file != nil && maps.Equal(file, c.session.file) {
		return nil
	}
	s := session{file: file, bearer: file["token"]}
	if err = c.configure(&s, file); !strings.EqualFold(cmp.Or(file["type"], "rest"), "rest") {
		err = errors.New("type must be rest")
	}
	if err != nil {
		return fmt.Errorf("iceberg.catalog.file: %s: %w", c.options.File, err)
	}
	if file["credential"] != "" {
		s.tokens = c.newTokens(&session{settings: s.settings, file: file})
	}
	c.session = s
	return nil
}

// configure changes nothing if it fails.
func (c *Catalog) configure(s *session, values config) error {
	parsed, err := parseSettings(values, c.options.Region)
	if err != nil {
		return err
	}
	keys := s.keys
	if !parsed.sigV4 {
		keys = nil
	} else if keys == nil {
		if keys, err = awskeys.Open(c.options.Credentials, parsed.signingRegion, ""); err != nil {
			return fmt.Errorf("rest.sigv4-enabled uses the credentials of iceberg.url: %w", err)
		}
	}
	s.settings, s.keys = parsed, keys
	c.lowercases.Store(parsed.isS3Tables())
	return nil
}

// connect returns a copy of the session, with a valid token and the base URL. rejected is a token to replace, or "".
func (c *Catalog) connect(ctx context.Context, rejected string) (session, error) {
	select {
	case c.lock <- struct{}{}:
		defer func() { <-c.lock }()
	case <-ctx.Done():
		return session{}, context.Cause(ctx)
	}
	s := &c.session
	err := c.reload(s.assigned && s.bearer == rejected)
	if err == nil && !s.assigned && s.tokens != nil {
		if rejected != "" && s.bearer == rejected {
			s.tokens.Renew(0)
		}
		if s.bearer, err = s.tokens.Get(ctx); err != nil { // not wrapped, because the status does not describe a table
			err = fmt.Errorf("cannot get an OAuth2 token with the credential, scope and oauth2-server-uri in %s: %v",
				c.options.File, cmp.Or(context.Cause(ctx), err))
		}
	}
	if err == nil && s.base == "" {
		err = c.requestConfig(ctx, s)
	}
	return *s, err
}

// requestConfig applies the catalog's defaults below the file's properties, and its overrides above them.
func (c *Catalog) requestConfig(ctx context.Context, s *session) error {
	target := s.uri + "/v1/config"
	if warehouse := s.file["warehouse"]; warehouse != "" {
		target += "?warehouse=" + escapeQuery(warehouse)
	}
	var response struct{ Defaults, Overrides config }
	if err := c.send(ctx, s, request{method: http.MethodGet, url: target}, &response); err != nil {
		if isDenial(statusOf(err)) {
			return err
		}
		return fmt.Errorf("cannot load the catalog's configuration with the uri and warehouse in %s: %v",
			c.options.File, err) // not wrapped, as above
	}
	merged := merge(response.Defaults, s.file, response.Overrides)
	if isTLS(s.uri) && !isTLS(merged["uri"]) {
		return errors.New("the catalog overrides uri with a URL without TLS, which would expose the credentials: " +
			"correct the catalog's external URL")
	}
	if err := c.configure(s, merged); err != nil {
		return fmt.Errorf("the catalog's defaults or overrides are invalid: %w", err)
	}
	if token := cmp.Or(response.Overrides["token"], s.bearer, response.Defaults["token"]); token != s.bearer {
		s.bearer, s.assigned = token, true
	}
	s.base = strings.TrimSuffix(s.uri+"/v1/"+strings.Trim(merged["prefix"], "/"), "/")
	return nil
}

func isTLS(uri string) bool { return strings.HasPrefix(strings.ToLower(uri), "https:") }

// escapeQuery avoids the plus sign, which SigV4 does not take as a space.
func escapeQuery(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

// levelSeparator stands between the levels of a namespace in a path. A catalog can specify another one.
const levelSeparator = "%1F"

// operation is a request to the catalog, whose path is relative to the session's base.
type operation struct {
	method, path string
	body, result any    // nil if there is none
	table        config // the properties that the catalog has returned for the table, if the operation uses them
}

// call sends one request to the catalog, and returns the catalog's properties. It repeats the request only if the
// catalog has rejected a renewable token. Some catalogs reject an expired token with status 403.
func (c *Catalog) call(ctx context.Context, op operation) (_ config, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, c.options.Timeout,
		fmt.Errorf("the catalog has not responded within %v", c.options.Timeout))
	defer cancel()
	r := request{method: op.method}
	if op.body != nil {
		r.contentType = "application/json"
		if r.body, err = json.Marshal(op.body); err != nil {
			return nil, err
		}
	}
	var s session
	for range 2 {
		if s, err = c.connect(ctx, s.bearer); err == nil {
			separator := cmp.Or(s.config["namespace-separator"], levelSeparator)
			r.url = s.base + strings.ReplaceAll(op.path, levelSeparator, separator)
			err = c.send(ctx, s.forTable(op.table), r, op.result)
		}
		isRenewable := op.table["token"] == "" && (s.assigned || s.file["credential"] != "")
		if !isRenewable || !isDenial(statusOf(err)) {
			break
		}
	}
	return s.config, err
}

// forTable returns a copy of the session with the token and the headers of a table.
func (s session) forTable(table config) *session {
	if len(table) > 0 {
		s.config, s.bearer = merge(s.config, table), cmp.Or(table["token"], s.bearer)
	}
	return &s
}
