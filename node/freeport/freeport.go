// Package freeport chooses ports for nodes that are about to be started as processes.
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

// The ports lie below those that systems give to outgoing connections and to listeners that name none (from 32768 on with Linux, from 49152 elsewhere). One of
// these could be taken between the choice and the start.
const (
	first = 16_384
	last  = 32_767
)

// tries is how many ports are asked for each that is wanted: on a machine whose range is full, that ends.
const tries = 1000

// remembered is how many of its ports a process is not given again: half of all, so that one that
// starts nodes for hours does not run out.
const remembered = (last - first + 1) / 2

// given are the newest ports of this process. Its own reservations do not keep them from it.
var given struct {
	sync.Mutex
	ports []int
}

// take notes a port as given; false: this process or another has it.
func take(port int) bool {
	given.Lock()
	defer given.Unlock()
	if slices.Contains(given.ports, port) || !reserve(port) {
		return false
	}
	given.ports = append(given.ports[max(len(given.ports)+1-remembered, 0):], port)
	return true
}

// Ports returns ports of 127.0.0.1 that nobody listens on, and that nobody else was given.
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

// Addresses are Ports as host:port.
func Addresses(n int) (out []string, err error) {
	ports, err := Ports(n)
	for _, port := range ports {
		out = append(out, net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	}
	return out, err
}

func free() (int, error) {
	var refused error
	for range tries {
		port := first + rand.IntN(last-first+1)
		if !take(port) { // first: to listen on another's port, however briefly, may end the node that starts there
			continue
		}
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err == nil {
			return port, l.Close()
		}
		refused = err
	}
	return 0, errors.Join(fmt.Errorf("found no free port between %d and %d after %d attempts", first, last, tries),
		refused)
}

// Run returns n ports in a row from first on, where all of them are free and no other process was
// given one; nil: they are not. Who types them remembers them.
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
