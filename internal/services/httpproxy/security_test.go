package httpproxy

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/security"
	"odradek/internal/testkit/testcerts"
)

func (f fixture) as(user, password string) fixture {
	f.authorization = "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
	return f
}

func (f fixture) allow(user string, operation kmsg.ACLOperation, topic string) {
	must(f.t, f.kafka.Admin().CreateACLs(f.t.Context(), clientlib.ACL{Principal: "User:" + user, Host: "*",
		Operation: operation, Permission: kmsg.ACLPermissionTypeAllow, Type: kmsg.ACLResourceTypeTopic,
		Pattern: kmsg.ACLResourcePatternTypeLiteral, Name: topic}))
}

// checkPermissions grants a user one permission after another. Schema 1 belongs to another topic.
func (f fixture) checkPermissions(user, topic string) {
	f.create(topic, 1)
	f.expect("/topics", "*/*", "", 200, "[]")
	f.expect("/topics/"+topic, "json", oneRecord, 403, "User:"+user+" lacks WRITE")
	f.expect(f.v3(topic), plainJSON, `{"value":{"type":"JSON","data":1}}`, 403, "40301")
	f.allow(user, kmsg.ACLOperationWrite, topic)
	f.expect("/topics", "*/*", "", 200, `["`+topic+`"]`)
	f.expect("/topics/"+topic, "binary", `{"records":[{"value":"AAAAAAEC"}]}`, 200, `"offset":0`)
	f.expect("/topics/"+topic, "avro", `{"value_schema_id":1,`+oneRecord[1:], 403, "40301")
	f.expect(from(topic, "0"), "binary", "", 403, "lacks READ")
	f.allow(user, kmsg.ACLOperationRead, topic)
	f.expect(from(topic, "0"), "binary", "", 200, "AAAAAAEC")
	f.expect(from(topic, "0"), "avro", "", 403, "40301")
	f.allow(user, kmsg.ACLOperationWrite, "uncreated")
	f.expect("/topics/uncreated", "json", oneRecord, 404, "40401")
}

const privateRecord = `{"value_schema":"\"int\"","records":[{"value":1}]}`

// signedToken returns a JWT for a user, and the key set that verifies it.
func signedToken(t *testing.T, user string) (token string, keys []byte) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	return tokenSignedBy(t, key, user, "")
}

// tokenSignedBy is signedToken with further claims, each of which ends with a comma.
func tokenSignedBy(t *testing.T, key *ecdsa.PrivateKey, user, claims string) (token string, keys []byte) {
	encode := base64.RawURLEncoding.EncodeToString
	token = encode([]byte(`{"alg":"ES256","kid":"k"}`)) + "." + encode(fmt.Appendf(nil,
		`{%s"sub":%q,"iss":"test","aud":"kafka","iat":%d,"exp":%d}`, claims, user, time.Now().Unix(),
		time.Now().Unix()+3600))
	digest := sha256.Sum256([]byte(token))
	r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
	must(t, err)
	point, err := key.PublicKey.Bytes()
	must(t, err)
	return token + "." + encode(append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...)),
		fmt.Appendf(nil, `{"keys":[{"kty":"EC","crv":"P-256","kid":"k","x":%q,"y":%q}]}`, encode(point[1:33]),
			encode(point[33:]))
}

func TestPasswordsAndTokens(t *testing.T) {
	const plain = ".plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
	token, keys := signedToken(t, "token")
	f := start(t, "listeners=NODES://127.0.0.1:0,APPS://127.0.0.1:0", "inter.broker.listener.name=NODES",
		"listener.security.protocol.map=NODES:SASL_PLAINTEXT,APPS:SASL_PLAINTEXT",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,OAUTHBEARER", "sasl.mechanism.inter.broker.protocol=PLAIN",
		"listener.name.nodes"+plain+`username="node" password="n" user_node="n";`,
		"listener.name.apps"+plain+`user_plain="p";`,
		"sasl.oauthbearer.jwks.endpoint.url=file:"+testcerts.New(t).Write("keys.json", keys),
		"sasl.oauthbearer.expected.issuer=test", "sasl.oauthbearer.expected.audience=kafka",
		"authorizer.class.name="+config.StandardAuthorizer, "super.users=User:node")
	must(t, f.kafka.Admin().SetPassword(t.Context(), "scram", "s", security.ScramSHA256))
	f.expect("/topics", "*/*", "", 401, "40101")
	f.as("node", "n").expect("/topics/private", "avro", privateRecord, 200)
	f.as("node", "wrong").expect("/topics/private", "json", oneRecord, 401, "40101")
	f.as("plain", "p").checkPermissions("plain", "a")
	f.as("scram", "s").checkPermissions("scram", "b")
	must(t, f.kafka.Admin().DeleteUser(t.Context(), "scram"))
	f.as("scram", "s").expect("/topics/b", "json", oneRecord, 401, "40101")
	f.authorization = "Bearer " + token
	f.checkPermissions("token", "c")
}

func TestClientCertificates(t *testing.T) {
	ca := testcerts.New(t)
	f := start(t, "listeners=SSL://127.0.0.1:0", "inter.broker.listener.name=SSL", "ssl.client.auth=required",
		"ssl.keystore.type=PEM", "ssl.keystore.location="+ca.Identity("node"), "ssl.truststore.type=PEM",
		"ssl.truststore.location="+ca.Path("ca.pem"), "http.proxy.ssl=true",
		"authorizer.class.name="+config.StandardAuthorizer, "super.users=User:CN=node;User:CN=admin")
	with := func(names ...string) fixture {
		settings := &tls.Config{RootCAs: x509.NewCertPool()}
		settings.RootCAs.AddCert(ca.Leaf)
		for _, name := range names {
			file := ca.Identity(name)
			pair, err := tls.LoadX509KeyPair(file, file)
			must(t, err)
			settings.Certificates = append(settings.Certificates, pair)
		}
		f.client = &http.Client{Timeout: f.client.Timeout, Transport: &http.Transport{TLSClientConfig: settings}}
		return f
	}
	with().expect("/topics", "*/*", "", 401, "certificate")
	with("admin").expect("/topics/private", "avro", privateRecord, 200)
	with("app").checkPermissions("CN=app", "a")
}
