package freeport

import (
	"fmt"
	"net"
	"slices"
	"testing"
)

// Ports differ, can be listened on, and are none that the system gives to others.
func TestPorts(t *testing.T) {
	addresses, err := Addresses(50)
	if err != nil {
		t.Fatal(err)
	}
	for _, address := range addresses {
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		if port := l.Addr().(*net.TCPAddr).Port; port < first || port > last {
			t.Errorf("port %d", port)
		}
	}
	slices.Sort(addresses)
	if n := len(slices.Compact(addresses)); n != 50 {
		t.Errorf("%d different ports of 50", n)
	}
}

// A port is not given twice to one process, though nobody listens there yet.
func TestPortsDifferBetweenCalls(t *testing.T) {
	seen := map[int]bool{}
	for range 1000 { // by chance alone some thirty would come twice
		ports, err := Ports(1)
		if err != nil {
			t.Fatal(err)
		}
		if seen[ports[0]] {
			t.Fatalf("port %d is given again", ports[0])
		}
		seen[ports[0]] = true
	}
}

// TestRun: a row of ports is given whole, or not at all.
func TestRun(t *testing.T) {
	ports, err := Ports(1)
	if err != nil {
		t.Fatal(err)
	}
	begin := ports[0]
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", begin))
	if err != nil {
		t.Fatal(err)
	}
	if got := Run(begin, 1); got != nil {
		t.Errorf("a port that is taken is given: %v", got)
	}
	_ = l.Close()
	if got := Run(begin, 1); !slices.Equal(got, []int{begin}) {
		t.Errorf("%v", got)
	}
}
