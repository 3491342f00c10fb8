package sweep

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"odradek/clientlib/odradektest/internal/rig"
	"odradek/internal/admin/cli/recordcmd"
	"odradek/internal/base/input/textfile"
)

// The limits of one input file. Every run keeps all records in memory, once for each replica.
const (
	MaxInputBytes   = 64 << 20
	MaxInputRecords = 100_000
)

const gzipMagic = "\x1f\x8b"

// Input is the content of a topic that the program reads.
type Input struct {
	Topic    string
	Records  []rig.Record // a Partition of -1 is selected by the key
	Exported bool         // the file has the format of odradek topic export
}

// ReadInput reads a file that has one record on each line. If its first line is a record of odradek topic export, all
// lines must be. Otherwise each line is the value of a record without a key.
func ReadInput(topic, path string, partitions int32) (Input, error) {
	file, err := os.Open(path)
	if err != nil {
		return Input{}, err
	}
	defer file.Close()
	limited := &io.LimitedReader{R: file, N: MaxInputBytes + 1}
	lines := bufio.NewScanner(textfile.NewReader(limited, nil))
	lines.Buffer(nil, 2*MaxInputBytes)
	in := Input{Topic: topic}
	for number := 1; lines.Scan() && limited.N > 0; number++ {
		if err := in.add(textfile.TrimLine(lines.Bytes()), partitions); err != nil {
			return in, fmt.Errorf("%s, line %d: %w", path, number, err)
		}
	}
	switch {
	case limited.N == 0:
		return in, fmt.Errorf("%s is larger than %d MiB: use a sample of it", path, MaxInputBytes>>20)
	case lines.Err() != nil:
		return in, fmt.Errorf("cannot read %s: %w", path, lines.Err())
	case len(in.Records) == 0:
		return in, fmt.Errorf("%s is empty: put one record on each line", path)
	}
	return in, nil
}

func (in *Input) add(line []byte, partitions int32) error {
	if len(bytes.TrimSpace(line)) == 0 {
		return nil
	}
	count := len(in.Records)
	switch text := bytes.TrimSpace(line); {
	case count == MaxInputRecords:
		return fmt.Errorf("an input can have at most %d records: use a sample of it", MaxInputRecords)
	case bytes.IndexByte(line, 0) >= 0 || count == 0 && bytes.HasPrefix(line, []byte(gzipMagic)):
		return errors.New("the line is not text: decompress the file or save it as UTF-8. For binary records, use " +
			"the format of odradek topic export")
	case count == 0 && (string(text) == "[" || string(text) == "{" || bytes.HasPrefix(text, []byte("[{"))):
		return errors.New("each line must be one record: convert a JSON array with jq -c '.[]', and indented " +
			"objects with jq -c")
	}
	r := rig.Record{Partition: int32(count) % partitions, Value: bytes.Clone(line)}
	if count == 0 || in.Exported {
		exported, err := recordcmd.ParseLine(line)
		if err != nil && in.Exported {
			return errors.Join(errors.New("the first line has the format of odradek topic export, but this one does "+
				"not"), err)
		}
		if in.Exported = err == nil; in.Exported {
			r.Key, r.Value, r.Headers, r.Timestamp = exported.Key, exported.Value, exported.Headers, exported.Timestamp
			if exported.Partition >= 0 || r.Key != nil {
				r.Partition = exported.Partition
			}
		}
	}
	if r.Partition >= partitions {
		return fmt.Errorf("the record is in partition %d, but the topic has %d partitions: add --topic %s:N",
			r.Partition, partitions, in.Topic)
	}
	in.Records = append(in.Records, r)
	return nil
}

// wave returns one of the parts in which the input is released.
func (in *Input) wave(i int) []rig.Record {
	n := len(in.Records)
	return in.Records[(i*n+waves-1)/waves : ((i+1)*n+waves-1)/waves]
}
