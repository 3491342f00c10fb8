package tcp

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"
)

// listenAt listens at several loopback addresses with one port, and returns the port.
func listenAt(t *testing.T, hosts ...string) (port string) {
	port = "0"
	for _, host := range hosts {
		l, err := net.Listen("tcp", net.JoinHostPort(host, port))
		if err != nil {
			t.Skip("needs several loopback addresses:", err)
		}
		t.Cleanup(func() { _ = l.Close() })
		_, port, _ = net.SplitHostPort(l.Addr().String())
	}
	return port
}

func parseAddresses(text string) (addrs []netip.Addr) {
	for a := range strings.FieldsSeq(text) {
		addrs = append(addrs, netip.MustParseAddr(a))
	}
	return addrs
}

// Every connection resolves the name again. The address book keeps using an address that works and otherwise rotates
// through the addresses, regardless of the order in which the name server lists them.
func TestAddressBook(t *testing.T) {
	port := listenAt(t, "127.0.2.1", "127.0.2.2", "127.0.2.3")
	var records string
	b := &addressBook{lookup: func(context.Context, string) ([]netip.Addr, error) {
		return parseAddresses(records), nil
	}}
	defer b.stop()
	for i, step := range []struct {
		records, want string
		wrongNode     bool
	}{
		{"127.0.2.9 127.0.2.1 127.0.2.2 127.0.2.3", "127.0.2.1:", true}, // nothing listens at .9
		{"127.0.2.1 127.0.2.2 127.0.2.3", "127.0.2.2:", true},
		{"127.0.2.2 127.0.2.1 127.0.2.3", "127.0.2.3:", false},
		{"127.0.2.1 127.0.2.2 127.0.2.3", "127.0.2.3:", true},
		{"127.0.2.3 127.0.2.2 127.0.2.1", "127.0.2.1:", false},
		{"127.0.2.2", "127.0.2.2:", false},
		{"127.0.2.8 127.0.2.9", "127.0.2.8: connect: connection refused; 127.0.2.9: connect", false},
		{"", "the host name resolves to no address", false},
	} {
		records = step.records
		conn, err := b.dial(t.Context(), "node.test:"+port)
		var got string
		if err != nil {
			got = err.Error()
		} else {
			if got = conn.RemoteAddr().String(); step.wrongNode {
				b.avoid(conn.RemoteAddr())
			}
			_ = conn.Close()
		}
		if !strings.Contains(got, step.want) {
			t.Fatalf("step %d: %s, want %s", i, got, step.want)
		}
	}
}

// If the name server responds after a connection attempt has timed out, the next attempt uses the result.
func TestSlowNameServer(t *testing.T) {
	port := listenAt(t, "127.0.0.1")
	first, giveUp := context.WithCancel(t.Context())
	respond, lookups := make(chan struct{}), 0
	b := &addressBook{lookup: func(ctx context.Context, _ string) ([]netip.Addr, error) {
		lookups++
		giveUp()
		<-respond
		return parseAddresses("127.0.0.1"), ctx.Err()
	}}
	defer b.stop()
	_, err := b.dial(first, "node.test:"+port)
	if !errors.Is(err, context.Canceled) || !b.resolving() {
		t.Errorf("the first attempt: %v", err)
	}
	close(respond)
	conn, err := b.dial(t.Context(), "node.test:"+port)
	if err != nil || lookups != 1 {
		t.Fatalf("the second attempt: %v, after %d lookups", err, lookups)
	}
	_ = conn.Close()
}
