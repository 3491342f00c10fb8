package recordcmd

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"odradek/clientlib/internal/subcommand"
)

// output is the destination of an export. A regular file is written under a temporary name, so that an incomplete
// export never has the name of a complete one.
type output struct {
	buffer    *bufio.Writer
	path      string
	file      *os.File // nil for standard output
	temporary bool     // file is renamed to path at the end
}

func createOutput(path string, overwrite bool, stdout io.Writer) (*output, error) {
	const bufferSize = 256 << 10
	if path == "-" {
		return &output{buffer: bufio.NewWriterSize(stdout, bufferSize), path: "standard output"}, nil
	}
	o := &output{path: path}
	info, err := os.Stat(path)
	switch {
	case err == nil && !info.Mode().IsRegular(): // a pipe or a device
		o.file, err = os.OpenFile(path, os.O_WRONLY, 0)
	case err == nil && !overwrite:
		return nil, subcommand.Usagef("%s already exists: choose another name, or add --overwrite", path)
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
	o.buffer = bufio.NewWriterSize(o.file, bufferSize)
	return o, nil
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
		err = os.Rename(o.file.Name(), o.path)
	}
	return o.describe(err)
}

// abandon ends an incomplete output, and returns a description of what is left.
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
