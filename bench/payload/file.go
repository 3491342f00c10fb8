package payload

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"odradek/internal/base/input/textfile"
)

// File is the name of the set that ReadFile returns. Its values vary in size, and are sent without a timestamp.
const File = "file"

// The limits of a file of records.
const (
	fileBytesLimit  = 64 << 20
	valueBytesLimit = 64 << 10
)

// FileInfo describes a file of records.
type FileInfo struct {
	Name       string `json:"name"`
	Format     string `json:"format"`
	Records    int    `json:"records"`
	Bytes      int    `json:"bytes"`      // of all values
	Duplicates int    `json:"duplicates"` // records that equal an earlier one
	SHA256     string `json:"sha256"`     // of the values, so that a sweep cannot resume with other records
}

// MeanSize returns the mean size of a value in bytes.
func (f FileInfo) MeanSize() int { return (f.Bytes + f.Records/2) / f.Records }

func (f FileInfo) String() string {
	return fmt.Sprintf("%d records with a mean size of %d bytes from %s (%s)", f.Records, f.MeanSize(), f.Name,
		f.Format)
}

// ReadFile reads record values from a text file: lines, a JSON array, indented JSON objects, or the output of odradek
// topic export.
func ReadFile(path string) (*Set, FileInfo, error) {
	info := FileInfo{Name: filepath.Base(path)}
	if stat, err := os.Stat(path); err == nil && stat.Size() > fileBytesLimit {
		return nil, info, fmt.Errorf("%s is larger than the limit of %d MiB: a sample of a few MiB is enough, such "+
			"as the output of head -n 20000", path, fileBytesLimit>>20)
	}
	text, err := textfile.ReadUnchecked(path, fileBytesLimit) // Records need not be UTF-8.
	if err != nil {
		return nil, info, err
	}
	values, format, err := splitRecords([]byte(text))
	if err != nil {
		return nil, info, fmt.Errorf("%s: %w", path, err)
	}
	if exported, ok := exportedValues(values); ok {
		values, format = exported, "topic export"
	}
	if len(values) == 0 {
		return nil, info, fmt.Errorf("%s has no records: write one record value on each line", path)
	}
	hash, seen := sha256.New(), map[string]bool{}
	for i, value := range values {
		if len(value) > valueBytesLimit {
			return nil, info, fmt.Errorf("%s: record %d has %d bytes, but the limit is %d: write one record value on "+
				"each line", path, i+1, len(value), valueBytesLimit)
		}
		fmt.Fprintf(hash, "%d:%s", len(value), value)
		seen[string(value)] = true
		info.Bytes += len(value)
	}
	info.Format, info.Records, info.Duplicates = format, len(values), len(values)-len(seen)
	info.SHA256 = fmt.Sprintf("%x", hash.Sum(nil))
	return &Set{Name: File, Values: values}, info, nil
}

func splitRecords(text []byte) (values [][]byte, format string, err error) {
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, "", errors.New("this is not a text file: decompress it or save it as UTF-8; for binary records, " +
			"use the output of odradek topic export")
	}
	trimmed := bytes.TrimSpace(text)
	first, _, _ := bytes.Cut(trimmed, []byte("\n"))
	isArray := bytes.HasPrefix(first, []byte("[")) && json.Valid(trimmed)
	startsJSON := bytes.HasPrefix(first, []byte("[")) || bytes.HasPrefix(first, []byte("{"))
	if isArray || startsJSON &&
		errors.Is(json.NewDecoder(bytes.NewReader(first)).Decode(new(json.RawMessage)), io.ErrUnexpectedEOF) {
		values, err = splitJSON(text)
		return values, "JSON, without indentation", err
	}
	for i, line := range bytes.Split(text, []byte("\n")) {
		switch content := string(bytes.TrimSpace(line)); content {
		case "":
		case "{", "[", "```":
			return nil, "", fmt.Errorf("line %d has only %q, which is not a record: remove comments and other text "+
				"around the records", i+1, content)
		default:
			values = append(values, line)
		}
	}
	return values, "one on each line", nil
}

// splitJSON returns a sequence of JSON values in compact form. It replaces an array with its elements.
func splitJSON(text []byte) (values [][]byte, _ error) {
	for in := json.NewDecoder(bytes.NewReader(text)); ; {
		var value json.RawMessage
		rest := bytes.TrimLeft(text[in.InputOffset():], " \t\r\n")
		if err := in.Decode(&value); errors.Is(err, io.EOF) {
			return values, nil
		} else if err != nil {
			line := 1 + bytes.Count(text[:len(text)-len(rest)], []byte("\n"))
			return nil, fmt.Errorf("invalid JSON in the value that starts on line %d: %w; correct it, or write one "+
				"record value on each line", line, err)
		}
		var elements []json.RawMessage
		if json.Unmarshal(value, &elements) != nil {
			elements = []json.RawMessage{value}
		}
		for _, element := range elements {
			var compact bytes.Buffer
			_ = json.Compact(&compact, element) // the decoder has validated it
			values = append(values, compact.Bytes())
		}
	}
}

// exportedValues returns the non-empty values of the records, if all lines have the format of odradek topic export.
func exportedValues(lines [][]byte) (values [][]byte, ok bool) {
	for _, line := range lines {
		var r struct {
			Topic, Value      string
			Partition, Offset *int64
			ValueBase64       []byte
		}
		if json.Unmarshal(line, &r) != nil || r.Topic == "" || r.Partition == nil || r.Offset == nil {
			return nil, false
		}
		if value := append(r.ValueBase64, r.Value...); len(value) > 0 {
			values = append(values, value)
		}
	}
	return values, len(values) > 0
}
