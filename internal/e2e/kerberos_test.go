package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testkdc"
)

// kerberosFile writes the properties with which Java clients and our commands authenticate as a principal.
func kerberosFile(t *testing.T, kdc *testkdc.KDC, principal, service string) string {
	path := filepath.Join(t.TempDir(), "client.properties")
	text := "security.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=" + service + "\nsasl.jaas.config=" +
		kdc.JAAS(principal) + "\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestOutsideKerberos(t *testing.T) {
	kdc := testkdc.Start(t)
	n := prepare(t, "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT", "inter.broker.listener.name=PLAINTEXT",
		"listener.name.plaintext.gssapi.sasl.jaas.config="+kdc.JAAS("kafka/localhost"),
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:kafka;User:ada", "group.initial.rebalance.delay.ms=0")
	address := strings.Replace(n.address, "127.0.0.1", "localhost", 1)
	n.Flags = append(n.Flags, "--set", "advertised.listeners=PLAINTEXT://"+address)
	n.run()
	kdc.Keytab("http/localhost")
	ada, other := kerberosFile(t, kdc, "ada", "kafka"), kerberosFile(t, kdc, "ada/web", "http")
	const wrongService = `the ticket is for the service "http/localhost@`

	cli := ownCommand(t, "ODRADEK_BOOTSTRAP="+address)
	cli.expect(t, "topic create t --config "+ada, "", 0, "")
	cli.expect(t, "topic create u --config "+kerberosFile(t, kdc, "bob", "kafka"), "", 4, "CREATE")
	cli.expect(t, "topic list --config "+other, "", 4, wrongService)
	cli.expect(t, "topic list -X sasl.kerberos.service.name=none --config "+ada, "", 4, "does not know the service")

	producer := javaTool(t, "ConsoleProducer")
	producer.env = []string{"JAVA_TOOL_OPTIONS=-Djava.security.krb5.conf=" + kdc.Config}
	produce := "--sync --topic t --bootstrap-server " + address + " --command-config "
	producer.expect(t, produce+ada, "from Java\n", 0, "")
	producer.expect(t, produce+other, "rejected\n", 1, wrongService)
	cli.expect(t, "consume t --group g --config "+ada, "", 0, "from Java")
	awaitPage(t, n, "/metrics/detail", `kafka_consumergroup_lag\{consumergroup="g"`) // the node connects to itself

	need.Tool(t, "kcat")
	kcat := &program{args: []string{"kcat", "-b", address, "-X", "security.protocol=SASL_PLAINTEXT", "-X",
		"sasl.kerberos.min.time.before.relogin=0", "-X", "broker.address.family=v4", "-m", "60"},
		env: []string{"KRB5CCNAME=" + kdc.Kinit("ada/kcat", kdc.Keytab("ada/kcat"))}}
	kcat.expect(t, "-P -t t", "from librdkafka\n", 0, "")
	kcat.expect(t, "-C -t t -e -q", "", 0, "from Java\nfrom librdkafka\n")
}

func TestKerberosBetweenNodes(t *testing.T) {
	kdc, dir, cli := testkdc.Start(t), t.TempDir(), ownCommand(t)
	cluster, err := brokers.StartCluster(cli.args[0], dir, brokers.Loopback(3, dir), map[string]string{
		"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
		"inter.broker.listener.name":     "PLAINTEXT", "sasl.jaas.config": kdc.JAAS("kafka/127.0.0.1"),
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users":           "User:kafka;User:ada"})
	defer cluster.End()
	if err != nil {
		t.Fatalf("%v\n%s", err, tail(cluster.Nodes[0].Said(), 3000))
	}
	cli.env = []string{"KRB5CCNAME=" + kdc.Kinit("ada", kdc.Keytab("ada")),
		"ODRADEK_BOOTSTRAP=" + cluster.Nodes[0].Address}
	const flags = " --timeout 1m -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=GSSAPI"
	cli.expect(t, "topic create t -p 3 -r 3 -c min.insync.replicas=3"+flags, "", 0, "")
	cli.expect(t, "produce t"+flags, "replicated\n", 0, "")
	cli.expect(t, "consume t"+flags, "", 0, "replicated")
}
