package recordcmd

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"odradek/internal/admin/cli/subcommand"
)

// output is the destination of an export. A regular file is written under a temporary name, so that an incomplete
// export never has the name of a complete one.
type output struct {
	buffer    *bufio.Writer
	path      string
	file      *os.File // nil for standard output
	temporary bool     // file is renamed to path at the end
	overwrite bool
}

func createOutput(ctx context.Context, path string, overwrite bool, stdout io.Writer) (*output, error) {
	const bufferSize = 256 << 10
	if path == "-" {
		stdout = interruptible{ctx, stdout}
		return &output{buffer: bufio.NewWriterSize(stdout, bufferSize), path: "standard output"}, nil
	}
	o := &output{path: path, overwrite: overwrite}
	info, err := os.Stat(path)
	switch {
	case err == nil && !info.Mode().IsRegular(): // a pipe or a device
		o.file, err = os.OpenFile(path, os.O_WRONLY, 0)
	case err == nil && !overwrite:
		return nil, existsError(path)
	default:
		if target, err := filepath.EvalSymlinks(path); err == nil {
			o.path = target
		}
		o.temporary = true
		o.file, err = os.CreateTemp(filepath.Dir(o.path), filepath.Base(o.path)+".*.partial")
	}
	if err != nil {
		return nil, fmt.Errorf("cannot create %s: %w", path, err)
	}
	var destination io.Writer = o.file
	if !o.temporary {
		destination = interruptible{ctx, o.file}
	}
	o.buffer = bufio.NewWriterSize(destination, bufferSize)
	return o, nil
}

func existsError(path string) error {
	return subcommand.Usagef("%s already exists: choose another name, or add --overwrite", path)
}

// writeGrace is how long an interrupted export waits for the reader of a pipe. It is a variable for the tests.
var writeGrace = time.Second

// interruptible is a writer whose Write returns after an interrupt, even if the reader of the pipe has stopped reading.
// Do not use it after an error.
type interruptible struct {
	ctx  context.Context
	pipe io.Writer
}

func (w interruptible) Write(data []byte) (int, error) {
	var n int
	done, owned := make(chan error, 1), bytes.Clone(data) // the write can outlast this call
	go func() {
		var err error
		n, err = w.pipe.Write(owned)
		done <- err
	}()
	for interrupt, expired := w.ctx.Done(), (<-chan time.Time)(nil); ; {
		select {
		case err := <-done:
			return n, err
		case <-interrupt:
			interrupt, expired = nil, time.After(writeGrace)
		case <-expired:
			return 0, w.ctx.Err()
		}
	}
}

func (o *output) Write(data []byte) (int, error) {
	n, err := o.buffer.Write(data)
	return n, o.describe(err)
}

func (o *output) describe(err error) error {
	if err == nil {
		return nil
	}
	if about, ok := errors.AsType[*os.PathError](err); ok {
		err = about.Err // without the temporary name
	}
	return fmt.Errorf("cannot write to %s: %w", o.path, err)
}

// commit completes the output. After an error, the caller must call abandon.
func (o *output) commit() error {
	err := o.buffer.Flush()
	if err == nil && o.temporary {
		err = o.file.Sync()
	}
	if err == nil && o.file != nil {
		err = o.file.Close()
	}
	if err == nil && o.temporary {
		err = o.publish()
	}
	return o.describe(err)
}

// publish gives the temporary file its name.
func (o *output) publish() error {
	if _, err := os.Stat(o.path); err == nil && !o.overwrite {
		return errors.New("another process has created the file: choose another name, or add --overwrite")
	}
	if err := os.Rename(o.file.Name(), o.path); err != nil {
		return err
	}
	// The user may delete the exported records next, so the rename must survive a power failure.
	if dir, err := os.Open(filepath.Dir(o.path)); err == nil {
		_ = dir.Sync() // not all file systems can sync a directory
		_ = dir.Close()
	}
	return nil
}

// abandon cleans up an incomplete output. It returns a message that describes what remains.
func (o *output) abandon() string {
	if !o.temporary {
		_ = o.buffer.Flush() // ends the last line, unless the output itself has failed
	}
	if o.file != nil {
		_ = o.file.Close()
	}
	if !o.temporary {
		return "discard the output"
	}
	if err := os.Remove(o.file.Name()); err != nil {
		return "delete " + o.file.Name()
	}
	return o.path + " was not written"
}
