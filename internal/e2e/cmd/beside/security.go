package beside

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/internal/testkit/testcerts"
)

// user is a SASL user. Its password is its name.
type user string

const (
	administrator user = "admin" // uses PLAIN, and is a superuser
	worker        user = "alice" // uses SCRAM, and is limited by ACLs
)

// clusterSecurity holds the CA of a cluster that uses SASL over TLS. A nil pointer means no authentication.
type clusterSecurity struct {
	ca *testcerts.Authority
}

// dirTB lets package testcerts create certificates outside a test.
type dirTB struct {
	testing.TB
	path string
}

func (f dirTB) TempDir() string   { return f.path }
func (f dirTB) Helper()           {}
func (f dirTB) Fatal(args ...any) { panic(fmt.Sprint(args...)) }

func newClusterSecurity(dir string) *clusterSecurity {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		panic(err)
	}
	return &clusterSecurity{ca: testcerts.New(dirTB{path: dir})}
}

// settings returns a node's security properties. Clients, brokers and controllers each have their own listener.
func (g *clusterSecurity) settings(m *member, interBroker string) []string {
	if g == nil {
		return append(plainListeners(m), "super.users=User:ANONYMOUS")
	}
	const class = "org.apache.kafka.common.security.plain.PlainLoginModule required "
	nodes := class + `username="node" password="node" user_node="node";`
	out := []string{
		"listener.security.protocol.map=CLIENTS:SASL_SSL,BROKERS:SASL_SSL,CONTROLLER:SASL_SSL",
		"ssl.keystore.type=PEM", "ssl.keystore.location=" + g.ca.Identity(fmt.Sprintf("node-%d", m.ID)),
		"ssl.truststore.type=PEM", "ssl.truststore.location=" + g.ca.Path("ca.pem"),
		"super.users=User:node;User:" + string(administrator),
		"sasl.mechanism.controller.protocol=PLAIN", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.controller.plain.sasl.jaas.config=" + nodes,
	}
	var listeners []string
	if m.hasRole("broker") {
		listeners = append(listeners, "CLIENTS://"+m.Clients, "BROKERS://"+interBroker)
		out = append(out, "inter.broker.listener.name=BROKERS", "sasl.mechanism.inter.broker.protocol=PLAIN",
			"listener.name.brokers.plain.sasl.jaas.config="+nodes,
			"listener.name.clients.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256",
			fmt.Sprintf("listener.name.clients.plain.sasl.jaas.config=%suser_%[2]s=\"%[2]s\";", class, administrator),
			"listener.name.clients.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;")
	}
	if m.hasRole("controller") {
		listeners = append(listeners, "CONTROLLER://"+m.Controllers)
	}
	return append(out, "listeners="+strings.Join(listeners, ","))
}

// plainListeners returns the listeners of a node that has only one role.
func plainListeners(m *member) []string {
	switch m.roles {
	case "broker":
		return []string{"listeners=PLAINTEXT://" + m.Clients}
	case "controller":
		return []string{"listeners=CONTROLLER://" + m.Controllers}
	}
	return nil
}

// clientOptions returns the franz-go options that authenticate as a user.
func (g *clusterSecurity) clientOptions(as user) []kgo.Opt {
	if g == nil {
		return nil
	}
	pool := x509.NewCertPool()
	pool.AddCert(g.ca.Leaf)
	mechanism := scram.Auth{User: string(as), Pass: string(as)}.AsSha256Mechanism()
	if as == administrator {
		mechanism = plain.Auth{User: string(as), Pass: string(as)}.AsMechanism()
	}
	return []kgo.Opt{kgo.DialTLSConfig(&tls.Config{RootCAs: pool}), kgo.SASL(mechanism)}
}

// properties writes the properties file with which Java clients authenticate as a user.
func (c *cluster) properties(as user) (string, error) {
	lines := []string{"bootstrap.servers=" + strings.Join(c.bootstrap(), ",")}
	if c.security != nil {
		mechanism, module := "SCRAM-SHA-256", "scram.Scram"
		if as == administrator {
			mechanism, module = "PLAIN", "plain.Plain"
		}
		lines = append(lines, "security.protocol=SASL_SSL", "ssl.truststore.type=PEM",
			"ssl.truststore.location="+c.security.ca.Path("ca.pem"),
			"sasl.mechanism="+mechanism, fmt.Sprintf("sasl.jaas.config=org.apache.kafka.common.security.%sLoginModule required username=\"%s\" password=\"%[2]s\";", module, as))
	}
	path := filepath.Join(c.dir, string(as)+".properties")
	return path, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600)
}

// grant creates the user that runs the load, and its ACLs.
func (c *cluster) grant(ctx context.Context) error {
	if c.security == nil {
		return nil
	}
	admin := kadm.NewClient(c.client)
	result, err := admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: string(worker),
		Mechanism: kadm.ScramSha256, Iterations: 4096, Password: string(worker)}})
	if err != nil {
		return err
	}
	if err := result[string(worker)].Err; err != nil {
		return err
	}
	for _, acls := range []*kadm.ACLBuilder{
		kadm.NewACLs().Topics(topic, "transactions", "numbers", "out").Operations(kadm.OpRead, kadm.OpWrite, kadm.OpDescribe),
		kadm.NewACLs().Groups("classic", "consumer", "transactions", "once").Operations(kadm.OpRead, kadm.OpDescribe),
		kadm.NewACLs().TransactionalIDs("roll").Operations(kadm.OpWrite, kadm.OpDescribe),
		kadm.NewACLs().TransactionalIDs("once").ResourcePatternType(kadm.ACLPatternPrefixed).Operations(kadm.OpWrite, kadm.OpDescribe),
		kadm.NewACLs().Topics("once", string(worker)).ResourcePatternType(kadm.ACLPatternPrefixed).
			Operations(kadm.OpRead, kadm.OpWrite, kadm.OpDescribe, kadm.OpCreate, kadm.OpDelete),
	} {
		if acls = acls.Allow("User:" + string(worker)); !acls.HasResource() {
			return fmt.Errorf("ACL without a resource")
		}
		results, err := admin.CreateACLs(ctx, acls)
		if err != nil {
			return err
		}
		for _, r := range results {
			if r.Err != nil {
				return r.Err
			}
		}
	}
	return nil
}
