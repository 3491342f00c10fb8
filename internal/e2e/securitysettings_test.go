package e2e

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"software.sslmate.com/src/go-pkcs12"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcerts"
)

// securitySetup is one broker configuration with a listener for each setting under test.
type securitySetup struct {
	t         *testing.T
	plain     string
	set       map[string]string
	jaas      string
	keysURL   string
	attempts  []securityAttempt
	authority *testcerts.Authority
}

type securityAttempt struct {
	name, address string
	option        kgo.Opt
	accepted      bool
}

func newSecuritySetup(t *testing.T) *securitySetup {
	need.Tool(t, "keytool")
	s := &securitySetup{t: t, plain: freeAddress(t), authority: testcerts.New(t)}
	controller := freeAddress(t)
	s.set = map[string]string{"controller.quorum.voters": "1@" + controller, "controller.listener.names": "CONTROLLER",
		"listeners":                      "PLAINTEXT://" + s.plain + ",CONTROLLER://" + controller,
		"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"}
	s.addJaasCases()
	s.addStoreCases()
	s.addKeySetCases()
	return s
}

// listen adds a listener with its own properties, and returns its address.
func (s *securitySetup) listen(name, protocol string, properties map[string]string) string {
	address := freeAddress(s.t)
	s.set["listeners"] += "," + name + "://" + address
	s.set["listener.security.protocol.map"] += "," + name + ":" + protocol
	for key, value := range properties {
		s.set["listener.name."+strings.ToLower(name)+"."+key] = value
	}
	return address
}

func (s *securitySetup) addJaasCases() {
	const module = "org.apache.kafka.common.security.plain.PlainLoginModule required"
	s.jaas = s.authority.Write("server.jaas", []byte(strings.ReplaceAll(`// A comment.
Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="zk" password="zk"; };
KafkaServer {
  org.apache.kafka.common.security.scram.ScramLoginModule required;
  /* The users. */ `+module+`
  user_general="a \"quoted\" }; // word";
};
section.KafkaServer { `+module+` user_section="b"; };
property.KafkaServer { `+module+` user_section="b"; };
`, "\n", "\r\n")))
	passwords := map[string]string{"general": `a "quoted" }; // word`, "section": "b", "property": "c"}
	for listener := range passwords {
		properties := map[string]string{"sasl.enabled.mechanisms": "PLAIN"}
		if listener == "property" {
			properties["plain.sasl.jaas.config"] = module + ` user_property="c";`
		}
		address := s.listen(strings.ToUpper(listener), "SASL_PLAINTEXT", properties)
		for user, password := range passwords {
			s.attempts = append(s.attempts, securityAttempt{"JAAS: " + user + " on listener " + listener, address,
				kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()), user == listener})
		}
	}
}

// addStoreCases uses one PKCS #12 file as keystore and truststore.
func (s *securitySetup) addStoreCases() {
	authorities := map[string]*testcerts.Authority{"own": s.authority, "other": testcerts.New(s.t)}
	key, leaf := s.authority.Issue(pkix.Name{CommonName: "localhost"})
	chain := []*x509.Certificate{s.authority.Leaf}
	for i, c := range []struct {
		chain    []*x509.Certificate
		imported string
	}{{chain, ""}, {chain, "other"}, {chain, "own"}, {nil, "own"}, {nil, "other"}} {
		content, err := pkcs12.Modern.Encode(key, leaf, c.chain, "secret")
		if err != nil {
			s.t.Fatal(err)
		}
		store := s.authority.Write(fmt.Sprint(i, ".p12"), content)
		if c.imported != "" {
			if out, err := exec.Command("keytool", "-importcert", "-noprompt", "-alias", "CARoot", "-keystore", store,
				"-storepass", "secret", "-file", authorities[c.imported].Path("ca.pem")).CombinedOutput(); err != nil {
				s.t.Fatalf("keytool: %v\n%s", err, out)
			}
		}
		address := s.listen(fmt.Sprint("STORE", i), "SSL", map[string]string{"ssl.client.auth": "required",
			"ssl.keystore.location": store, "ssl.keystore.password": "secret", "ssl.keystore.type": "PKCS12",
			"ssl.truststore.location": store, "ssl.truststore.password": "secret", "ssl.truststore.type": "PKCS12"})
		for issuer, a := range authorities {
			key, leaf := a.Issue(pkix.Name{CommonName: "alice"})
			config := &tls.Config{RootCAs: x509.NewCertPool(),
				GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
					return &tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: key}, nil
				}}
			config.RootCAs.AddCert(s.authority.Leaf)
			name := fmt.Sprintf("store with %d chain CAs and imported CA %q: client of CA %q", len(c.chain), c.imported,
				issuer)
			s.attempts = append(s.attempts,
				securityAttempt{name, address, kgo.DialTLSConfig(config), issuer == c.imported})
		}
	}
}

