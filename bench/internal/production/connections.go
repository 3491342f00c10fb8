package production

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/security"
)

// The many clients of broker 1 run in a child process on one core. In production they have their own machines,
// so their goroutines must delay neither the measured writer nor the disks.

const (
	crowdVariable = "ODRADEK_BENCH_CLIENTS"
	// maxStarting clients start at a time. With more, this one process would itself be too slow for its handshakes.
	maxStarting = 500

	// These are the lines of the child's output.
	lineConnected = "connected"
	lineClosed    = "closed"
)

// crowd describes the clients of the child process.
type crowd struct {
	Clients, Topics int
	Plain, Secure   string
	Certificate     []byte
}

// reconnect replaces all connections to broker 1 at once.
func (s *site) reconnect(ctx context.Context) error {
	s.stopConnections()
	var connected atomic.Int64
	s.stopConnections = s.background(func(ctx context.Context) error { return s.runCrowd(ctx, &connected) })
	return await(ctx, "all clients are connected", func() (bool, error) {
		return connected.Load() == int64(s.Connections), nil
	})
}

func (s *site) runCrowd(ctx context.Context, connected *atomic.Int64) error {
	broker := s.nodes[0]
	spec, specErr := json.Marshal(crowd{s.Connections, s.Topics, broker.Clients, broker.secure, s.certificate})
	self, selfErr := os.Executable()
	cmd := exec.CommandContext(ctx, self)
	cmd.Env, cmd.Stderr = append(os.Environ(), crowdVariable+"="+string(spec), "GOMAXPROCS=1"), os.Stderr
	_, inErr := cmd.StdinPipe() // the child exits when this process does
	out, outErr := cmd.StdoutPipe()
	if err := inOrder(func() error { return errors.Join(specErr, selfErr, inErr, outErr) }, cmd.Start); err != nil {
		return err
	}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if lines.Text() == lineConnected {
			connected.Add(1)
		} else {
			s.closedBy(broker)
		}
	}
	return fmt.Errorf("the process of the clients has exited: %w", cmd.Wait())
}

// RunIfChild does not return if Run or Age has started this process. Call it first in a program that uses them.
func RunIfChild() {
	var c crowd
	if json.Unmarshal([]byte(os.Getenv(crowdVariable)), &c) != nil {
		return
	}
	secure := &tls.Config{RootCAs: x509.NewCertPool()}
	secure.RootCAs.AppendCertsFromPEM(c.Certificate)
	login := &security.Credentials{Mechanism: mechanism, User: user, Password: password}
	starting := make(chan struct{}, maxStarting)
	for i := range c.Clients {
		starting <- struct{}{}
		// One process is slower than a machine for each client, so the timeouts are longer than the defaults.
		cfg := clientlib.Config{Bootstrap: c.Plain, ClientID: "connection", Timeout: patience,
			Connection: clientlib.ConnectionConfig{ConnectTimeout: time.Minute, RequestTimeout: time.Minute,
				ReconnectBackoff: time.Second, ReconnectBackoffMax: 10 * time.Second}}
		if i%5 == 0 {
			cfg.Bootstrap, cfg.TLS, cfg.Login = c.Secure, secure, login
		}
		go func() {
			fmt.Fprintln(os.Stderr, "client:", c.run(cfg, i, starting))
			os.Exit(1)
		}()
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
	os.Exit(0)
}

// run keeps one connection, and refreshes its metadata twice per minute. A fifth of the clients first ask for all
// topics, as Sarama does by default.
func (c *crowd) run(cfg clientlib.Config, i int, starting <-chan struct{}) error {
	const refresh = 30 * time.Second
	cfg.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		if address != cfg.Bootstrap {
			return nil, errors.New("this client uses only broker 1")
		}
		return dialWatched(ctx, address, func() { fmt.Println(lineClosed) })
	}
	client, err := clientlib.New(cfg)
	if err != nil {
		return err
	}
	ask := func(topics []kmsg.MetadataRequestTopic) error {
		_, err := client.Do(context.Background(),
			clientlib.Operation{Request: &kmsg.MetadataRequest{Topics: topics}, Target: proto.Any()})
		return err
	}
	one := []kmsg.MetadataRequestTopic{{Topic: new(topicName(i % c.Topics))}}
	if i/5%5 == 0 {
		err = ask(nil)
	} else {
		err = ask(one)
	}
	<-starting
	fmt.Println(lineConnected)
	for pause := refresh * time.Duration(i) / time.Duration(c.Clients); err == nil; pause = refresh {
		time.Sleep(pause)
		err = ask(one)
	}
	return err
}
