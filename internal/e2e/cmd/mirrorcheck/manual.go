package mirrorcheck

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"regexp"
	"strings"
	"time"

	"odradek/internal/testkit/testcluster"
)

var (
	stepStart = regexp.MustCompile(`(?m)^\d\. `)
	codeBlock = regexp.MustCompile("(?s)```(\\w+)\n(.*?) *```")
	timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`)
)

// procedure returns the numbered steps of a section. Each step maps a language to the text of its code block.
func (r *run) procedure(title string) (steps []map[string]string) {
	page := string(must(os.ReadFile(r.env.Tree("docs/operations/mirroring.md"))))
	_, section, found := strings.Cut(page, "\n## "+title+"\n")
	require(found, "the manual has no section %q", title)
	section, _, _ = strings.Cut(section, "\n## ")
	for _, text := range stepStart.Split(section, -1)[1:] {
		step := map[string]string{}
		for _, m := range codeBlock.FindAllStringSubmatch(text, -1) {
			step[m[1]] = m[2]
		}
		steps = append(steps, step)
	}
	return steps
}

// follow runs the commands of each step, after the actions that the step describes in words, and compares the output
// with the sample.
func (c *cluster) follow(title string, actions map[int]func(step map[string]string)) {
	words := func(text string) string {
		return strings.Join(strings.Fields(timestamp.ReplaceAllString(text, "TIME")), " ")
	}
	steps := c.procedure(title)
	for i, step := range steps {
		if action := actions[i+1]; action != nil {
			action(step)
		}
		got := c.sh(step["sh"])
		_, want, _ := strings.Cut(step["text"], "\n") // only a terminal gets the header
		require(strings.HasSuffix(words(got), words(want)), "%s, step %d prints:\n%s", title, i+1, got)
	}
	report("%s: all %d steps work as written", title, len(steps))
}

// certificate writes server.pem with a key and a self-signed certificate, and ca.pem with only the certificate.
func (r *run) certificate() {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	c := &x509.Certificate{SerialNumber: big.NewInt(1), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	c.Subject.CommonName = "hosted"
	encode := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	public := encode("CERTIFICATE", must(x509.CreateCertificate(rand.Reader, c, c, &key.PublicKey, key)))
	r.write("ca.pem", public)
	r.write("server.pem", encode("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))), public)
}

// hostedKafka starts Kafka with TLS, SCRAM and ACLs. It returns a function that makes a client file from the manual's.
func (r *run) hostedKafka() (clientFile func(name, user, password string)) {
	r.certificate()
	places := must(testcluster.Places(2))
	at := places[0]
	r.kafkaAt("kafka", places[:1], []string{"--add-scram", "SCRAM-SHA-512=[name=admin,password=secret]",
		"--add-scram", "SCRAM-SHA-512=[name=mirror,password=change-me]"},
		"listeners=SASL_SSL://"+at.Clients+",CONTROLLER://"+at.Controllers+",PLAINTEXT://"+places[1].Clients,
		"listener.security.protocol.map=SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
		"sasl.enabled.mechanisms=SCRAM-SHA-512", "ssl.keystore.type=PEM", "ssl.keystore.location="+r.path("server.pem"),
		"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config="+
			"org.apache.kafka.common.security.scram.ScramLoginModule required;",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:admin;User:ANONYMOUS")
	text := r.procedure("Migrate from a hosted Kafka")[1]["properties"]
	return func(name, user, password string) {
		r.write(name, strings.NewReplacer("kafka.example.com:9093", at.Clients, `"mirror"`, `"`+user+`"`, "change-me",
			password).Replace(text), "ssl.truststore.type=PEM", "ssl.truststore.location="+r.path("ca.pem"))
	}
}

func manual(r *run) {
	migration(r)
	disasterRecovery(r)
}

func migration(r *run) {
	clientFile, c := r.hostedKafka(), r.odradek("target", 1)
	const admin, installed = " --config admin.properties\n", "target-sources/hosted.properties"
	clientFile("admin.properties", "admin", "secret")
	r.await("Kafka is ready", func() bool {
		code, _, _ := r.shell(c.bootstrap, "odradek topic create orders -p 1"+admin)
		return code == 0
	})
	c.sh("seq 1000 | odradek produce orders" + admin + "odradek consume orders --group billing --from earliest -n 400" +
		admin)
	badInput(c, clientFile)
	c.follow("Migrate from a hosted Kafka", map[int]func(map[string]string){
		2: func(map[string]string) {
			clientFile(installed, "mirror", "change-me")
			clientFile("hosted.properties", "mirror", "change-me")
		},
		6: func(map[string]string) {
			acls := c.sh("odradek acl list" + admin)
			require(strings.Contains(strings.ToLower(acls), "deny"), "step 5 has not fenced the source:\n%s", acls)
		},
		7: func(map[string]string) {
			next := c.sh("odradek consume orders --group billing -n 1; echo new | odradek produce orders")
			require(next == "401\n", "the group resumes with %q", next)
		},
	})

	c.sh("odradek mirror create hosted --topic orders")
	c.fails("a name that is taken", "odradek mirror status hosted --wait", "conflict")
	c.fails("a mirror that exists", "odradek mirror create hosted --topic '*'", "already exists")
	c.sh("echo still-writable | odradek produce orders")
	r.write("other.properties", "bootstrap.servers="+c.bootstrap)
	c.fails("a wrong source", "odradek mirror rejoin hosted --source other.properties --save x --yes", "cluster ID")
}

// badInput runs before the user mirror has its permissions.
func badInput(c *cluster, clientFile func(name, user, password string)) {
	const create, installed = "odradek mirror create hosted --topic orders", "target-sources/hosted.properties"
	c.fails("no client file", create, "hosted.properties")
	clientFile(installed, "mirror", "wrong")
	c.fails("a wrong password", create, "uthentication")
	clientFile(installed, "mirror", "change-me")
	c.fails("no permission", create, "AUTHORIZATION_FAILED")
	c.fails("no permission for *", "odradek mirror create hosted --topic '*'", "AUTHORIZATION_FAILED")
	c.sh("odradek acl add --allow mirror --operation describe --topic orders --config admin.properties")
	c.fails("no READ permission", create, "AUTHORIZATION_FAILED")
	c.write(installed, "bootstrap.servers="+c.bootstrap)
	c.fails("this cluster as the source", "odradek mirror create hosted --topic '*'", "cannot mirror itself")
	left := c.sh("odradek mirror status; odradek topic list")
	require(left == "", "the failed commands have left %q", left)
}

func disasterRecovery(r *run) {
	east, west := r.odradek("east", 1), r.odradek("west", 1)
	east.allow(west)
	west.allow(east)
	east.sh("odradek topic create orders -p 1; seq 1000 | odradek produce orders")
	east.follow("Disaster recovery", map[int]func(map[string]string){
		2: func(map[string]string) {
			check(west.nodes[0].Kill()) // so that it misses three records
			east.sh("seq 3 | odradek produce orders")
			check(east.nodes[0].Kill())
			west.restart(west.nodes...)
		},
		3: func(map[string]string) {
			west.sh("echo new | odradek produce orders")
			east.restart(east.nodes...)
		},
	})
	east.sh("echo back | odradek produce orders")
	tail := west.sh("odradek mirror status east --wait >&2; odradek consume orders --from earliest | tail -n 6")
	require(tail == "1000\nnew\n1\n2\n3\nback\n", "the standby ends with %q", tail)
}

// rollback follows the manual's last limit.
func rollback(r *run) {
	const release = "f2c5dfca" // the last one without mirrors
	check(r.env.Build(r.ctx, must(r.env.Extract(r.ctx, release)), r.path("previous")))
	source, c := r.odradek("source", 1), r.odradek("target", 1, "mirror.sync.interval.ms=200")
	c.allow(source)
	source.sh("odradek topic create t; seq 3 | odradek produce t")
	c.sh(`odradek mirror create source --topic t; odradek mirror promote source --source source.properties --idle 1s
		odradek mirror delete source; odradek cluster features downgrade odradek.mirror.version=0`)
	n := c.nodes[0]
	check(n.Stop(patience))
	n.Binary, n.Settings = r.path("previous"), commonSettings(1)
	c.restart(n)
	got := c.sh("echo 4 | odradek produce t; odradek consume t --from earliest")
	require(got == "1\n2\n3\n4\n", "the previous release has %q", got)
	report("release %s reads and writes the promoted topic", release)
}
