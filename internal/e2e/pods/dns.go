package pods

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"
)

// DNS is the name server of the pods.
type DNS struct {
	mu    sync.Mutex
	zones map[string]map[string][]string
}

func listenDNS() (*DNS, error) {
	conn, err := net.ListenPacket("udp", HostIP+":53")
	if err != nil {
		return nil, err
	}
	d := &DNS{zones: map[string]map[string][]string{}}
	go func() {
		for packet := make([]byte, 4096); ; {
			n, from, err := conn.ReadFrom(packet)
			if err != nil {
				return
			}
			if response, err := d.respond(packet[:n]); err == nil {
				_, _ = conn.WriteTo(response, from) // the pod may have ended
			}
		}
	}()
	return d, nil
}

// Publish replaces the records that an owner has published. They map full names to IPv4 addresses.
func (d *DNS) Publish(owner string, records map[string][]string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.zones[owner] = records
}

func (d *DNS) lookup(name string) (addresses []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, records := range d.zones {
		addresses = append(addresses, records[name]...)
	}
	return addresses
}

func (d *DNS) respond(packet []byte) ([]byte, error) {
	var m dnsmessage.Message
	if err := m.Unpack(packet); err != nil {
		return nil, err
	}
	m.Response, m.Authoritative, m.RecursionAvailable, m.Additionals = true, true, true, nil
	for _, q := range m.Questions {
		addresses := d.lookup(strings.ToLower(strings.TrimSuffix(q.Name.String(), ".")))
		if len(addresses) == 0 {
			m.RCode = dnsmessage.RCodeNameError
		}
		for _, address := range addresses {
			if q.Type == dnsmessage.TypeA {
				m.Answers = append(m.Answers, dnsmessage.Resource{
					Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class},
					Body:   &dnsmessage.AResource{A: netip.MustParseAddr(address).As4()}})
			}
		}
	}
	return m.Pack()
}

// Dial connects from the host to an address in the network of the pods.
func Dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}
