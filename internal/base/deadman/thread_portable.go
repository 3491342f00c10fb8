//go:build !linux || portable

package deadman

import "net/netip"

func start(*shared, []netip.AddrPort) {}
