// Package freeport chooses ports for nodes that are about to start as separate processes. Start with Ports.
package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
)

// The range is below the ephemeral ports, which start at 32768 on Linux and at 49152 elsewhere. The kernel could assign
// an ephemeral port to another socket before the node starts.
const (
	first = 16_384
	last  = 32_767
)

// tries bounds the attempts per port, so that the search ends if the range is full.
const tries = 1000

// remembered is how many recent ports are not handed out again in this process. It is half of the range, so that a
// process that starts nodes for hours does not run out.
const remembered = (last - first + 1) / 2

// given holds the ports that this process handed out most recently. It is needed because a process's own reservations
// do not block it.
var given struct {
	sync.Mutex
	ports []int
}

// take marks a port as handed out. It returns false if this or another process already has it.
func take(port int) bool {
	given.Lock()
	defer given.Unlock()
	if slices.Contains(given.ports, port) || !reserve(port) {
		return false
	}
	given.ports = append(given.ports[max(len(given.ports)+1-remembered, 0):], port)
	return true
}

// Ports returns n free ports on 127.0.0.1 that no other caller has been given.
func Ports(n int) (ports []int, err error) {
	for range n {
		port, err := free()
		if err != nil {
			return nil, err
		}
		ports = append(ports, port)
	}
	return ports, nil
}

// Addresses is like Ports, but returns host:port addresses.
func Addresses(n int) (out []string, err error) {
	ports, err := Ports(n)
	for _, port := range ports {
		out = append(out, net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	}
	return out, err
}

func free() (int, error) {
	var lastErr error
	for range tries {
		port := first + rand.IntN(last-first+1)
		// Reserve before probing. Even a brief listen on another process's port could make its node fail to start.
		if !take(port) {
			continue
		}
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err == nil {
			return port, l.Close()
		}
		lastErr = err
	}
	return 0, errors.Join(fmt.Errorf("found no free port between %d and %d after %d attempts", first, last, tries),
		lastErr)
}

// Run returns n consecutive ports starting at first, or nil if one of them is in use or reserved by another process.
// Consecutive ports are easier to remember.
func Run(first, n int) (ports []int) {
	for port := first; port < first+n; port++ {
		if !reserve(port) {
			return nil
		}
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil || l.Close() != nil {
			return nil
		}
		ports = append(ports, port)
	}
	return ports
}
