package pods

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// HostIP is the address of the host in the network of the pods.
const HostIP = "10.244.0.1"

// Host is the machine that runs the pods.
type Host struct {
	Dir string // for the files of the check
	DNS *DNS
	// Programs are the files of the image in addition to odradek. Set them before the first pod starts.
	Programs []Mount

	binary          string
	volumeClaimsDir string // the directory of persistent volumes, on a disk with enough free space
	image           image
	thread          thread

	mu        sync.Mutex
	count     int // the number of pods, directories and logs created so far
	pods      int
	processes []*Process
}

// image has the settings of the container image that a container engine applies.
type image struct {
	Entrypoint, Cmd, Env []string
	WorkingDir           string
}

func newHost(dir, binary, imageFile string) (*Host, error) {
	h := &Host{Dir: dir, binary: binary, thread: newThread()}
	text, err := os.ReadFile(imageFile)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &h.image); err != nil {
		return nil, fmt.Errorf("%s: %w", imageFile, err)
	}
	if err := unix.Mount("", "/", "", unix.MS_PRIVATE|unix.MS_REC, ""); err != nil {
		return nil, err
	}
	// Without a fixed MAC address, a bridge uses the address of one of its ports, which would change when a pod starts
	// or stops.
	err = h.thread.ip("link set lo up\nlink add name pods address 02:00:00:00:00:01 type bridge\n"+
		"address add %s/16 dev pods\nlink set pods up", HostIP)
	if err != nil {
		return nil, err
	}
	h.DNS, err = listenDNS()
	return h, err
}

func (h *Host) close() {
	h.mu.Lock()
	processes := slices.Clone(h.processes)
	h.mu.Unlock()
	for _, p := range slices.Backward(processes) {
		p.Kill()
	}
}

// NewPath returns a path in the host's directory that no other call returns.
func (h *Host) NewPath(name string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.count++
	return filepath.Join(h.Dir, fmt.Sprintf("%03d-%s", h.count, name))
}

// WriteFile writes a file, and creates its directory.
func WriteFile(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o644)
}

// Await calls check until it succeeds, or until a generous timeout expires.
func Await(ctx context.Context, what string, check func() error) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	for {
		err := check()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for %s: %w (%w)", what, err, context.Cause(ctx))
		case <-time.After(200 * time.Millisecond):
		}
	}
}
