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

// maxAttempts bounds the attempts per port, so that the search ends if the range is full.
const maxAttempts = 1000

// maxRecentPorts is how many recent ports are not handed out again in this process. It is half of the range, so that a
// process that starts nodes for hours does not run out.
const maxRecentPorts = (last - first + 1) / 2

// recentPorts holds the ports that this process handed out most recently. It is needed because a process's own
// reservations do not block it.
var recentPorts struct {
	sync.Mutex
	ports []int
}

// claimPort marks a port as handed out. It returns false if this or another process already has it.
func claimPort(port int) bool {
	recentPorts.Lock()
	defer recentPorts.Unlock()
	if slices.Contains(recentPorts.ports, port) || !reserve(port) {
		return false
	}
	recentPorts.ports = append(recentPorts.ports[max(len(recentPorts.ports)+1-maxRecentPorts, 0):], port)
	return true
}

// Ports returns n free ports on 127.0.0.1 that no other caller has been given.
func Ports(n int) (ports []int, err error) {
	for range n {
		port, err := findFreePort()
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

func findFreePort() (int, error) {
	var lastErr error
	for range maxAttempts {
		port := first + rand.IntN(last-first+1)
		// Reserve before probing. Even a brief listen on another process's port could make its node fail to start.
		if !claimPort(port) {
			continue
		}
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err == nil {
			return port, l.Close()
		}
		lastErr = err
	}
	return 0, errors.Join(fmt.Errorf("found no free port between %d and %d after %d attempts", first, last,
		maxAttempts),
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
