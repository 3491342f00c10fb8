package production

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

const (
	mechanism = "SCRAM-SHA-256"
	user      = "application"
	password  = "benchmark-password"
)

// watchedConn counts a connection as dropped if a live broker closes it.
type watchedConn struct {
	net.Conn
	site   *site
	broker *node
}

func (c watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if (errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)) && c.broker.live.Load() {
		c.site.dropped.Add(1)
	}
	return n, err
}

func (s *site) dial(ctx context.Context, address string) (net.Conn, error) {
	i := slices.IndexFunc(s.nodes, func(n *node) bool { return n.Clients == address || n.secure == address })
	if i < 0 {
		return nil, fmt.Errorf("%s is not a broker of the benchmark", address)
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return watchedConn{conn, s, s.nodes[i]}, nil
}

func (s *site) clientConfig(id string) clientlib.Config {
	return clientlib.Config{ClientID: id, Timeout: patience, Dial: s.dial,
		Bootstrap: s.nodes[0].Clients + "," + s.nodes[1].Clients + "," + s.nodes[2].Clients}
}

// withClient calls use with a new client.
func (s *site) withClient(id string, use func(*clientlib.Client) error) error {
	client, err := clientlib.New(s.clientConfig(id))
	if err != nil {
		return err
	}
	defer client.Close()
	return use(client)
}

// reconnect replaces all connections to broker 1 at once. A fifth of the clients then ask for all topics, as Sarama
// does by default.
func (s *site) reconnect(ctx context.Context) error {
	s.stopConnections()
	connected := make(chan struct{}, s.Connections)
	s.stopConnections = s.background(func(ctx context.Context) error {
		return each(ctx, s.Connections, func(ctx context.Context, i int) error {
			return s.holdConnection(ctx, i, connected)
		})
	})
	return await(ctx, "all clients are connected", func() (bool, error) { return len(connected) == s.Connections, nil })
}

func (s *site) holdConnection(ctx context.Context, i int, connected chan<- struct{}) error {
	const refresh = 30 * time.Second
	cfg := s.clientConfig("connection")
	cfg.Bootstrap = s.nodes[0].Clients
	if i%5 == 0 {
		cfg.Bootstrap, cfg.TLS, cfg.Login = s.nodes[0].secure, s.tls, s.login
	}
	client, err := clientlib.New(cfg)
	if err != nil {
		return err
	}
	defer client.Close()
	ask := func(topics []kmsg.MetadataRequestTopic) error {
		for {
			_, err := client.Do(ctx,
				clientlib.Operation{Request: &kmsg.MetadataRequest{Topics: topics}, Target: proto.Broker(1)})
			if !errors.Is(err, proto.ErrUnreachable) || !sleep(ctx, 5*time.Second) { // the broker may be restarting
				return err
			}
		}
	}
	one := []kmsg.MetadataRequestTopic{{Topic: new(topicName(i % s.Topics))}}
	if i/5%5 == 0 {
		err = ask(nil)
	} else {
		err = ask(one)
	}
	connected <- struct{}{}
	for pause := refresh * time.Duration(i) / time.Duration(s.Connections); err == nil && sleep(ctx, pause); {
		err, pause = ask(one), refresh
	}
	return err
}

// each calls do concurrently for 0 to n-1, and returns the first error.
func each(ctx context.Context, n int, do func(context.Context, int) error) error {
	all, ctx := errgroup.WithContext(ctx)
	for i := range n {
		all.Go(func() error { return do(ctx, i) })
	}
	return all.Wait()
}

// sleep reports whether the context is still active after a pause.
func sleep(ctx context.Context, pause time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(pause):
		return true
	}
}

// await polls until a state is reached. It retries after errors, and reports the last one if it gives up.
func await(ctx context.Context, state string, reached func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		done, err := reached()
		if done && err == nil {
			return nil
		}
		if !sleep(ctx, 250*time.Millisecond) {
			return fmt.Errorf("waiting until %s: %w", state, errors.Join(context.Cause(ctx), err))
		}
	}
}
