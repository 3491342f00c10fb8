package mirrorcmd

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"odradek/clientlib"
	"odradek/core/record"
	"odradek/internal/admin/cli/recordcmd"
	"odradek/internal/services/mirroring"
)

// saver writes the records that odradek mirror rejoin removes to files in a directory.
type saver struct {
	dir       string
	temporary []*os.File
	saved     []string
}

// newSaver returns a saver for a directory. It checks that it can create files there, so that the command fails before
// it makes any topic read-only.
func newSaver(dir string) (*saver, error) {
	s := &saver{dir: dir}
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		_, err = s.createTemporary()
	}
	if s.discard(); err != nil {
		return nil, fmt.Errorf("cannot write to --save %s: %w", dir, err)
	}
	return s, nil
}

func (s *saver) createTemporary() (*os.File, error) {
	file, err := os.CreateTemp(s.dir, ".rejoin-*")
	if err == nil {
		s.temporary = append(s.temporary, file)
	}
	return file, err
}

// discard removes the files that were not committed.
func (s *saver) discard() {
	for _, file := range s.temporary {
		_ = file.Close()
		_ = os.Remove(file.Name())
	}
	s.temporary = nil
}

// maxFileName is the limit of common file systems. A topic name alone can have 249 bytes.
const maxFileName = 255

// fileName returns the file name for a partition's records. If the name would be too long, it replaces the end of the
// topic name with a tilde and a hash. A topic name cannot contain a tilde, so the result is unambiguous.
func fileName(topic string, partition int32, undecided bool) string {
	suffix := fmt.Sprintf("-%d.jsonl", partition)
	if undecided {
		suffix = fmt.Sprintf("-%d.undecided.jsonl", partition)
	}
	if len(topic)+len(suffix) > maxFileName {
		sum := sha256.Sum256([]byte(topic))
		topic = fmt.Sprintf("%.200s~%x", topic, sum[:8])
	}
	return topic + suffix
}

// Create implements mirroring.Saver.
func (s *saver) Create(topic string, partition int32, undecided bool) (mirroring.RecordFile, error) {
	name := fileName(topic, partition, undecided)
	file, err := s.createTemporary()
	if err != nil {
		return nil, err
	}
	f := &savedFile{saver: s, path: filepath.Join(s.dir, name), topic: topic, partition: partition, file: file,
		sum: sha256.New()}
	f.buffer = bufio.NewWriterSize(io.MultiWriter(file, f.sum), 1<<20)
	f.lines = recordcmd.NewEncoder(f.buffer, false)
	return f, nil
}

type savedFile struct {
	saver     *saver
	path      string
	topic     string
	partition int32
	file      *os.File
	sum       hash.Hash
	buffer    *bufio.Writer
	lines     *recordcmd.Encoder
}

// Write implements mirroring.RecordFile.
func (f *savedFile) Write(offset record.Offset, timestamp record.UnixMillis, r *record.Record) error {
	line := clientlib.Consumed{Topic: f.topic, Partition: f.partition, Offset: int64(offset), Key: r.Key,
		Value: r.Value}
	if timestamp != record.NoTimestamp {
		line.Timestamp = time.UnixMilli(int64(timestamp))
	}
	for _, h := range r.Headers {
		line.Headers = append(line.Headers, clientlib.Header{Key: string(h.Key), Value: h.Value})
	}
	return f.lines.Encode(&line)
}

// Commit implements mirroring.RecordFile.
func (f *savedFile) Commit() error {
	if err := errors.Join(f.buffer.Flush(), f.file.Sync(), f.file.Close()); err != nil {
		return fmt.Errorf("cannot write %s: %w", f.path, err)
	}
	existing, err := checksum(f.path)
	switch {
	case err == nil && !bytes.Equal(existing, f.sum.Sum(nil)):
		return fmt.Errorf("%s exists and has other records: choose another directory with --save", f.path)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	}
	if err := os.Rename(f.file.Name(), f.path); err != nil {
		return err
	}
	f.saver.saved = append(f.saver.saved, f.path)
	dir, err := filepath.Abs(f.saver.dir)
	if err == nil {
		err = syncDir(dir)
	}
	for err == nil && dir != filepath.Dir(dir) { // the command may have created these directories
		dir = filepath.Dir(dir)
		if syncDir(dir) != nil {
			break // the command did not create a directory that it cannot open
		}
	}
	return err
}

func checksum(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return sum.Sum(nil), err
}

func syncDir(path string) error {
	if runtime.GOOS == "windows" { // Windows cannot sync a directory
		return nil
	}
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}
