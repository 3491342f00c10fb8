package freeport

import (
	"fmt"
	"net"
	"slices"
	"testing"
)

// The ports are distinct, free, and outside the ephemeral range.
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
		t.Errorf("got %d distinct ports, want 50", n)
	}
}

// A process never gets the same port twice, even though nothing listens on it yet.
func TestPortsDifferBetweenCalls(t *testing.T) {
	seen := map[int]bool{}
	for range 1000 { // Random choice alone would give about 30 duplicates.
		ports, err := Ports(1)
		if err != nil {
			t.Fatal(err)
		}
		if seen[ports[0]] {
			t.Fatalf("port %d was returned twice", ports[0])
		}
		seen[ports[0]] = true
	}
}

// TestRun checks that a range of ports is returned completely or not at all.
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
		t.Errorf("got a port that is in use: %v", got)
	}
	_ = l.Close()
	if got := Run(begin, 1); !slices.Equal(got, []int{begin}) {
		t.Errorf("%v", got)
	}
}
