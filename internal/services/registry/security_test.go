package registry_test

import (
	"log/slog"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/internal/services/registry"
	"odradek/internal/testkit/testcluster"
	"odradek/node/httpapi"
	"odradek/node/runtime"
)

var secured = []string{"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
	"inter.broker.listener.name=PLAINTEXT", "sasl.enabled.mechanisms=PLAIN",
	"sasl.mechanism.inter.broker.protocol=PLAIN",
	"listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required " +
		`username="admin" password="pw" user_admin="pw" user_reader="pw" user_writer="pw";`,
	"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:admin"}

func grant(t *testing.T, endpoint runtime.LocalEndpoint, user string, operation kmsg.ACLOperation, topic string) {
	client, err := clientlib.New(clientlib.Config{Bootstrap: endpoint.Address, Login: endpoint.Login})
	must(t, err)
	defer client.Close()
	_, err = client.Do(t.Context(), clientlib.Operation{Target: proto.Any(), Request: &kmsg.CreateACLsRequest{
		Creations: []kmsg.CreateACLsRequestCreation{{ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: topic,
			ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Principal: "User:" + user, Host: "127.0.0.1",
			Operation: operation, PermissionType: kmsg.ACLPermissionTypeAllow}}}})
	must(t, err)
}

func TestACLsAuditLogAndMetrics(t *testing.T) {
	var entries []config.Entry
	node := testcluster.InProcess(t, testcluster.Config{Settings: secured}, func(_ int, o *runtime.Options) {
		for _, e := range o.Config {
			entries = append(entries, config.Entry{Key: e.Key, Value: e.Value})
		}
	}).Node(1).Node
	door, _ := node.BrokerEndpoint()
	grant(t, door, "reader", kmsg.ACLOperationRead, "orders")
	grant(t, door, "writer", kmsg.ACLOperationWrite, "orders")
	grant(t, door, "writer", kmsg.ACLOperationAll, "eu.a_b")

	var output testcluster.Output
	log := slog.New(slog.NewTextHandler(&output, nil))
	endpoint, err := httpapi.New(httpapi.Options{Name: "schema.registry", Address: "127.0.0.1:0", Log: log},
		node.Config(), entries)
	must(t, err)
	must(t, endpoint.Listen())
	defer endpoint.Close()
	server := registry.NewServer(registry.NewTestStore(t, node, door, log))
	endpoint.Serve(node, server)
	as := func(credentials string) api {
		return api{t, http.DefaultClient, "http://" + credentials + endpoint.Address()}
	}

	const order = `{"schema":'["null","Hash"]',"references":[{"name":"Hash","subject":"hash","version":1}]}`
	as("").run("GET /subjects => 40101 *")
	as("admin:wrong@").run("GET /subjects => 40101 *")
	as("admin:pw@").run(`POST /subjects/hash/versions {"schema":'{"type":"fixed","name":"Hash","size":4}'} => {"id":1,*
		POST /subjects/orders-value/versions ` + order + ` => {"id":2,*
		POST /subjects/secret/versions {"schema":'"int"'} => {"id":3,*`)
	as("reader:pw@").run(`GET /subjects => ["orders-value"]
		GET /schemas?offset=1 => []
		GET /schemas/ids/1 => {"guid":*
		GET /schemas/ids/1/subjects => []
		GET /subjects/hash/versions/1 => {"subject":"hash",*
		GET /subjects/hash/versions => 40301 *
		GET /schemas/ids/3 => 40301 *
		GET /schemas/guids/ef524ea1-b91e-7317-3d93-8ade36c1db32 => 40301 *
		GET /subjects/secret/versions/1 => 40301 *DESCRIBE*topic secret*
		GET /subjects/missing/versions/1 => 40301 *
		GET /config/secret => 40301 *
		POST /compatibility/subjects/secret/versions {"schema":'"int"'} => 40301 *
		POST /subjects/orders-value/versions ` + order + ` => {"id":2,*
		POST /subjects/orders-key/versions {"schema":'"long"'} => 40301 *WRITE*topic orders*`)
	as("writer:pw@").run(`POST /subjects/orders-key/versions {"schema":'"long"'} => {"id":4,*
		POST /subjects/orders/versions {"schema":'"long"',"references":[{"name":"n","subject":"secret","version":1}]}
  => 40301 *secret*
		DELETE /subjects/orders-key => 40301 *DELETE*
		PUT /mode/orders-key {"mode":"READONLY"} => 40301 *ALTER_CONFIGS*
		PUT /config {"compatibility":"NONE"} => 40301 *cluster*
		PUT /config/:.eu: {"compatibility":"NONE"} => 40301 *cluster*
		PUT /config/:.eu:a%2Fb {"alias":":.:secret"} => {"alias":*
		GET /subjects/:.eu:a%2Fb/versions/1 => 40301 *secret*
		DELETE /subjects/:.eu:a%2Fb => 40301 *secret*`)
	for text, want := range map[string]int{"msg=change ": 5, "msg=change user=User:writer host=127.0.0.1": 2,
		`request=RegisterSchema on="[orders-key version=1 id=4]" outcome=done`: 1, `lacks="[WRITE TOPIC orders]"`: 1} {
		if got := strings.Count(output.String(), text); got != want {
			t.Errorf("the log has %s %d times, want %d:\n%s", text, got, want, &output)
		}
	}
	checkMetrics(t, server, 4)
}

// checkMetrics checks the number of versions, and that the manual lists each metric.
func checkMetrics(t *testing.T, server *registry.Server, versions float64) {
	gatherer := prometheus.NewPedanticRegistry()
	gatherer.MustRegister(server.Metrics())
	families, err := gatherer.Gather()
	must(t, err)
	page, err := os.ReadFile("../../../docs/operations/schema-registry.md")
	must(t, err)
	values := map[string]float64{}
	for _, f := range families {
		values[f.GetName()] = f.Metric[0].GetGauge().GetValue()
		if !strings.Contains(string(page), "`"+f.GetName()+"`") || !strings.Contains(string(page), f.GetHelp()) {
			t.Errorf("the manual lacks %s: %s", f.GetName(), f.GetHelp())
		}
	}
	if values["odradek_schema_registry_versions"] != versions {
		t.Errorf("metrics: %v", values)
	}
}
