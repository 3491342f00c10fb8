package formats

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
)

func CompareIDs(a, b stream.ID) int {
	if c := slices.Compare(a.Topic[:], b.Topic[:]); c != 0 {
		return c
	}
	return int(a.Partition) - int(b.Partition)
}

// StreamsFile lists the logs of a log directory, and is in its root. The first line has the version of the
// directory's format; a binary rejects a version that is newer than its own. Each further line records that a log
// was created (+) or deleted (-), and ends with the CRC-32C of the rest of the line:
//
//	odradek 1
//	+ <topic id> <partition> <topic> <crc>
//	- <topic id> <partition> <topic> <crc>
//
// Invariant: a log's + line is durable before Create returns, and its - line is durable before its directory is
// removed. A listed log without a directory has therefore lost its data.
const StreamsFile = "odradek-streams"

// FormatVersion is the log directory format that this code writes, and the newest that it reads.
const FormatVersion = 1

// GuardedVersion is the format of a log directory whose journal may have records that the logs lack even without a
// power loss. The directory returns to FormatVersion when the journal is removed. The versions 2 and 3 concern only the
// metadata log.
const GuardedVersion = 4

// ErrNewerFormat is wrapped by the error for a format version that this release does not know.
var ErrNewerFormat = errors.New("run the newer Odradek release that wrote it")

const StreamsHeader = "odradek "

// ListedStream is one entry of StreamsFile.
type ListedStream struct {
	ID    stream.ID
	Topic string
}

// ParseStreams parses StreamsFile. It returns the existing logs in sorted order, the number of valid entry lines,
// and the length of the valid prefix of the file. A crash can leave an invalid last line whose append was never synced.
// An error includes instructions for the operator.
func ParseStreams(text []byte) (list []ListedStream, lines int, validBytes int64, err error) {
	streams, lines, validBytes, err := ParseStreamMap(text)
	for _, id := range SortedStreams(streams) {
		list = append(list, ListedStream{id, streams[id]})
	}
	return list, lines, validBytes, err
}

func ParseStreamMap(text []byte) (streams map[stream.ID]string, lines int, validBytes int64, err error) {
	first, _, ok := bytes.Cut(text, []byte("\n"))
	version, is := strings.CutPrefix(string(first), StreamsHeader)
	n, numErr := strconv.Atoi(version)
	if !ok || !is || numErr != nil {
		return nil, 0, 0, fmt.Errorf("%s: the file does not begin with a format version: restore the file, or remove "+
			"it if no partition directory is missing", StreamsFile)
	}
	if n > FormatVersion && n != GuardedVersion {
		return nil, 0, 0, fmt.Errorf("%s: the log directory has format version %d, but this release supports only "+
			"%d and %d: %w", StreamsFile, n, FormatVersion, GuardedVersion, ErrNewerFormat)
	}
	streams, validBytes = map[stream.ID]string{}, int64(len(first)+1)
	sawInvalid := false
	for rest := text[validBytes:]; len(rest) > 0; {
		line, after, terminated := bytes.Cut(rest, []byte("\n"))
		id, topic, add, err := parseStreamLine(line)
		switch {
		case err != nil || !terminated:
			sawInvalid = true
		case sawInvalid:
			return nil, 0, 0, fmt.Errorf("%s at byte %d: corrupt line followed by valid lines: restore the file, or "+
				"remove it if no partition directory is missing", StreamsFile, validBytes)
		default:
			lines, validBytes = lines+1, validBytes+int64(len(line)+1)
			if delete(streams, id); add {
				streams[id] = topic
			}
		}
		rest = after
	}
	return streams, lines, validBytes, nil
}

// RemovedStream is a stream that a StreamsFile records as removed.
type RemovedStream struct {
	ID    stream.ID
	Topic string
}

// RemovedStreams returns the last removal for each partition directory. text is the valid part of a StreamsFile.
func RemovedStreams(text []byte) map[string]RemovedStream {
	removed := map[string]RemovedStream{}
	for line := range bytes.Lines(text) {
		if line[0] != '-' {
			continue
		}
		if id, topic, _, err := parseStreamLine(bytes.TrimSuffix(line, []byte("\n"))); err == nil {
			removed[FolderName(topic, id.Partition)] = RemovedStream{id, topic}
		}
	}
	return removed
}

func parseStreamLine(line []byte) (id stream.ID, topic string, add bool, err error) {
	f := strings.Split(string(line), " ")
	if len(f) != 5 || f[0] != "+" && f[0] != "-" {
		return id, "", false, errors.New("expected five fields")
	}
	if sum := streamCRC(line[:len(line)-len(f[4])-1]); sum != f[4] {
		return id, "", false, errors.New("CRC mismatch")
	}
	partition, err := strconv.ParseInt(f[2], 10, 32)
	if err != nil {
		return id, "", false, err
	}
	id.Partition = int32(partition)
	id.Topic, err = record.ParseUUID(f[1])
	return id, f[3], f[0] == "+", err
}

func streamCRC(line []byte) string { return fmt.Sprintf("%08x", crc32.Checksum(line, castagnoli)) }

func AppendStreamLine(dst []byte, sign string, id stream.ID, topic string) []byte {
	line := fmt.Appendf(nil, "%s %s %d %s", sign, id.Topic, id.Partition, topic)
	return append(append(append(append(dst, line...), ' '), streamCRC(line)...), '\n')
}

func SortedStreams(m map[stream.ID]string) []stream.ID {
	ids := make([]stream.ID, 0, len(m))
	for id := range m { // any order: sorted below
		ids = append(ids, id)
	}
	slices.SortFunc(ids, CompareIDs)
	return ids
}