// addKeySetCases publishes keys with the irregularities of real providers, behind two redirects.
func (s *securitySetup) addKeySetCases() {
	type members = map[string]any
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		s.t.Fatal(err)
	}
	curved, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	point, _ := curved.PublicKey.Bytes()
	encode, modulus := base64.RawURLEncoding.EncodeToString, private.N.Bytes()
	published := []members{{"kty": "future", "kid": "unknown type"}}
	mux := http.NewServeMux()
	mux.Handle("/keys", http.RedirectHandler("/keys/", http.StatusMovedPermanently))
	mux.Handle("/keys/", http.RedirectHandler("/v2", http.StatusTemporaryRedirect))
	mux.HandleFunc("/v2", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(members{"keys": published})
	})
	provider := httptest.NewServer(mux)
	s.t.Cleanup(provider.Close)
	s.keysURL = provider.URL + "/keys"
	const module = "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
	address := s.listen("OAUTH", "SASL_PLAINTEXT", map[string]string{"sasl.enabled.mechanisms": "OAUTHBEARER",
		"oauthbearer.sasl.jaas.config": module +
			`LoginModule required unsecuredLoginStringClaim_sub="unused";`,
		"oauthbearer.sasl.server.callback.handler.class": module + "ValidatorCallbackHandler"})
	maps.Copy(s.set, map[string]string{"sasl.oauthbearer.jwks.endpoint.url": s.keysURL,
		"sasl.oauthbearer.expected.issuer": "idp", "sasl.oauthbearer.expected.audience": "kafka"})
	for id, change := range map[string]members{
		"regular":             {},
		"leading zero":        {"n": encode(append([]byte{0}, modulus...))},
		"padded":              {"n": base64.URLEncoding.EncodeToString(modulus)},
		"standard base64":     {"n": base64.StdEncoding.EncodeToString(modulus)},
		"x5t in hex":          {"x5t": strings.Repeat("AB", 20)},
		"x5t is the key ID":   {"x5t": "key-1", "x5t#S256": "key-1"},
		"x5u":                 {"x5u": "certificates.pem"},
		"empty x5c":           {"x5c": []string{}},
		"alg is the key type": {"alg": "RSA"},
		"other members":       {"issuer": "idp", "nbf": 1, "key_ops": []string{"verify"}},
		"EC with leading zero": {"kty": "EC", "crv": "P-256", "x": encode(append([]byte{0}, point[1:33]...)),
			"y": encode(point[33:])},
		"for encryption": {"use": "enc"},
	} {
		key := members{"kty": "RSA", "kid": id, "n": encode(modulus), "e": "AQAB"}
		maps.Copy(key, change)
		published = append(published, key)
		signing := jose.SigningKey{Algorithm: jose.RS256, Key: jose.JSONWebKey{Key: private, KeyID: id}}
		if key["kty"] == "EC" {
			signing = jose.SigningKey{Algorithm: jose.ES256, Key: jose.JSONWebKey{Key: curved, KeyID: id}}
		}
		signer, _ := jose.NewSigner(signing, nil)
		token, err := jwt.Signed(signer).Claims(jwt.Claims{Issuer: "idp", Subject: "alice", Audience: []string{"kafka"},
			IssuedAt: jwt.NewNumericDate(time.Now()),
			Expiry:   jwt.NewNumericDate(time.Now().Add(time.Hour))}).Serialize()
		if err != nil {
			s.t.Fatal(err)
		}
		s.attempts = append(s.attempts, securityAttempt{"key: " + id, address,
			kgo.SASL(oauth.Auth{Token: token}.AsMechanism()), key["use"] != "enc"})
	}
}

func (s *securitySetup) check() {
	var all sync.WaitGroup
	for _, a := range s.attempts {
		until(s.t, "the listener of "+a.name+" is open", func() bool { // Kafka opens them one after another
			conn, err := net.Dial("tcp", a.address)
			return err == nil && conn.Close() == nil
		})
		c, ctx := client(s.t, &node{address: a.address}, a.option), deadline(s.t, time.Minute)
		all.Go(func() {
			if err := c.Ping(ctx); (err == nil) != a.accepted {
				s.t.Errorf("%s: got %v, want accepted=%v", a.name, err, a.accepted)
			}
		})
	}
	all.Wait()
}

func TestSecuritySettings(t *testing.T) {
	s := newSecuritySetup(t)
	t.Setenv("KAFKA_OPTS", "-Xmx1G -Djava.security.auth.login.config="+s.jaas)
	var settings []string
	for key, value := range s.set {
		settings = append(settings, key+"="+value)
	}
	b := prepare(t, settings...)
	b.Clients, b.address = s.plain, s.plain
	b.run()
	s.check()
	for _, id := range []string{"unknown type", "for encryption"} {
		if n := strings.Count(b.Said(), fmt.Sprintf("kid=%q reason=", id)); n != 1 {
			t.Errorf("the skipped key %q was logged %d times, want once", id, n)
		}
	}
}

// Apache Kafka accepts and rejects the same clients.
func TestOutsideKafkaSecuritySettings(t *testing.T) {
	need.Long(t)
	t.Parallel()
	classpath, s := java(t), newSecuritySetup(t)
	kafka, err := brokers.StartKafkaAt(classpath, t.TempDir(), s.plain, s.set,
		"-Djava.security.auth.login.config="+s.jaas, "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="+s.keysURL)
	if err != nil {
		t.Fatal(err)
	}
	defer kafka.End()
	s.check()
}
