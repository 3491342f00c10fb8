package iceberg

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

// until repeats a command until its output has a text, whatever its exit code.
func (c *cluster) until(line, text string) {
	c.t.Helper()
	c.retry(line+" prints "+text, func() error {
		if out, _ := c.command(strings.Fields(line)...); !strings.Contains(out, text) {
			return fmt.Errorf("got %s", out)
		}
		return nil
	})
}

// script runs commands. Each gets its own text as input.
func (c *cluster) script(lines ...string) {
	c.t.Helper()
	for _, line := range lines {
		_, err := c.nodes.Command(c.t.Context(), line, strings.Fields(line)...)
		check(c.t, err)
	}
}

const createRaw = "topic create t -p 1 -c odradek.iceberg.mode=raw"

func TestSecuredBroker(t *testing.T) {
	c := startCluster(t, 1, &lake{}, "iceberg.url=file://"+t.TempDir(), "super.users=User:node",
		"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT", "sasl.enabled.mechanisms=PLAIN",
		"sasl.mechanism.inter.broker.protocol=PLAIN", "inter.broker.listener.name=PLAINTEXT",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule "+
			`required username="node" password="p" user_node="p" user_viewer="p" user_operator="p";`)
	const as = " -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=PLAIN -X sasl.password=p -X sasl.username="
	c.script(createRaw+as+"node", "produce t"+as+"node")
	c.until("iceberg status t"+as+"viewer", "CLUSTER_AUTHORIZATION_FAILED")
	c.script("acl add --allow viewer --cluster --operation describe"+as+"node",
		"acl add --allow operator --cluster --operation alter"+as+"node")
	c.until("iceberg status t --wait -o json"+as+"viewer", `"rows": 1,`)
	c.until("iceberg verify t"+as+"viewer", "CLUSTER_AUTHORIZATION_FAILED")
	c.until("iceberg verify t"+as+"operator", "equal")
	c.script("iceberg resume t --yes" + as + "operator")
	need.Eventually(t, "the broker logs an audit event", func() bool {
		return strings.Contains(c.nodes[0].Said(), "resume t")
	})
}

func TestHungCatalogDoesNotBlockTheBroker(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer silent.Close()
	file := filepath.Join(t.TempDir(), "catalog.properties")
	check(t, os.WriteFile(file, []byte("uri=http://"+silent.Addr().String()), 0o600))
	c := startCluster(t, 1, &lake{}, "iceberg.url=file://"+t.TempDir(), "iceberg.catalog.file="+file)
	c.script(createRaw, "produce t")
	check(t, c.nodes[0].Stop(hangTimeout))
	check(t, c.nodes.Start(t.Context(), hangTimeout))
	c.script("produce t")
	check(t, silent.Close())
	c.until("iceberg status t", "failing")
	out, _ := exec.Command(binary, append([]string{"doctor"}, c.nodes[0].Args()[1:]...)...).CombinedOutput()
	if !strings.Contains(string(out), silent.Addr().String()) {
		t.Errorf("odradek doctor does not name the catalog:\n%s", out)
	}
}

func TestResumeAfterRestore(t *testing.T) {
	backup := "file://" + t.TempDir()
	c := startCluster(t, 1, &lake{}, "iceberg.url=file://"+t.TempDir(), "tier.url="+backup, "backup.enable=true",
		"backup.interval.ms=3600000")
	c.script(createRaw, "produce t", "backup create", "produce t", "iceberg status t --wait", "topic delete t",
		"restore --topic t --from "+backup, "produce t")
	c.until("iceberg status t", "stopped")
	c.script("iceberg resume t --yes", "iceberg status t --wait", "iceberg verify t")
	c.until("iceberg status t -o json", `"rows": 3,`)

	plain := startCluster(t, 1, &lake{}, "tier.url=file://"+t.TempDir())
	if out := plain.run("restore", "--topic", "t", "--from", backup); !strings.Contains(out, "without the Iceberg") {
		t.Errorf("a restore into a cluster without iceberg.url does not warn:\n%s", out)
	}
}

func TestResumeAfterMirrorFailover(t *testing.T) {
	tables, sources := "iceberg.url=file://"+t.TempDir(), t.TempDir()
	east := startCluster(t, 1, &lake{}, tables)
	check(t, os.WriteFile(filepath.Join(sources, "east.properties"),
		[]byte("bootstrap.servers="+east.nodes[0].Clients), 0o600))
	west := startCluster(t, 1, &lake{}, tables, "mirror.sources.dir="+sources, "mirror.sync.interval.ms=100")
	east.script(createRaw, "produce t", "iceberg status t --wait")
	west.script("mirror create east --topic t", "mirror status east --wait")
	west.until("iceberg status", "no topic has an Iceberg table")
	west.script("topic alter t -c odradek.iceberg.mode=raw")
	west.until("iceberg status t", "read-only")
	east.nodes.Kill()
	west.script("mirror failover east --yes", "produce t")
	west.until("iceberg status t", "stopped")
	west.script("iceberg resume t --yes", "iceberg status t --wait", "iceberg verify t")
	west.until("iceberg status t -o json", `"rows": 2,`)
}
