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

	"odradek/internal/testcerts"
)

// user is who logs in. The password of each is its name.
type user string

const (
	administrator user = "admin" // by PLAIN; may do everything
	worker        user = "alice" // by SCRAM; may do what its ACLs say
)

// guard is what a cluster needs where everybody logs in over TLS. Without one nobody does.
type guard struct {
	authority *testcerts.Authority
}

// folder lets certificates of tests be made where there is no test.
type folder struct {
	testing.TB
	path string
}

func (f folder) TempDir() string   { return f.path }
func (f folder) Helper()           {}
func (f folder) Fatal(args ...any) { panic(fmt.Sprint(args...)) }

func newGuard(dir string) *guard {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		panic(err)
	}
	return &guard{authority: testcerts.New(folder{path: dir})}
}

// settings are what a node's server.properties says of it: three listeners, so that clients, brokers and
// controllers have one each.
func (g *guard) settings(m *member, between string) []string {
	if g == nil {
		return append(plainListeners(m), "super.users=User:ANONYMOUS")
	}
	const class = "org.apache.kafka.common.security.plain.PlainLoginModule required "
	nodes := class + `username="node" password="node" user_node="node";`
	out := []string{
		"listener.security.protocol.map=CLIENTS:SASL_SSL,BROKERS:SASL_SSL,CONTROLLER:SASL_SSL",
		"ssl.keystore.type=PEM", "ssl.keystore.location=" + g.authority.Identity(fmt.Sprintf("node-%d", m.ID)),
		"ssl.truststore.type=PEM", "ssl.truststore.location=" + g.authority.Path("ca.pem"),
		"super.users=User:node;User:" + string(administrator),
		"sasl.mechanism.controller.protocol=PLAIN", "sasl.enabled.mechanisms=PLAIN",
		"listener.name.controller.plain.sasl.jaas.config=" + nodes,
	}
	var listeners []string
	if m.serves("broker") {
		listeners = append(listeners, "CLIENTS://"+m.Clients, "BROKERS://"+between)
		out = append(out, "inter.broker.listener.name=BROKERS", "sasl.mechanism.inter.broker.protocol=PLAIN",
			"listener.name.brokers.plain.sasl.jaas.config="+nodes,
			"listener.name.clients.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256",
			fmt.Sprintf("listener.name.clients.plain.sasl.jaas.config=%suser_%[2]s=\"%[2]s\";", class, administrator),
			"listener.name.clients.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;")
	}
	if m.serves("controller") {
		listeners = append(listeners, "CONTROLLER://"+m.Controllers)
	}
	return append(out, "listeners="+strings.Join(listeners, ","))
}

// plainListeners are those of a node that is not both broker and controller.
func plainListeners(m *member) []string {
	switch m.roles {
	case "broker":
		return []string{"listeners=PLAINTEXT://" + m.Clients}
	case "controller":
		return []string{"listeners=CONTROLLER://" + m.Controllers}
	}
	return nil
}

// login is how a client of Go's becomes that user.
func (g *guard) login(as user) []kgo.Opt {
	if g == nil {
		return nil
	}
	pool := x509.NewCertPool()
	pool.AddCert(g.authority.Leaf)
	how := scram.Auth{User: string(as), Pass: string(as)}.AsSha256Mechanism()
	if as == administrator {
		how = plain.Auth{User: string(as), Pass: string(as)}.AsMechanism()
	}
	return []kgo.Opt{kgo.DialTLSConfig(&tls.Config{RootCAs: pool}), kgo.SASL(how)}
}

// properties writes the file with which clients of Java's become that user.
func (c *cluster) properties(as user) (string, error) {
	lines := []string{"bootstrap.servers=" + strings.Join(c.bootstrap(), ",")}
	if c.guard != nil {
		mechanism, module := "SCRAM-SHA-256", "scram.Scram"
		if as == administrator {
			mechanism, module = "PLAIN", "plain.Plain"
		}
		lines = append(lines, "security.protocol=SASL_SSL", "ssl.truststore.type=PEM", "ssl.truststore.location="+c.guard.authority.Path("ca.pem"),
			"sasl.mechanism="+mechanism, fmt.Sprintf("sasl.jaas.config=org.apache.kafka.common.security.%sLoginModule required username=\"%s\" password=\"%[2]s\";", module, as))
	}
	path := filepath.Join(c.dir, string(as)+".properties")
	return path, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600)
}

// grant makes the user of the load, and gives it what the load needs.
func (c *cluster) grant(ctx context.Context) error {
	if c.guard == nil {
		return nil
	}
	admin := kadm.NewClient(c.client)
	made, err := admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: string(worker), Mechanism: kadm.ScramSha256, Iterations: 4096, Password: string(worker)}})
	if err != nil {
		return err
	}
	if err := made[string(worker)].Err; err != nil {
		return err
	}
	for _, rights := range []*kadm.ACLBuilder{
		kadm.NewACLs().Topics(topic, "transactions", "numbers", "out").Operations(kadm.OpRead, kadm.OpWrite, kadm.OpDescribe),
		kadm.NewACLs().Groups("classic", "consumer", "transactions", "once").Operations(kadm.OpRead, kadm.OpDescribe),
		kadm.NewACLs().TransactionalIDs("roll").Operations(kadm.OpWrite, kadm.OpDescribe),
		kadm.NewACLs().TransactionalIDs("once").ResourcePatternType(kadm.ACLPatternPrefixed).Operations(kadm.OpWrite, kadm.OpDescribe),
		kadm.NewACLs().Topics("once", string(worker)).ResourcePatternType(kadm.ACLPatternPrefixed).
			Operations(kadm.OpRead, kadm.OpWrite, kadm.OpDescribe, kadm.OpCreate, kadm.OpDelete),
	} {
		if rights = rights.Allow("User:" + string(worker)); !rights.HasResource() {
			return fmt.Errorf("rights without a resource")
		}
		results, err := admin.CreateACLs(ctx, rights)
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
