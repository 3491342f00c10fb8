package security

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
)

// OAuthBearer is the mechanism in which a client presents a token from an identity provider (RFC 7628).
const OAuthBearer = "OAUTHBEARER"

// TokenMax limits the size of a token. Tokens that list a user's groups have a few kilobytes.
const TokenMax = 64 << 10

// Issuer defines which tokens a listener accepts.
type Issuer struct {
	KeysURL   string   // sasl.oauthbearer.jwks.endpoint.url
	Name      string   // the required issuer, or "" for any
	Audiences []string // a token must have one of these, or none if the list is empty
	ForAnyone bool     // accepts any audience if Audiences is empty
	UserClaim string
	SkewMs    int64
	RefreshMs int64 // the refresh interval of the signing keys
	Endpoint
}

// Endpoint holds the connection settings for an identity provider.
type Endpoint struct {
	TLS                     TLS
	BackoffMs, BackoffMaxMs int64
	TimeoutMs               int64
}

// Verifier verifies a token and returns its user and remaining lifetime. The text of an error must be safe to send to
// the client.
type Verifier func(token Secret) (user string, lifetimeMs int64, err error)

// Provider defines where a client gets its tokens: from the client credentials grant or from a file.
type Provider struct {
	URL      string // sasl.oauthbearer.token.endpoint.url
	ClientID string
	Secret   Secret
	Scope    string
	Audience string // sent as the parameter audience, which some providers require
	Endpoint
}

// Tokens supplies a client's current token without blocking.
type Tokens interface{ Token() (Secret, error) }

// ErrNoToken is wrapped by the authentication error of a client that has no token yet. A retry may succeed.
var ErrNoToken = errors.New("the client has no OAuth token")

const oauthKeys = "sasl.oauthbearer."

// numbers parses integer properties. A variable keeps its default if its key is not set.
func (l Lookup) numbers(keys []string, into ...*int64) error {
	for i, key := range keys {
		if text := l.text(key, ""); text != "" {
			n, err := strconv.ParseInt(text, 10, 64)
			if err != nil || n < 0 || n > 1<<40 {
				return keyErr(key, "%s must be a non-negative integer, not %q", key, text)
			}
			*into[i] = n
		}
	}
	return nil
}

// readEndpoint reads the connection settings for a provider. As in Kafka, TLS settings such as ssl.truststore.location
// are options of the login module.
func readEndpoint(get Lookup, backoff string, m *Module) (e Endpoint, err error) {
	e = Endpoint{BackoffMs: 100, BackoffMaxMs: 10_000, TimeoutMs: 10_000}
	if err := get.numbers([]string{backoff + ".ms", backoff + ".max.ms", "sasl.login.read.timeout.ms"},
		&e.BackoffMs, &e.BackoffMaxMs, &e.TimeoutMs); err != nil {
		return e, err
	}
	e.TLS, err = ReadTLS(func(key string) (string, bool) {
		if key == "ssl.truststore.location" && m.Get(key) == "" {
			return get("https.ca.location") // librdkafka's property
		}
		return string(m.Get(key)), m.Get(key) != ""
	})
	return e, err
}

// readURL reads and validates the URL of a provider.
func (l Lookup) readURL(key, what string) (string, error) {
	url := strings.Trim(l.text(key, ""), `"'`)
	scheme, _, _ := strings.Cut(url, ":")
	if !slices.Contains([]string{"https", "http", "file"}, strings.ToLower(scheme)) {
		return "", keyErr(key, "SASL mechanism %s requires the setting %s: %s (https://… or file:/…)", OAuthBearer,
			key, what)
	}
	return url, nil
}

// builtinHandlers lists the Kafka classes whose behavior Odradek implements. Any other class may perform extra checks,
// so ignoring it could admit clients that it would reject.
var builtinHandlers = []string{"OAuthBearerValidatorCallbackHandler", "OAuthBearerLoginCallbackHandler",
	"DefaultJwtValidator", "BrokerJwtValidator", "ClientJwtValidator", "DefaultJwtRetriever",
	"ClientCredentialsJwtRetriever", "FileJwtRetriever"}

func (l Lookup) checkHandlers(keys ...string) error {
	for _, key := range keys {
		class := l.text(key, "")
		if class != "" && (!strings.HasPrefix(class, "org.apache.kafka.") ||
			!slices.Contains(builtinHandlers, class[strings.LastIndexByte(class, '.')+1:])) {
			return keyErr(key, "%s specifies the Java class %s, which Odradek cannot run: remove the key; Odradek "+
				"obtains tokens with client credentials or from a file, and verifies them with the issuer's "+
				"public keys", key, config.Legible(class))
		}
	}
	return nil
}

// withOAuthPrefix returns a Lookup in which a listener's oauthbearer.KEY overrides KEY.
func withOAuthPrefix(get Lookup) Lookup {
	return func(key string) (string, bool) {
		if value, ok := get("oauthbearer." + key); ok {
			return value, true
		}
		return get(key)
	}
}

