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

// keep has a run keep its history and draw its pages where the flags say. What it returns writes the history when the run is over, however it ended.
func (f *flags) keep(cfg *sim.Config) (write func() error, err error) {
	if f.pages != "" {
		if err := os.MkdirAll(f.pages, 0o755); err != nil {
			return nil, fmt.Errorf("--html: %w", err)
		}
		cfg.Draw = func(part string) (io.WriteCloser, error) {
			file, err := os.Create(filepath.Join(f.pages, part+".html"))
			if err != nil {
				return nil, err
			}
			return &page{file: file, clients: len(cfg.Options.Clients), records: partitionName.FindString(part) == part}, nil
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

// page is one of Porcupine's on its way into a file.
type page struct {
	bytes.Buffer
	file    *os.File
	clients int
	records bool // it is of records, not of what a group has committed, whose clients have other names
}

// Close writes the page, with the names that the story has.
func (p *page) Close() error {
	text := p.Bytes()
	if p.records {
		text = shrink.Picture(text, p.clients)
	}
	_, err := p.file.Write(text)
	return errors.Join(err, p.file.Close())
}
