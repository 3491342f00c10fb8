package freeport

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
)

// TestPortsAreReserved checks that no other process gets a port while its owner is running, even though nothing listens
// on it.
func TestPortsAreReserved(t *testing.T) {
	if other := os.Getenv("ODRADEK_FREEPORT_OTHER"); other != "" {
		port, _ := strconv.Atoi(other)
		fmt.Println("free:", reserve(port))
		return
	}
	ports, err := Ports(1)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0], "-test.run", "^TestPortsAreReserved$")
	cmd.Env = append(os.Environ(), fmt.Sprint("ODRADEK_FREEPORT_OTHER=", ports[0]))
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "free: false") {
		t.Errorf("the other process's result for port %d: %v\n%s", ports[0], err, out)
	}
}
