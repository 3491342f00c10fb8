package e2e

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"software.sslmate.com/src/go-pkcs12"

	"odradek/disk/archive"
	"odradek/internal/testkit/testcerts"
)

// steadyLoad produces and consumes over TLS without retries, and counts closed connections.
type steadyLoad struct {
	produced, consumed, disconnects atomic.Int64
	stop                            func()
}

func (l *steadyLoad) OnBrokerDisconnect(kgo.BrokerMetadata, net.Conn) { l.disconnects.Add(1) }

func startSteadyLoad(t *testing.T, address string, tlsConfig *tls.Config) *steadyLoad {
	l := new(steadyLoad)
	c, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DialTLSConfig(tlsConfig), kgo.WithHooks(l),
		kgo.DefaultProduceTopic("load"), kgo.ConsumeTopics("load"), kgo.RecordRetries(0), kgo.RequestRetries(0),
		kgo.ConnIdleTimeout(15*time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			if err := c.ProduceSync(ctx, kgo.StringRecord("record")).FirstErr(); err != nil && ctx.Err() == nil {
				t.Errorf("produce: %v", err)
				return
			}
			l.produced.Add(1)
		}
	})
	running.Go(func() {
		for ctx.Err() == nil {
			l.consumed.Add(int64(c.PollFetches(ctx).NumRecords()))
		}
	})
	l.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		c.Close()
	})
	t.Cleanup(l.stop)
	return l
}

// advance waits until 100 more records have been produced and consumed.
func (l *steadyLoad) advance(t *testing.T) {
	goal := l.produced.Load() + 100
	until(t, "the load advances", func() bool { return l.consumed.Load() >= goal })
}

// presentsCertificate reports whether the server at an address presents the given certificate to a new connection.
func presentsCertificate(address string, tlsConfig *tls.Config, certificate *x509.Certificate) bool {
	conn, err := tls.Dial("tcp", address, tlsConfig)
	if err != nil {
		return false
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0].Equal(certificate)
}

func TestOutsideJavaDynamicListeners(t *testing.T) {
	t.Parallel()
	const password, protocols = "keystore-Zq7x-secret", "PLAINTEXT:PLAINTEXT,EXTERNAL:SSL"
	configs, ca := javaTool(t, "ConfigCommand"), testcerts.New(t)
	external, added, original := freeAddress(t), freeAddress(t), ca.Identity("broker")
	n := prepare(t, "listener.security.protocol.map="+protocols, "ssl.keystore.location="+original)
	listeners := "PLAINTEXT://" + n.address + ",EXTERNAL://" + external
	n.Settings = append(n.Settings, "listeners="+listeners)
	n.run()
	key, renewed := ca.Issue(pkix.Name{CommonName: "broker"})
	keystore, err := pkcs12.Modern.Encode(key, renewed, nil, password)
	if err != nil {
		t.Fatal(err)
	}
	store := func(listener, password string) string {
		prefix := "listener.name." + listener + ".ssl.keystore."
		return prefix + "location=" + ca.Write("renewed.p12", keystore) + "," + prefix + "password=" + password
	}
	tlsConfig := &tls.Config{RootCAs: x509.NewCertPool()}
	tlsConfig.RootCAs.AddCert(ca.Leaf)
	cli := ownCommand(t, "ODRADEK_BOOTSTRAP="+n.address)
	cli.expect(t, "topic create load", "", 0, "")
	load := startSteadyLoad(t, external, tlsConfig)
	load.advance(t)

	broker := "--bootstrap-server " + n.address + " --entity-type brokers --entity-name 1 "
	configs.expect(t, broker+"--alter --add-config "+store("external", "wrong"), "", 1, "wrong password")
	if presentsCertificate(external, tlsConfig, renewed) {
		t.Fatal("a rejected keystore is in use")
	}
	configs.expect(t, broker+"--alter --add-config "+store("external", password), "", 0, "Completed updating")
	until(t, "EXTERNAL has the new certificate",
		func() bool { return presentsCertificate(external, tlsConfig, renewed) })
	load.advance(t)
	configs.expect(t, broker+"--alter --add-config listeners=["+listeners+",ADDED://"+added+"],"+
		"listener.security.protocol.map=["+protocols+",ADDED:SSL],"+store("added", password),
		"", 0, "Completed updating")
	until(t, "ADDED has the new certificate", func() bool { return presentsCertificate(added, tlsConfig, renewed) })
	load.advance(t)
	if dropped := load.disconnects.Load(); dropped > 0 {
		t.Errorf("the client lost %d connections", dropped)
	}
	t.Logf("%d records produced, %d connections dropped", load.produced.Load(), load.disconnects.Load())
	load.stop()

	n.stop()
	if err := os.Remove(original); err != nil { // the keystore of the configuration file no longer works
		t.Fatal(err)
	}
	log := n.Said()
	n.run()
	for _, address := range []string{external, added} {
		if !presentsCertificate(address, tlsConfig, renewed) {
			t.Errorf("after the restart, %s does not have the new certificate", address)
		}
	}
	load = startSteadyLoad(t, added, tlsConfig)
	load.advance(t)
	load.stop()
	configs.expect(t, broker+"--describe", "", 0, "listener.name.added.ssl.keystore.password=null sensitive=true")
	cli.expect(t, "cluster health", "", 0, "")
	n.stop()
	if strings.Contains(log+n.Said(), password) {
		t.Error("the log contains the password")
	}
	checkRecording(t, n.data+".recording", "listener.name.added.ssl.keystore.password", password)
}

// checkRecording verifies that a flight recording has a property without its secret value, and that it replays.
func checkRecording(t *testing.T, path, key, secret string) {
	pieces, err := archive.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	var hasKey, hasSecret bool
	for _, piece := range pieces {
		content, err := piece.Bytes()
		if err != nil {
			t.Fatal(err)
		}
		hasKey = hasKey || bytes.Contains(content, []byte(key))
		hasSecret = hasSecret || bytes.Contains(content, []byte(secret))
	}
	if !hasKey || hasSecret {
		t.Errorf("the recording has the property: %v, and its value: %v", hasKey, hasSecret)
	}
	ownCommand(t).expect(t, "replay "+path, "", 0, "all replayed")
}
