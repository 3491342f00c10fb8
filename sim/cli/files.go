package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"odradek/sim"
	"odradek/sim/cli/shrink"
	"odradek/sim/cluster"
)

// setupOutputFiles configures a run to record its history and write HTML pages, as the flags specify. Call the returned
// function after the run, whatever its outcome, to write the history.
func (f *flags) setupOutputFiles(cfg *sim.Config) (write func() error, err error) {
	if f.pages != "" {
		if err := os.MkdirAll(f.pages, 0o755); err != nil {
			return nil, fmt.Errorf("--html: %w", err)
		}
		cfg.Draw = func(part string) (io.WriteCloser, error) {
			file, err := os.Create(filepath.Join(f.pages, part+".html"))
			if err != nil {
				return nil, err
			}
			return &historyPage{file: file, clients: len(cfg.Options.Clients),
				records: partitionName.FindString(part) == part}, nil
		}
	}
	if f.history == "" {
		return func() error { return nil }, nil
	}
	file, err := os.Create(f.history)
	if err != nil {
		return nil, fmt.Errorf("--history: %w", err)
	}
	cfg.Record = new(cluster.Record)
	return func() error {
		if err := errors.Join(cfg.Record.History.Write(file), file.Close()); err != nil {
			return fmt.Errorf("--history: %w", err)
		}
		return nil
	}, nil
}

// historyPage buffers one of Porcupine's HTML pages before it is written to a file.
type historyPage struct {
	bytes.Buffer
	file    *os.File
	clients int
	records bool // true if the page shows records; false if it shows committed offsets, which use other client names
}

// Close writes the page, with the client and record names that the timeline uses.
func (p *historyPage) Close() error {
	text := p.Bytes()
	if p.records {
		text = shrink.Picture(text, p.clients)
	}
	_, err := p.file.Write(text)
	return errors.Join(err, p.file.Close())
}
