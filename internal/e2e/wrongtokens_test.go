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

	"odradek/internal/checks/need"
	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/idp"
)

// shownToken is a token, and what becomes of it.
type shownToken struct {
	name, token string
	as          string // whom its bearer wants to act as
	refusal     string // a part of ours; empty: it is taken
	kafkaTakes  string // why we refuse what Apache Kafka takes
}

// shownTokens are three that are right, and those that are wrong in one way each.
func shownTokens(t *testing.T, p *idp.Provider) []shownToken {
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
	part, right := base64.RawURLEncoding.EncodeToString, strings.Split(with(nil), ".")
	public, _ := x509.MarshalPKIXPublicKey(&private.PublicKey)
	return []shownToken{
		{name: "right", token: with(nil)},
		{name: "right, for several audiences", token: with(claims{"aud": []string{"other", idp.Audience}})},
		{name: "right, by a clock that is 20 s ahead", token: with(claims{"iat": now + 20, "nbf": now + 20})},
		{name: "no token at all", token: "opaque", refusal: "not a signed JSON Web Token"},
		{name: "alg none", token: part([]byte(`{"alg":"none","kid":"`+id+`"}`)) + "." + right[1] + ".",
			refusal: "(alg)"},
		{name: "the public key as a shared one", token: sign(jose.HS256, public, id, body(nil)), refusal: "(alg)"},
		{name: "another algorithm than its key's", token: sign(jose.PS256, private, id, body(nil)),
			refusal:    "does not match its algorithm",
			kafkaTakes: "it passes over the alg of a key, which RFC 8725 says to heed"},
		{name: "no signature", token: right[0] + "." + right[1] + ".", refusal: "signature is invalid"},
		{name: "claims changed", token: right[0] + "." + part(body(claims{"sub": "admin"})) + "." + right[2],
			refusal: "signature is invalid"},
		{name: "a stranger's key", token: sign(jose.RS256, other, id, body(nil)), refusal: "signature is invalid"},
		{name: "an unknown kid", token: sign(jose.RS256, private, "unknown", body(nil)), refusal: "does not list"},
		{name: "no kid", token: sign(jose.RS256, private, "", body(nil))},
		{name: "no kid, and an unknown key", token: sign(jose.RS256, other, "", body(nil)),
			refusal: "signature is invalid"},
		{name: "claims that are no JSON", token: sign(jose.RS256, private, id, []byte("alice")), refusal: "wrong type"},
		{name: "expired a minute ago", token: with(claims{"exp": now - 60}), refusal: "token expired"},
		{name: "not before two minutes", token: with(claims{"nbf": now + 120}), refusal: "not valid yet"},
		{name: "issued in two minutes", token: with(claims{"iat": now + 120}), refusal: "in the future",
			kafkaTakes: "it does not look at iat; one of the two clocks is wrong, and exp means nothing then"},
		{name: "no exp", token: with(claims{"exp": nil}), refusal: "(iat) or no expiration time (exp)"},
		{name: "no iat", token: with(claims{"iat": nil}), refusal: "(iat) or no expiration time (exp)"},
		{name: "exp as text", token: with(claims{"exp": "never"}), refusal: "wrong type"},
		{name: "another audience", token: with(claims{"aud": "mail"}), refusal: "audience does not match"},
		{name: "no audience", token: with(claims{"aud": nil}), refusal: "audience does not match"},
		{name: "another issuer", token: with(claims{"iss": p.URL + "/other"}), refusal: "issuer does not match"},
		{name: "no issuer", token: with(claims{"iss": nil}), refusal: "issuer does not match"},
		{name: "no subject", token: with(claims{"sub": nil}), refusal: "no user name"},
		{name: "a blank subject", token: with(claims{"sub": " "}), refusal: "no user name"},
		{name: "acts as another", token: with(nil), as: "admin", refusal: "authorization ID differs"},
	}
}

// showAll logs in with each token, side by side, and returns the errors.
func showAll(t *testing.T, address string, tokens []shownToken) []error {
	errs := make([]error, len(tokens))
	var all sync.WaitGroup
	for i, s := range tokens {
		c := client(t, &node{address: address}, kgo.SASL(oauth.Auth{Zid: s.as, Token: s.token}.AsMechanism()))
		ctx := deadline(t, time.Minute)
		all.Go(func() { errs[i] = c.Ping(ctx) })
	}
	all.Wait()
	return errs
}

func TestWrongTokens(t *testing.T) {
	t.Parallel()
	p := startProvider(t, time.Hour)
	p.Away.Store(true)
	n := startTrusting(t, p, "30")
	tokens := shownTokens(t, p)
	if err := showAll(t, n.address, tokens[:1])[0]; !strings.Contains(fmt.Sprint(err), "keys yet") {
		t.Errorf("before the provider has ever answered: %v", err)
	}
	p.Away.Store(false)
	until(t, "the node has the keys", func() bool { return showAll(t, n.address, tokens[:1])[0] == nil })
	for _, away := range []bool{false, true} { // the keys that the node has go on holding
		p.Away.Store(away)
		for i, err := range showAll(t, n.address, tokens) {
			if s := tokens[i]; (err == nil) != (s.refusal == "") || !strings.Contains(fmt.Sprint(err), s.refusal) {
				t.Errorf("%s: %v, want %q", s.name, err, s.refusal)
			}
		}
	}
	keepsSecrets(t, n, strings.Split(tokens[0].token, ".")[1:]...)
}

// Apache Kafka refuses the same tokens, but for those that say why not.
func TestOutsideKafkaTokens(t *testing.T) {
	need.Long(t)
	t.Parallel()
	classpath, p := java(t), startProvider(t, time.Hour)
	plain, logins, controller := freeAddress(t), freeAddress(t), freeAddress(t)
	const of, module = "listener.name.sasl_plaintext.oauthbearer.", "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
	set := trusting(p)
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
	tokens := shownTokens(t, p)
	for i, err := range showAll(t, logins, tokens) {
		if s := tokens[i]; (err == nil) != (s.refusal == "" || s.kafkaTakes != "") {
			t.Errorf("%s: %v", s.name, err)
		}
	}
}
