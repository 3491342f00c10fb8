package runtime

import (
	"net"
	"net/netip"
	"strings"
	"testing"
)

// A name that also resolves to other nodes does not count as this node's own.
func TestAllLocal(t *testing.T) {
	here := []net.Addr{&net.IPNet{IP: net.ParseIP("192.0.2.1")}, &net.IPNet{IP: net.ParseIP("192.0.2.9")}}
	for addresses, want := range map[string]bool{ // any order: independent
		"192.0.2.1": true, "192.0.2.1 192.0.2.9": true, "127.0.0.1 ::1": true, "127.0.0.1 ::ffff:127.0.0.1": true,
		"": false, "192.0.2.2": false, "192.0.2.1 192.0.2.2": false, "127.0.1.1 127.0.1.2": false,
	} {
		var found []netip.Addr
		for a := range strings.FieldsSeq(addresses) {
			found = append(found, netip.MustParseAddr(a))
		}
		if got := allLocal(found, here); got != want {
			t.Errorf("%q: %t, want %t", addresses, got, want)
		}
	}
}
