package e2e

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/idp"
	"odradek/internal/testkit/need"
)

// tokenCase is an OAuth token and the expected outcome of authenticating with it.
type tokenCase struct {
	name, token     string
	authorizationID string // the authorization ID
	wantError       string // part of the expected error, or empty if the token is valid
	kafkaAccepts    string // why Odradek rejects the token although Apache Kafka accepts it
}

// tokenCases returns valid tokens, and tokens that are each invalid in one way.
func tokenCases(t *testing.T, p *idp.Provider) []tokenCase {
	type claims = map[string]any
	id, private := p.Signer()
	other, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now().Unix()
	body := func(change claims) []byte {
		all := claims{"iss": p.URL, "aud": idp.Audience, "sub": "alice", "iat": now - 3600, "exp": now + 3600}
		maps.Copy(all, change)
		maps.DeleteFunc(all, func(_ string, v any) bool { return v == nil })
		text, _ := json.Marshal(all)
		return text
	}
	sign := func(algorithm jose.SignatureAlgorithm, key any, id string, payload []byte) string {
		signer, err := jose.NewSigner(jose.SigningKey{Algorithm: algorithm, Key: jose.JSONWebKey{Key: key, KeyID: id}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		signed, _ := signer.Sign(payload)
		text, _ := signed.CompactSerialize()
		return text
	}
	with := func(change claims) string { return sign(jose.RS256, private, id, body(change)) }
	part, valid := base64.RawURLEncoding.EncodeToString, strings.Split(with(nil), ".")
	public, _ := x509.MarshalPKIXPublicKey(&private.PublicKey)
	return []tokenCase{
		{name: "right", token: with(nil)},
		{name: "right, for several audiences", token: with(claims{"aud": []string{"other", idp.Audience}})},
		{name: "right, by a clock that is 20 s ahead", token: with(claims{"iat": now + 20, "nbf": now + 20})},
		{name: "no token at all", token: "opaque", wantError: "not a signed JSON Web Token"},
		{name: "alg none", token: part([]byte(`{"alg":"none","kid":"`+id+`"}`)) + "." + valid[1] + ".",
			wantError: "(alg)"},
		{name: "the public key as a shared one", token: sign(jose.HS256, public, id, body(nil)), wantError: "(alg)"},
		{name: "another algorithm than its key's", token: sign(jose.PS256, private, id, body(nil)),
			wantError:    "does not match its algorithm",
			kafkaAccepts: "Kafka ignores the alg of a key, contrary to RFC 8725"},
		{name: "no signature", token: valid[0] + "." + valid[1] + ".", wantError: "signature is invalid"},
		{name: "claims changed", token: valid[0] + "." + part(body(claims{"sub": "admin"})) + "." + valid[2],
			wantError: "signature is invalid"},
		{name: "a stranger's key", token: sign(jose.RS256, other, id, body(nil)), wantError: "signature is invalid"},
		{name: "an unknown kid", token: sign(jose.RS256, private, "unknown", body(nil)), wantError: "does not list"},
		{name: "no kid", token: sign(jose.RS256, private, "", body(nil))},
		{name: "no kid, and an unknown key", token: sign(jose.RS256, other, "", body(nil)),
			wantError: "signature is invalid"},
		{name: "claims that are no JSON", token: sign(jose.RS256, private, id, []byte("alice")),
			wantError: "wrong type"},
		{name: "expired a minute ago", token: with(claims{"exp": now - 60}), wantError: "token expired"},
		{name: "not before two minutes", token: with(claims{"nbf": now + 120}), wantError: "not valid yet"},
		{name: "issued in two minutes", token: with(claims{"iat": now + 120}), wantError: "in the future",
			kafkaAccepts: "Kafka ignores iat, but one of the clocks is wrong, so exp is meaningless"},
		{name: "no exp", token: with(claims{"exp": nil}), wantError: "(iat) or no expiration time (exp)"},
		{name: "no iat", token: with(claims{"iat": nil}), wantError: "(iat) or no expiration time (exp)"},
		{name: "exp as text", token: with(claims{"exp": "never"}), wantError: "wrong type"},
		{name: "another audience", token: with(claims{"aud": "mail"}), wantError: "audience does not match"},
		{name: "no audience", token: with(claims{"aud": nil}), wantError: "audience does not match"},
		{name: "another issuer", token: with(claims{"iss": p.URL + "/other"}), wantError: "issuer does not match"},
		{name: "no issuer", token: with(claims{"iss": nil}), wantError: "issuer does not match"},
		{name: "no subject", token: with(claims{"sub": nil}), wantError: "no user name"},
		{name: "a blank subject", token: with(claims{"sub": " "}), wantError: "no user name"},
		{name: "acts as another", token: with(nil), authorizationID: "admin", wantError: "authorization ID differs"},
	}
}

// authenticateAll authenticates with all tokens concurrently, and returns the errors.
func authenticateAll(t *testing.T, address string, tokens []tokenCase) []error {
	errs := make([]error, len(tokens))
	var all sync.WaitGroup
	for i, s := range tokens {
		c := client(t, &node{address: address},
			kgo.SASL(oauth.Auth{Zid: s.authorizationID, Token: s.token}.AsMechanism()))
		ctx := deadline(t, time.Minute)
		all.Go(func() { errs[i] = c.Ping(ctx) })
	}
	all.Wait()
	return errs
}

func TestWrongTokens(t *testing.T) {
	t.Parallel()
	p := startProvider(t, time.Hour)
	p.Unavailable.Store(true)
	n := startOAuthNode(t, p, "30")
	tokens := tokenCases(t, p)
	if err := authenticateAll(t, n.address, tokens[:1])[0]; !strings.Contains(fmt.Sprint(err), "keys yet") {
		t.Errorf("before the provider's first response: %v", err)
	}
	p.Unavailable.Store(false)
	until(t, "the node has the keys", func() bool { return authenticateAll(t, n.address, tokens[:1])[0] == nil })
	for _, unavailable := range []bool{false, true} { // The cached keys stay valid while the provider is unavailable.
		p.Unavailable.Store(unavailable)
		for i, err := range authenticateAll(t, n.address, tokens) {
			if s := tokens[i]; (err == nil) != (s.wantError == "") || !strings.Contains(fmt.Sprint(err), s.wantError) {
				t.Errorf("%s: %v, want %q", s.name, err, s.wantError)
			}
		}
	}
	checkNoSecrets(t, n, strings.Split(tokens[0].token, ".")[1:]...)
}

// Apache Kafka rejects the same tokens, except those whose kafkaAccepts explains the difference.
func TestOutsideKafkaTokens(t *testing.T) {
	need.Long(t)
	t.Parallel()
	classpath, p := java(t), startProvider(t, time.Hour)
	plain, logins, controller := freeAddress(t), freeAddress(t), freeAddress(t)
	const of, module = "listener.name.sasl_plaintext.oauthbearer.", "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
	set := oauthSettings(p)
	maps.Copy(set, map[string]string{"controller.quorum.voters": "1@" + controller,
		"listeners":             "PLAINTEXT://" + plain + ",SASL_PLAINTEXT://" + logins + ",CONTROLLER://" + controller,
		of + "sasl.jaas.config": module + `LoginModule required unsecuredLoginStringClaim_sub="unused";`,
		of + "sasl.server.callback.handler.class": module + "ValidatorCallbackHandler",
		"listener.security.protocol.map":          "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"})
	kafka, err := brokers.StartKafkaAt(classpath, t.TempDir(), plain, set,
		"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="+p.KeysURL())
	if err != nil {
		t.Fatal(err)
	}
	defer kafka.End()
	tokens := tokenCases(t, p)
	for i, err := range authenticateAll(t, logins, tokens) {
		if s := tokens[i]; (err == nil) != (s.wantError == "" || s.kafkaAccepts != "") {
			t.Errorf("%s: %v", s.name, err)
		}
	}
}
