package runtime

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"
)

// isThisHost reports whether a host name refers only to this machine.
func isThisHost(host string) bool {
	if name, err := os.Hostname(); err == nil && strings.EqualFold(host, name) {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return false
	}
	local, err := net.InterfaceAddrs()
	if err != nil {
		return false
	}
	return allLocal(found, local)
}

// allLocal reports whether all addresses of a name can belong to one node on this machine. A name for all controllers,
// such as a headless service, resolves to this node's address and to others.
func allLocal(found []netip.Addr, local []net.Addr) bool {
	loopbacks := map[netip.Addr]bool{} // Nodes on one machine each have their own IPv4 loopback address.
	for _, ip := range found {
		if ip = ip.Unmap(); ip.IsLoopback() && ip.Is4() {
			loopbacks[ip] = true
		}
		if !ip.IsLoopback() && !slices.ContainsFunc(local, func(a net.Addr) bool {
			n, ok := a.(*net.IPNet)
			return ok && n.IP.Equal(ip.AsSlice())
		}) {
			return false
		}
	}
	return len(found) > 0 && len(loopbacks) <= 1
}
