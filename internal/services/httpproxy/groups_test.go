package httpproxy

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/security"
	"odradek/core/security/access"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcerts"
	"odradek/node/httpapi"
	"odradek/node/runtime"
)

// Guard finds the groups by a type assertion.
var _ httpapi.GroupNode = (*runtime.Node)(nil)

// engNotTemps allows all operations to the group eng and to the user named own, and denies them to the group temps.
func (f fixture) engNotTemps() {
	var acls []clientlib.ACL
	for principal, permission := range map[string]kmsg.ACLPermissionType{"Group:eng": kmsg.ACLPermissionTypeAllow,
		"User:own": kmsg.ACLPermissionTypeAllow, "Group:temps": kmsg.ACLPermissionTypeDeny} {
		for on, name := range map[kmsg.ACLResourceType]string{kmsg.ACLResourceTypeTopic: "*",
			kmsg.ACLResourceTypeCluster: access.ClusterName} {
			acls = append(acls, clientlib.ACL{Principal: principal, Host: "*", Operation: kmsg.ACLOperationAll,
				Permission: permission, Type: on, Pattern: kmsg.ACLResourcePatternTypeLiteral, Name: name})
		}
	}
	// A controller's registration can lag behind the start of the cluster.
	need.Eventually(f.t, "the ACLs are accepted", func() bool {
		return f.kafka.Admin().CreateACLs(f.t.Context(), acls...) == nil
	})
}

// expectHTTP checks the HTTP API for records, and the schema registry behind it.
func (f fixture) expectHTTP(allowed bool) {
	f.t.Helper()
	status := map[bool]int{true: http.StatusOK, false: http.StatusForbidden}[allowed]
	f.expect("/topics/t", "avro", privateRecord, status)
	f.expect(from("t", "0"), "avro", "", status)
}

// TestGroupsOfTokensOnEveryPath presents the same tokens wherever a node accepts one. With a quota in the cluster, the
// other brokers forward CreateTopics to the controller in an Envelope, and the controller authorizes it again.
func TestGroupsOfTokensOnEveryPath(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	_, keys := tokenSignedBy(t, key, "", "")
	nodes, _ := startCluster(t, 3, "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"inter.broker.listener.name=PLAINTEXT", "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
		"sasl.mechanism.inter.broker.protocol=PLAIN", "sasl.jaas.config=org.apache.kafka.common.security.plain."+
			`PlainLoginModule required username="node" password="n" user_node="n";`,
		"sasl.oauthbearer.jwks.endpoint.url=file:"+testcerts.New(t).Write("keys.json", keys),
		"sasl.oauthbearer.expected.issuer=test", "sasl.oauthbearer.expected.audience=kafka",
		"authorizer.class.name="+config.StandardAuthorizer, "super.users=User:node;User:ANONYMOUS",
		config.GroupsClaimKey+"=$.realm.roles")
	f := nodes[0]
	f.engNotTemps()
	f.create("t", 1)
	must(t, f.kafka.Admin().AlterQuotas(t.Context(), clientlib.QuotaEntity{"user": "other"},
		map[string]float64{"producer_byte_rate": 1e6}))
	must(t, f.kafka.Admin().AddUserGroups(t.Context(), "stored", "eng"))
	for _, n := range nodes {
		need.Eventually(t, "the node knows the stored group", func() bool {
			return len(n.node.ACLs().StoredGroups(access.Principal{Type: "User", Name: "stored"})) > 0
		})
	}
	for i, c := range []struct {
		user, roles string
		allowed     bool
	}{
		{"ann", `"eng"`, true}, {"ann", `"eng","temps"`, false}, {"ann", ``, false}, {"own", ``, true},
		{"own", `"temps"`, false}, {"stored", ``, true}, {"stored", `"temps"`, false},
	} {
		token, _ := tokenSignedBy(t, key, c.user, `"realm":{"roles":[`+c.roles+`]},`)
		f.authorization = "Bearer " + token
		f.expectHTTP(c.allowed)
		if err := f.node.Visit("", security.Secret(token), "127.0.0.1"); (err == nil) != c.allowed {
			t.Errorf("%+v on the admin listener: %v", c, err)
		}
		for j, n := range nodes {
			want := map[bool]errcode.Code{true: errcode.None, false: errcode.TopicAuthorizationFailed}[c.allowed]
			if got := n.createWithToken(token, fmt.Sprintf("t%d-%d", i, j)); got != want {
				t.Errorf("%+v creates a topic on node %d: %v", c, j+1, got)
			}
		}
	}
	token, _ := tokenSignedBy(t, key, "own", "")
	f.authorization = "Bearer " + token
	f.expect("/topics", "*/*", "", http.StatusUnauthorized, "the claim is missing")
	if err := f.node.Visit("", security.Secret(token), "127.0.0.1"); !strings.Contains(fmt.Sprint(err), "is missing") {
		t.Errorf("a token without the claim on the admin listener: %v", err)
	}
}

// createWithToken sends CreateTopics to the fixture's own node.
func (f fixture) createWithToken(token, topic string) errcode.Code {
	door := f.node.SASLEndpoints()[0]
	door.Login = &security.Credentials{Mechanism: security.OAuthBearer, Tokens: &bearerToken{security.Secret(token)}}
	client, err := connect(f.t.Context(), door)
	must(f.t, err)
	defer client.Close()
	req := &kmsg.CreateTopicsRequest{TimeoutMillis: 60_000,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: 1, ReplicationFactor: 1}}}
	resp, err := client.Do(f.t.Context(), clientlib.Operation{Request: req, Target: proto.Broker(door.NodeID)})
	must(f.t, err)
	return errcode.Code(resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
}

func TestGroupsOfCertificates(t *testing.T) {
	ca := testcerts.New(t)
	f := start(t, "listeners=SSL://127.0.0.1:0", "inter.broker.listener.name=SSL", "ssl.client.auth=required",
		"ssl.keystore.location="+ca.Identity("node"), "ssl.truststore.location="+ca.Path("ca.pem"),
		"http.proxy.ssl=true", "authorizer.class.name="+config.StandardAuthorizer, "super.users=User:CN=node",
		config.GroupsAttributeKey+"=OU")
	f.engNotTemps()
	f.create("t", 1)
	for _, units := range []string{"eng", "eng temps", ""} {
		file := ca.Identity("app", strings.Fields(units)...)
		pair, err := tls.LoadX509KeyPair(file, file)
		must(t, err)
		settings := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{pair}}
		settings.RootCAs.AddCert(ca.Leaf)
		f.client = &http.Client{Timeout: f.client.Timeout, Transport: &http.Transport{TLSClientConfig: settings}}
		f.expectHTTP(units == "eng")
	}
}
