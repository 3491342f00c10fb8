package clientlib

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"odradek/clientlib/proto"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/security"
	"odradek/internal/testkit/testcerts"
	"odradek/internal/testkit/testcluster"
	"odradek/net/secure"
	"odradek/node/runtime"
)

// securedCluster starts three nodes whose listeners CLIENTS and CONTROLLER use the given security protocols and
// settings. It returns the nodes and the client address of the first.
func securedCluster(
	t *testing.T, clients, controllers string, users []*image.UserScramCredentialRecord, set ...string,
) (nodes testcluster.LocalCluster, bootstrap string) {
	t.Helper()
	places, err := testcluster.Places(3)
	if err != nil {
		t.Fatal(err)
	}
	set = append([]string{"listener.security.protocol.map=CLIENTS:" + clients + ",CONTROLLER:" + controllers,
		"default.replication.factor=3", "min.insync.replicas=2", "offsets.topic.replication.factor=3",
		"group.initial.rebalance.delay.ms=0"}, set...)
	secured := func(id int, o *runtime.Options) {
		listeners := "CLIENTS://" + places[id-1].Clients + ",CONTROLLER://" + places[id-1].Controllers
		o.Config, o.Users = append(o.Config, contract.KeyValue{Key: "listeners", Value: listeners}), users
		o.Log = slog.New(slog.NewTextHandler(testLog{t, id}, &slog.HandlerOptions{Level: slog.LevelWarn}))
	}
	return testcluster.InProcess(t, testcluster.Config{Places: places, Settings: set}, secured), places[0].Clients
}

// testLog writes a node's log lines to the test log.
type testLog struct {
	t    *testing.T
	node int
}

func (l testLog) Write(p []byte) (int, error) {
	l.t.Logf("node %d: %s", l.node, p)
	return len(p), nil
}

// All certificates of a cluster, including the CA, are replaced while a client produces and consumes without errors.
func TestCertificatesChangeUnderLoad(t *testing.T) {
	old, next := testcerts.New(t), testcerts.New(t)
	trusted, keys := old.Path("trusted.pem"), old.Identity("node")
	old.Write("trusted.pem", old.CA())
	nodes, bootstrap := securedCluster(t, "SSL", "SSL", nil, "ssl.keystore.location="+keys, "ssl.truststore.location="+trusted, "ssl.client.auth=required")
	own, err := secure.Read(&security.TLS{Keys: security.Store{Location: old.Identity("alice")}, Trusted: security.Store{Certificates: security.Secret(string(old.CA()) + string(next.CA()))},
		Least: "TLSv1.2", Most: "TLSv1.3"})
	if err != nil {
		t.Fatal(err)
	}
	c, err := New(Config{Bootstrap: bootstrap, TLS: own.Client(""), Timeout: time.Minute,
		Connection: ConnectionConfig{ConnectionIdle: 200 * time.Millisecond}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Admin().CreateTopics(t.Context(), false, NewTopic{Name: "t", Partitions: 3, ReplicationFactor: 3}); err != nil {
		t.Fatal(err)
	}
	sent := 0
	load := func() {
		produceTo(t, c, "t", 300, ProducerConfig{})
		sent += 300
	}
	load()
	renew := func() {
		for _, n := range nodes { // a rolling change
			n.RenewCertificates()
			load()
		}
	}
	old.Write("trusted.pem", append(old.CA(), next.CA()...)) // first trust both CAs
	renew()
	key, cert := next.PEM(next.Issue(old.Leaf.Subject))
	old.Write("node.pem", append(key, cert...))
	renew()
	for i, n := range nodes {
		if n.CertificateEnds()["CLIENTS"].IsZero() {
			t.Errorf("node %d does not report its certificate's expiry", i+1)
		}
	}
	k, err := c.NewConsumer(ConsumerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	for p := range int32(3) {
		k.Assign("t", p, proto.Earliest())
	}
	read(t, k, sent, map[int32]int64{0: 0, 1: 0, 2: 0})
}

// TestClusterWithSASL runs three nodes that authenticate to each other, brokers with SCRAM and controllers with PLAIN.
// Clients authenticate too, and connections re-authenticate under load.
func TestClusterWithSASL(t *testing.T) {
	a := testcerts.New(t)
	var users []*image.UserScramCredentialRecord
	for _, name := range []string{"node", "alice"} {
		u, err := security.NewCredential(name, security.ScramSHA512, security.Secret(name+"'s"), []byte("salt"), security.IterationsMin)
		if err != nil {
			t.Fatal(err)
		}
		users = append(users, u)
	}
	_, bootstrap := securedCluster(t, "SASL_SSL", "SASL_SSL", users, "ssl.keystore.location="+a.Identity("node"), "ssl.truststore.location="+a.Path("ca.pem"),
		"listener.name.clients.sasl.enabled.mechanisms=SCRAM-SHA-512", "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512", "connections.max.reauth.ms=1500",
		`listener.name.clients.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="node" password="node's";`,
		"listener.name.controller.sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.controller.protocol=PLAIN",
		`listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret" user_admin="secret";`)
	own, err := secure.Read(&security.TLS{Trusted: security.Store{Location: a.Path("ca.pem")}, Least: "TLSv1.2", Most: "TLSv1.3"})
	if err != nil {
		t.Fatal(err)
	}
	as := func(user string, password security.Secret) *Client {
		c, err := New(Config{Bootstrap: bootstrap, TLS: own.Client(""), Timeout: time.Minute, Login: &security.Credentials{Mechanism: security.ScramSHA512, User: user, Password: password}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	c := as("alice", "alice's")
	if _, err := c.Admin().CreateTopics(t.Context(), false, NewTopic{Name: "t", Partitions: 3, ReplicationFactor: 3}); err != nil {
		t.Fatal(err)
	}
	k, err := c.NewConsumer(ConsumerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	for p := range int32(3) {
		k.Assign("t", p, proto.Earliest())
	}
	next, sent := map[int32]int64{0: 0, 1: 0, 2: 0}, 0
	// Long enough for several re-authentications.
	for start := time.Now(); time.Since(start) < 4*time.Second; sent += 100 {
		produceTo(t, c, "t", 100, ProducerConfig{})
		read(t, k, 100, next)
		time.Sleep(50 * time.Millisecond)
	}
	_, err = as("alice", "bob's").Admin().Topics(t.Context())
	wantError(t, err, 0, proto.ErrLogin, "invalid credentials")
	if err := c.Admin().SetPassword(t.Context(), "bob", "bob's"); err != nil {
		t.Fatal(err)
	}
	bob := as("bob", "bob's")
	for { // until every broker has the new user
		_, err := bob.Admin().Topics(t.Context())
		if err == nil {
			break
		}
		if !errors.Is(err, proto.ErrLogin) {
			t.Fatal(err)
		}
	}
	if err := c.Admin().DeleteUser(t.Context(), "bob"); err != nil {
		t.Fatal(err)
	}
	// Until every broker has the deletion.
	for end := time.Now().Add(time.Minute); err == nil ||
		!errors.Is(err, proto.ErrLogin); _, err = bob.Admin().Topics(t.Context()) {
		if time.Now().After(end) {
			t.Fatalf("a deleted user is still accepted: %v", err)
		}
	}
}