// readIssuer reads the token validation settings of a listener.
func (l *Listener) readIssuer(get Lookup) (*Issuer, error) {
	m, _, err := l.module(OAuthBearer, get)
	if err != nil {
		return nil, err
	}
	get = withOAuthPrefix(get)
	if err := get.checkHandlers("sasl.server.callback.handler.class", oauthKeys+"jwt.validator.class"); err != nil {
		return nil, err
	}
	i := &Issuer{Name: get.text(oauthKeys+"expected.issuer", ""), RefreshMs: 3_600_000,
		UserClaim: cmp.Or(get.text(oauthKeys+"sub.claim.name", ""), "sub")}
	i.KeysURL, err = get.readURL(oauthKeys+"jwks.endpoint.url",
		"unsigned tokens are not accepted, so set it to the URL of the identity provider's public keys")
	if err != nil {
		return nil, err
	}
	for name := range strings.SplitSeq(get.text(oauthKeys+"expected.audience", ""), ",") {
		if name = strings.TrimSpace(name); name != "" {
			i.Audiences = append(i.Audiences, name)
		}
	}
	unverified := func(what string) bool {
		return strings.EqualFold(get.text(oauthKeys+"allow.unverified."+what, ""), "true")
	}
	if i.ForAnyone = unverified("audience"); i.Audiences == nil && !i.ForAnyone {
		l.note(oauthKeys+"expected.audience", "the value is empty, so tokens with an audience are rejected, and "+
			"tokens without one are accepted regardless of their purpose")
	}
	if i.Name == "" && !unverified("issuer") {
		return nil, keyErr(oauthKeys+"expected.issuer", "SASL mechanism %s requires the setting %sexpected.issuer, "+
			"because tenants of an identity provider can share signing keys: set it to the iss claim of your "+
			"tokens, or set %[2]sallow.unverified.issuer=true if no other issuer uses the keys", OAuthBearer, oauthKeys)
	}
	skew := int64(30)
	if err := get.numbers([]string{oauthKeys + "clock.skew.seconds", oauthKeys + "jwks.endpoint.refresh.ms"},
		&skew, &i.RefreshMs); err != nil {
		return nil, err
	}
	i.SkewMs = min(skew, 1<<30) * 1000
	i.Endpoint, err = readEndpoint(get, oauthKeys+"jwks.endpoint.retry.backoff", cmp.Or(m, &Module{}))
	return i, err
}

// ProviderKeys lists the client properties for OAuth, with the names of both Java and librdkafka.
var ProviderKeys = []string{"https.ca.location", "sasl.login.callback.handler.class", "sasl.login.read.timeout.ms",
	"sasl.login.retry.backoff.max.ms", "sasl.login.retry.backoff.ms", oauthKeys + "audience",
	oauthKeys + "client.credentials.client.id", extensionsKey,
	oauthKeys + "client.credentials.client.secret", oauthKeys + "client.id", oauthKeys + "client.secret",
	oauthKeys + "jwt.retriever.class", oauthKeys + "method", oauthKeys + "scope", oauthKeys + "token.endpoint.url"}

// ReadProvider reads the source of a client's tokens. The login module m may be nil. The secret may be absent, so that
// the caller can prompt for it.
func ReadProvider(get Lookup, m *Module) (*Provider, error) {
	m = cmp.Or(m, &Module{})
	if err := get.checkHandlers("sasl.login.callback.handler.class", oauthKeys+"jwt.retriever.class"); err != nil {
		return nil, err
	}
	first := func(option string, keys ...string) Secret {
		for _, key := range keys {
			if value := get.secret(oauthKeys + key); value != "" {
				return value
			}
		}
		return m.Get(option)
	}
	p := &Provider{ClientID: string(first("clientId", "client.credentials.client.id", "client.id")),
		Secret: first("clientSecret", "client.credentials.client.secret", "client.secret"),
		Scope:  string(first("scope", "scope")), Audience: string(first("audience", "audience"))}
	var err error
	if p.URL, err = get.readURL(oauthKeys+"token.endpoint.url", "set it to the URL that issues tokens"); err != nil {
		return nil, err
	}
	if key := oauthKeys + "client.credentials.client.id"; p.ClientID == "" && !p.FromFile() {
		return nil, keyErr(key,
			"%s requires %s and the matching client.secret to request tokens from the identity provider", OAuthBearer,
			key)
	}
	p.Endpoint, err = readEndpoint(get, "sasl.login.retry.backoff", m)
	return p, err
}

// FromFile reports whether the token is read from a file that another program maintains.
func (p *Provider) FromFile() bool { return strings.HasPrefix(strings.ToLower(p.URL), "file:") }

// bearer processes the client's only message, which has this format:
//
//	n,[a=USER],^Aauth=Bearer TOKEN^A[KEY=VALUE^A]...^A
func (l *Login) bearer(message []byte) (err error) {
	head, rest, _ := strings.Cut(string(message), "\x01")
	authzID, header := strings.CutPrefix(head, "n,")
	authzID, comma := strings.CutSuffix(authzID, ",")
	pairs, ends := strings.CutSuffix(rest, "\x01\x01")
	var token string
	for pair := range strings.SplitSeq(pairs, "\x01") {
		if value, ok := strings.CutPrefix(pair, "auth="); ok {
			scheme, after, _ := strings.Cut(value, " ")
			if token = ""; strings.EqualFold(scheme, "bearer") {
				token = strings.TrimLeft(after, " ")
			}
		}
	}
	switch {
	case !header || !comma || !ends || token == "" || authzID != "" && !strings.HasPrefix(authzID, "a="):
		return errors.New("the OAUTHBEARER message is malformed")
	case len(token) > TokenMax:
		return errors.New("the token is larger than " + strconv.Itoa(TokenMax) + " bytes")
	}
	if l.User, l.Groups, l.HoldsMs, err = l.by.VerifyToken(Secret(token)); err != nil {
		return err
	}
	if authzID != "" && unescaped(authzID[len("a="):]) != l.User {
		return errors.New("the authorization ID differs from the token's user")
	}
	return nil
}

// initialResponse returns the client's OAUTHBEARER message.
func (c *Credentials) initialResponse() ([]byte, error) {
	if c.Tokens == nil {
		return nil, ErrNoToken
	}
	token, err := c.Tokens.Token()
	if err != nil {
		return nil, errors.Join(ErrNoToken, err)
	}
	return c.bearerMessage(token), nil
}
