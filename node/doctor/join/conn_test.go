package join

import (
	"encoding/binary"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security"
	"odradek/internal/testkit/testcerts"
	"odradek/internal/testkit/testcluster"
	"odradek/node/runtime"
)

// startNode starts an Odradek node and returns its address.
func startNode(t *testing.T, users []*image.UserScramCredentialRecord, set ...string) string {
	t.Helper()
	withUsers := func(_ int, o *runtime.Options) { o.Users = users }
	c := testcluster.InProcess(t, testcluster.Config{ClusterID: clusterID, Settings: set}, withUsers)
	return c.Node(1).Address()
}

// Look queries an Odradek node in the same way as a Kafka broker.
func TestLook(t *testing.T) {
	at := startNode(t, nil, "listeners=PLAINTEXT://127.0.0.1:0", "node.id=5", offsetsPartitions+"=7")
	c := &Client{Timeout: time.Minute}
	r, err := c.Look(t.Context(), at)
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Brokers) != 1 || len(r.Unknown) > 0 || r.ID != clusterID || r.Levels["metadata.version"] == 0 {
		t.Fatalf("%+v", r)
	}
	if b := r.Brokers[0]; b.ID != 5 || !b.Ours || b.Address != at || b.Silent != "" || b.Settings[offsetsPartitions] != "7" {
		t.Errorf("%+v", b)
	}
	if len(r.Voters) != 1 || r.Voters[0].ID != 5 || r.Leader != 5 {
		t.Errorf("%+v", r)
	}
}

// TLS and SASL are configured as for any client. If either is missing, the error names what is needed.
func TestLookWithLogin(t *testing.T) {
	user, err := security.ParseUser("SCRAM-SHA-256=[name=alice,password=secret,iterations=4096]", make([]byte, security.SaltBytes))
	if err != nil {
		t.Fatal(err)
	}
	a := testcerts.New(t)
	at := startNode(t, []*image.UserScramCredentialRecord{user}, "listeners=SASL_SSL://127.0.0.1:0",
		"sasl.enabled.mechanisms=SCRAM-SHA-256", "ssl.keystore.location="+a.Identity("node"))
	file := filepath.Join(t.TempDir(), "client.properties")
	text := "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-256\nssl.truststore.location=" + a.Path("ca.pem") +
		"\nacks=all\nsasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"alice\" password=\"secret\";\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	look := func(s Settings) error {
		t.Helper()
		s.Timeout = time.Minute
		c, err := NewClient(s)
		if err != nil {
			t.Fatal(err)
		}
		r, err := c.Look(t.Context(), at)
		if err == nil && (r.ID != clusterID || r.Brokers[0].Silent != "") {
			t.Errorf("%+v", r)
		}
		return err
	}
	if err := look(Settings{File: file}); err != nil {
		t.Error(err)
	}
	if err := look(Settings{File: file, Set: []string{"sasl.username=alice", "sasl.password=wrong"}}); !errors.Is(err, ErrLogin) {
		t.Errorf("with a wrong password: %v", err)
	}
	if err := look(Settings{}); err == nil || !strings.Contains(err.Error(), "TLS") {
		t.Errorf("without TLS: %v", err)
	}
}

// The client rejects misspelled, incomplete and unsupported settings, and the error names the setting.
func TestClientSettings(t *testing.T) {
	file := filepath.Join(t.TempDir(), "client.properties")
	for text, want := range map[string]string{
		"securty.protocol=SSL": "line 1: unknown security property securty.protocol: did " +
			"you mean security.protocol?",
		"sasl.username=alice": "sasl.username requires security.protocol",
		"security.protocol=TLS": "client.properties, line 1: invalid security.protocol=TLS; " +
			"expected PLAINTEXT, SSL",
		"security.protocol=SASL_SSL\nsasl.mechanism=PLAIN":                        "no SASL user name is configured",
		"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=a": "no password is set for user a",
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := NewClient(Settings{File: file}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	if _, err := NewClient(Settings{Set: []string{"acks=all"}}); err == nil || !strings.Contains(err.Error(), "-X acks") {
		t.Errorf("%v", err)
	}
}

// fakeServer starts a server that is not a broker. It writes the greeting to each connection, and then stays silent.
func fakeServer(t *testing.T, greeting []byte) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = conn.Write(greeting)
			t.Cleanup(func() { conn.Close() })
		}
	}()
	return l.Addr().String()
}

// A server that does not respond causes a timeout that names its address, and the size prefix of a response is not
// trusted.
func TestInvalidResponses(t *testing.T) {
	c := &Client{Timeout: 200 * time.Millisecond}
	for what, want := range map[string]string{"": "timed out waiting for a response",
		"HTTP/1.1 400 Bad Request\r\n":                             "check that the address is a broker",
		string(binary.BigEndian.AppendUint32(nil, 50<<20)) + "abc": "timed out waiting for a response",
		"\x00\x00\x00\x02ab":                                       ""} {
		at := fakeServer(t, []byte(what))
		_, err := c.Look(t.Context(), at)
		if err == nil || !strings.HasPrefix(err.Error(), at) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", what, err, want)
		}
	}
	r := &Running{Brokers: []Broker{{ID: 1, Address: fakeServer(t, nil)},
		{ID: 2, Fenced: true, Address: fakeServer(t, nil)}}}
	c.queryAllBrokers(t.Context(), r)
	if silent := slices.IndexFunc(r.Brokers, func(b Broker) bool {
		return strings.Contains(b.Silent,
			"timed out waiting for a response")
	}); silent != 0 || r.Brokers[1].Silent != "" {
		t.Errorf("%+v", r.Brokers)
	}
}

// Errors that occur during a controller or coordinator failover are retried. Other errors are not.
func TestRetriableErrors(t *testing.T) {
	for code, want := range map[errcode.Code]int{errcode.NotLeaderOrFollower: 3, errcode.ClusterAuthorizationFailed: 1} {
		attempts := 0
		l := &brokerConn{timeout: time.Minute}
		err := l.retry(func(l *brokerConn) error {
			if attempts++; attempts == 3 {
				return nil
			}
			return responseError(l, "DescribeQuorum", int16(code), nil)
		})
		if attempts != want || (err == nil) != (want == 3) {
			t.Errorf("%v: %d attempts, %v", code, attempts, err)
		}
	}
}
