package runtime

import (
	"log/slog"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/disk/vfs"
)

// restarter returns a function that starts and stops a node on one disk.
func restarter(t *testing.T, log *slog.Logger) func(Quorum, ...contract.KeyValue) error {
	disk := newPowerDisk()
	return func(q Quorum, settings ...contract.KeyValue) error {
		listeners := contract.KeyValue{Key: "listeners", Value: "PLAINTEXT://127.0.0.1:0"}
		n, err := Start(t.Context(), Options{FS: []vfs.FS{disk.mount()}, Paths: []string{"/disk"}, Log: log,
			Config: append([]contract.KeyValue{listeners}, settings...), Quorum: q})
		if err == nil {
			stop(t, n)
		}
		return err
	}
}

func TestALeftOverFlagAcceptsNoFurtherLoss(t *testing.T) {
	logs := new(logLines)
	start := restarter(t, slog.New(slog.NewTextHandler(logs, nil)))
	for i, c := range []struct {
		flag      bool
		effective int // the number of starts so far
	}{{true, 1}, {true, 1}, {true, 1}, {false, 1}, {true, 2}} {
		if err := start(Quorum{AcceptsLoss: c.flag}); err != nil {
			t.Fatal(err)
		}
		if got := len(logs.with("--accept-data-loss is set")); got != c.effective {
			t.Errorf("after start %d, the flag has applied %d times, want %d", i, got, c.effective)
		}
	}
}

func TestASingleNodeDoesNotServeApartFromItsQuorum(t *testing.T) {
	start := restarter(t, slog.New(slog.DiscardHandler))
	if err := start(Quorum{}); err != nil {
		t.Fatal(err)
	}
	err := start(Quorum{}, contract.KeyValue{Key: "controller.listener.names", Value: "CONTROLLER"},
		contract.KeyValue{Key: "listeners", Value: "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0"},
		contract.KeyValue{Key: "controller.quorum.bootstrap.servers", Value: "127.0.0.1:1,127.0.0.1:2"})
	if err == nil || !strings.Contains(err.Error(), "belongs to a single-node cluster") {
		t.Errorf("a start with other controllers: %v", err)
	}
	if err := start(Quorum{}); err != nil {
		t.Errorf("a start with the former configuration: %v", err)
	}
}
