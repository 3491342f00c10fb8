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

// isHere reports whether a host is this machine, and no other one besides.
func isHere(host string) bool {
	if name, err := os.Hostname(); err == nil && strings.EqualFold(host, name) {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return false
	}
	here, err := net.InterfaceAddrs()
	if err != nil {
		return false
	}
	return onlyHere(found, here)
}

// onlyHere reports whether a name's addresses can all be those of one node on this machine. A name
// for all controllers, such as a headless service, has this node's address among others.
func onlyHere(found []netip.Addr, here []net.Addr) bool {
	loopbacks := map[netip.Addr]bool{} // nodes that share a machine have one each
	for _, ip := range found {
		if ip = ip.Unmap(); ip.IsLoopback() && ip.Is4() {
			loopbacks[ip] = true
		}
		if !ip.IsLoopback() && !slices.ContainsFunc(here, func(a net.Addr) bool {
			n, ok := a.(*net.IPNet)
			return ok && n.IP.Equal(ip.AsSlice())
		}) {
			return false
		}
	}
	return len(found) > 0 && len(loopbacks) <= 1
}
