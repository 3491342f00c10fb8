package target

import (
	"context"
	"fmt"
	"os"
	"os/exec"

	"odradek/bench/kafka"
	"odradek/internal/testcluster"
)

// Bare is a Fake with a Ring in a process of its own: this program, started again.
type Bare struct {
	running
	dir   string
	place testcluster.Place
}

// NewBare describes one that is not started yet.
func NewBare(dir string) *Bare {
	b := &Bare{dir: dir}
	b.Broker = &testcluster.Broker{Name: b.Name()}
	return b
}

// Name is what it is.
func (b *Bare) Name() string { return "the minimal server" }

// Bootstrap starts it, if it does not run.
func (b *Bare) Bootstrap(ctx context.Context) ([]string, error) {
	if b.Running() {
		return []string{b.place.Clients}, nil
	}
	self, err := os.Executable()
	if err == nil {
		err = choose(&b.place)
	}
	if err == nil {
		err = b.Run(exec.Command(self, "bare", b.place.Clients, b.dir))
	}
	if err != nil {
		return nil, err
	}
	addresses := []string{b.place.Clients}
	ready := func(context.Context) bool { return kafka.Ready(addresses, 1) == nil }
	if err := b.Await(ctx, readyMax, ready); err != nil {
		_ = b.Close()
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return addresses, nil
}

// DiskBytes is nothing: it has no logs.
func (b *Bare) DiskBytes(string) int64 { return 0 }
