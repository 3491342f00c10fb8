package kubernetes

import (
	"context"
	"crypto/tls"
	"crypto/x509/pkix"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/internal/testkit/testcerts"
)

func TestClientTrustsACAThatArrivesAfterConnect(t *testing.T) {
	old, next := testcerts.New(t), testcerts.New(t)
	key, leaf := next.Issue(pkix.Name{CommonName: "node"})
	listener, err := tls.Listen("tcp", "127.0.0.1:0",
		&tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{leaf.Raw}, PrivateKey: key}}})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	node, err := ReadNode([]string{"KAFKA_LISTENERS=SSL://" + listener.Addr().String(),
		"KAFKA_INTER_BROKER_LISTENER_NAME=SSL", "KAFKA_SSL_KEYSTORE_TYPE=PEM", "KAFKA_SSL_TRUSTSTORE_TYPE=PEM",
		"KAFKA_SSL_KEYSTORE_LOCATION=" + old.Identity("node"),
		"KAFKA_SSL_TRUSTSTORE_LOCATION=" + old.Write("trusted.pem", old.CA())})
	if err != nil {
		t.Fatal(err)
	}
	client, err := node.Connect(clientlib.Config{Timeout: time.Minute}, "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	old.Write("trusted.pem", next.CA())
	ctx, trusted := context.WithCancel(t.Context())
	defer trusted()
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			if conn.(*tls.Conn).Handshake() == nil {
				trusted()
			}
			conn.Close()
		}
	}()
	if _, err := client.Admin().Cluster(ctx); ctx.Err() == nil {
		t.Errorf("no handshake has succeeded: %v", err)
	}
}
