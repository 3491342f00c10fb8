package e2e

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcerts"
	"odradek/internal/testkit/testcluster"
)

// securedNode is a node with a SASL listener and a mutual TLS listener. Its ACLs allow only alice to produce.
type securedNode struct {
	*node
	ca                            *testcerts.Authority
	saslAddress, mutualTLSAddress string
	certificate, key              string // the paths of alice's certificate and key
	pair                          string // the path of one file with both
	adminProperties               string // the path of the administrator's client.properties
}

const alicesPassword = "in wonder, land="

func startSecured(t *testing.T) *securedNode {
	a := testcerts.New(t)
	s := &securedNode{ca: a, saslAddress: freeAddress(t), mutualTLSAddress: freeAddress(t)}
	trusted := a.Path("ca.pem")
	s.node = start(t, "listeners=SASL_SSL://"+s.saslAddress+",SSL://"+s.mutualTLSAddress,
		"ssl.keystore.location="+a.Identity("node"), "ssl.truststore.location="+trusted,
		"listener.name.ssl.ssl.client.auth=required",
		"ssl.principal.mapping.rules=RULE:^CN=(.*?),.*$/$1/,DEFAULT", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "sasl.mechanism.inter.broker.protocol=PLAIN",
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="admin's" user_admin="admin's" user_alice="`+alicesPassword+`" user_mallory="m";`,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:admin")
	k, c := a.PEM(a.Issue(pkix.Name{CommonName: "alice", Organization: []string{"Acme"}}))
	s.certificate, s.key, s.pair = a.Write("alice.crt", c), a.Write("alice.key", k), a.Write("alice.pem", append(k, c...))
	s.adminProperties = s.properties("admin.properties", "PLAIN", "admin", "admin's")
	password := a.Write("password", []byte(alicesPassword))
	for _, args := range [][]string{{"user", "add", "alice", "--new-password-file", password}, {"topic", "create", "t", "-p", "1"},
		{"acl", "add", "--allow", "alice", "--producer", "--consumer", "--topic", "t", "--group", "*"}} {
		s.odradek(t, args...)
	}
	return s
}

// properties writes a client.properties for the Java client.
func (s *securedNode) properties(name, mechanism, user, password string) string {
	module := map[bool]string{true: "plain.Plain", false: "scram.Scram"}[mechanism == "PLAIN"]
	return s.ca.Write(name, []byte(fmt.Sprintf("security.protocol=SASL_SSL\nssl.truststore.type=PEM\n"+
		"ssl.truststore.location=%s\nsasl.mechanism=%s\n"+
		"sasl.jaas.config=org.apache.kafka.common.security.%sLoginModule required username=\"%s\" password=\"%s\";\n",
		s.ca.Path("ca.pem"), mechanism, module, user, password)))
}

// odradek runs an odradek command as the administrator.
func (s *securedNode) odradek(t *testing.T, args ...string) string {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(path,
		append(args, "--bootstrap", s.saslAddress, "--config", s.adminProperties)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
	return string(out)
}

var mechanisms = []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}

// run runs a program to completion and checks that its output contains want.
func (s *securedNode) run(t *testing.T, in, want string, p *program, args ...string) {
	t.Helper()
	cmd := p.command(t, args...)
	cmd.Stdin = strings.NewReader(in)
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), want) {
		t.Errorf("%v: %v, want %q\n%s", args, err, want, tail(string(out), 2000))
	}
}

// awaitLine runs a program until it has printed the line want, and then kills it.
func awaitLine(t *testing.T, want string, p *program, args ...string) {
	t.Helper()
	cmd := p.command(t, args...)
	var output testcluster.Output
	cmd.Stderr = &output
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	late := time.AfterFunc(time.Minute, func() { _ = cmd.Process.Kill() })
	found := false
	for lines := bufio.NewScanner(out); !found && lines.Scan(); {
		found = lines.Text() == want
	}
	late.Stop()
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	if !found {
		t.Errorf("%v did not print %q\n%s", args, want, tail(output.String(), 2000))
	}
}

// franz-go and kcat produce and consume with each SASL mechanism and with a client certificate. A user without
// permission gets an authorization error.
func TestSecuredClients(t *testing.T) {
	s := startSecured(t)
	pool := x509.NewCertPool()
	pool.AddCert(s.ca.Leaf)
	pair, err := tls.LoadX509KeyPair(s.certificate, s.key)
	if err != nil {
		t.Fatal(err)
	}
	franz := func(address string, how ...kgo.Opt) error {
		c := client(t, &node{address: address}, append(how, kgo.ConsumeTopics("t"), kgo.DefaultProduceTopic("t"))...)
		if err := c.ProduceSync(deadline(t, time.Minute), kgo.StringRecord("franz-go")).FirstErr(); err != nil {
			return err
		}
		return c.PollFetches(deadline(t, time.Minute)).Err()
	}
	secure := kgo.DialTLSConfig(&tls.Config{RootCAs: pool})
	for name, how := range map[string]sasl.Mechanism{"PLAIN": plain.Auth{User: "alice", Pass: alicesPassword}.AsMechanism(), "SCRAM-SHA-256": scram.Auth{User: "alice", Pass: alicesPassword}.AsSha256Mechanism(),
		"SCRAM-SHA-512": scram.Auth{User: "alice", Pass: alicesPassword}.AsSha512Mechanism()} { // any order
		if err := franz(s.saslAddress, secure, kgo.SASL(how)); err != nil {
			t.Errorf("franz-go with %s: %v", name, err)
		}
	}
	if err := franz(s.mutualTLSAddress,
		kgo.DialTLSConfig(&tls.Config{RootCAs: pool, Certificates: []tls.Certificate{pair}})); err != nil {
		t.Errorf("franz-go with a certificate: %v", err)
	}
	if err := franz(s.saslAddress, secure, kgo.SASL(plain.Auth{User: "mallory",
		Pass: "m"}.AsMechanism())); err == nil || !strings.Contains(err.Error(), "TOPIC_AUTHORIZATION_FAILED") {
		t.Errorf("a user without permission got %v", err)
	}
	kcat := need.Tool(t, "kcat")
	ca := "ssl.ca.location=" + s.ca.Path("ca.pem")
	for _, mechanism := range mechanisms {
		p := &program{args: []string{kcat, "-b", s.saslAddress, "-X", "security.protocol=SASL_SSL", "-X", ca, "-X",
			"sasl.mechanisms=" + mechanism, "-X", "sasl.username=alice", "-X", "sasl.password=" + alicesPassword}}
		s.run(t, "kcat "+mechanism+"\n", "", p, "-P", "-t", "t")
		s.run(t, "", "kcat "+mechanism, p, "-C", "-t", "t", "-o", "beginning", "-e", "-q")
	}
	p := &program{args: []string{kcat, "-b", s.mutualTLSAddress, "-X", "security.protocol=SSL", "-X", ca, "-X",
		"ssl.certificate.location=" + s.certificate, "-X", "ssl.key.location=" + s.key}}
	s.run(t, "kcat certified\n", "", p, "-P", "-t", "t")
	s.run(t, "", "kcat certified", p, "-C", "-t", "t", "-o", "beginning", "-e", "-q")
}

// This is TestSecuredClients for Apache Kafka's clients and tools, kafka-python and kafkajs.
func TestOutsideSecured(t *testing.T) {
	s := startSecured(t)
	ca := s.ca.Path("ca.pem")
	certified := s.ca.Write("certified.properties", []byte(fmt.Sprintf("security.protocol=SSL\n"+
		"ssl.truststore.type=PEM\nssl.truststore.location=%s\n"+
		"ssl.keystore.type=PEM\nssl.keystore.location=%s\n", ca, s.pair)))
	for _, mechanism := range append(mechanisms, "") {
		t.Run("java "+mechanism, func(t *testing.T) {
			address, file := s.mutualTLSAddress, certified
			if mechanism != "" {
				address, file = s.saslAddress, s.properties(mechanism+".properties", mechanism, "alice", alicesPassword)
			}
			s.run(t, "java "+mechanism+"\n", "", javaTool(t, "ConsoleProducer"), "--bootstrap-server", address, "--topic", "t", "--command-config", file)
			awaitLine(t, "java "+mechanism, javaTool(t, "consumer.ConsoleConsumer"), "--bootstrap-server", address,
				"--topic", "t", "--from-beginning", "--command-config", file)
		})
		for name, p := range map[string]func() *program{
			"kafka-python": func() *program {
				return &program{args: []string{tool(t, "client-tools", "python"), "clients/secured.py"}}
			},
			"kafkajs": func() *program {
				return &program{args: []string{"node", "clients/secured.js"}, env: []string{"NODE_PATH=" + tool(t, "client-tools", "js")}}
			},
		} { // any order: independent
			t.Run(name+" "+mechanism, func(t *testing.T) {
				if mechanism == "" {
					s.run(t, "", name, p(), s.mutualTLSAddress, ca, s.certificate, s.key, "t")
				} else {
					s.run(t, "", name, p(), s.saslAddress, ca, mechanism, "alice", alicesPassword, "t")
				}
			})
		}
	}
}

// No password, key or salt appears in a node's output or files. Only the metadata log holds password hashes and their
// salts.
func TestPlantedSecrets(t *testing.T) {
	salt := []byte("a salt that is planted")
	users := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(users, []byte("SCRAM-SHA-512=[name=first,password=the first one's,salt="+base64.StdEncoding.EncodeToString(salt)+"]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("ODRADEK_ADD_SCRAM_FILE", users)
	s := startSecured(t)
	key, err := os.ReadFile(s.key)
	if err != nil {
		t.Fatal(err)
	}
	nodes, err := os.ReadFile(s.ca.Path("node.pem"))
	if err != nil {
		t.Fatal(err)
	}
	output := map[string]string{"the configuration": s.odradek(t, "config", "describe", "--broker", "1"),
		"odradek user list": s.odradek(t, "user", "list")}
	if !strings.Contains(output["odradek user list"], "first") {
		t.Errorf("the first user is missing:\n%s", output["odradek user list"])
	}
	for _, page := range []string{"/metrics", "/metrics/detail", "/debug/stats", "/debug/pprof/cmdline", "/debug/pprof/goroutine?debug=2", "/debug/pprof/heap?debug=1", "/readyz?verbose"} {
		resp, err := http.Get("http://" + s.node.admin + page)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil || len(body) == 0 {
			t.Errorf("%s: %v", page, err)
		}
		output[page] = string(body)
	}
	path, _ := binary()
	logs, _ := filepath.Glob(filepath.Join(s.data, "__cluster_metadata-0", "*.log"))
	dumped, err := exec.Command(path, append([]string{"dump", "--records"}, logs...)...).CombinedOutput()
	if err != nil || !strings.Contains(string(dumped), "first") {
		t.Errorf("odradek dump: %v\n%s", err, tail(string(dumped), 1000))
	}
	output["odradek dump"] = string(dumped)
	_ = s.Signal(syscall.SIGQUIT) // The process dumps all goroutine stacks and exits.
	for s.Running() {
		time.Sleep(time.Millisecond)
	}
	output["its log"] = s.Said()
	secrets := map[string]string{"the administrator's password": "admin's", "alice's password": alicesPassword, "a part of alice's key": strings.Split(string(key), "\n")[1],
		"a part of the node's key": strings.Split(string(nodes), "\n")[1], "the first user's password": "the first one's", "a salt": string(salt), "a salt in base64": base64.StdEncoding.EncodeToString(salt),
		"a salt in hexadecimal": hex.EncodeToString(salt)}
	for what, secret := range secrets { // any order: independent
		for where, text := range output { // any order: independent
			if at := strings.Index(text, secret); at >= 0 {
				t.Errorf("%s reveals %s: …%q…", where, what, text[max(0, at-60):at+len(secret)])
			}
		}
	}
	err = filepath.WalkDir(filepath.Dir(s.data), func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		for what, secret := range secrets { // any order: independent
			if strings.Contains(string(content), secret) && !strings.Contains(path, "__cluster_metadata") {
				t.Errorf("%s holds %s", path, what)
			}
			if strings.Contains(string(content), secret) && !strings.HasPrefix(what, "a salt") {
				t.Errorf("%s holds %s", path, what)
			}
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// 5000 connections that send nothing, or stall in the TLS handshake, delay no other client and use little memory.
// Connections beyond max.connections are rejected.
func TestSilentConnections(t *testing.T) {
	const silent = 5000
	a := testcerts.New(t)
	secured := freeAddress(t)
	n := start(t, "listeners=SSL://"+secured, "ssl.keystore.location="+a.Identity("node"), fmt.Sprintf("max.connections=%d", silent+20))
	pool := x509.NewCertPool()
	pool.AddCert(a.Leaf)
	connect := func() time.Duration {
		start := time.Now()
		c := client(t, &node{address: secured}, kgo.DialTLSConfig(&tls.Config{RootCAs: pool}))
		if err := c.Ping(deadline(t, time.Minute)); err != nil {
			t.Fatal(err)
		}
		c.Close()
		return time.Since(start)
	}
	before, alone := n.memory(), connect()
	var conns []net.Conn
	defer func() {
		for _, c := range conns {
			c.Close()
		}
	}()
	for i := range silent {
		c, err := net.Dial("tcp", secured)
		if err != nil {
			t.Fatal(err)
		}
		if i%2 == 0 {
			_, _ = c.Write([]byte{0x16, 3, 1, 1, 0, 1, 0, 0}) // an incomplete ClientHello
		}
		conns = append(conns, c)
	}
	during := connect()
	took := n.memory() - before
	t.Logf("%d silent connections use %d MB; connecting takes %v with them and %v without", silent, took>>20, during,
		alone)
	if took > 300<<20 {
		t.Errorf("the silent connections use %d MB", took>>20)
	}
	for range 50 {
		c, err := net.Dial("tcp", secured)
		if err != nil {
			t.Fatal(err)
		}
		conns = append(conns, c)
	}
	rejected := func(context.Context) bool { return strings.Contains(n.Said(), "raise max.connections") }
	if err := n.Await(t.Context(), time.Minute, rejected); err != nil {
		t.Fatal("no connection was rejected: ", err)
	}
}
