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

// StreamsFile lies at the root of a log directory. Its first line is the version of the directory's format,
// which an older binary refuses if it is newer. Then each
// line names a stream that was made (+) or struck out (-); it ends with the CRC-32C of what is before it:
//
//	odradek 1
//	+ <topic id> <partition> <topic> <crc>
//	- <topic id> <partition> <topic> <crc>
//
// Invariant: before Create of a stream returns, its line is durable; before its folder goes, so is the line
// that strikes it out. So a listed stream without a
// folder has lost it.
const StreamsFile = "odradek-streams"

// FormatVersion is the newest format of directories that this code reads, and the one it writes.
const FormatVersion = 1

const StreamsHeader = "odradek "

// ListedStream is one stream of the list.
type ListedStream struct {
	ID    stream.ID
	Topic string
}

// ParseStreams reads the file and returns the streams in it, sorted, its lines and the bytes of good ones: a
// crash may leave a line whose append was never
// synced. The error says what to do.
func ParseStreams(text []byte) (list []ListedStream, lines int, good int64, err error) {
	streams, lines, good, err := ParseStreamMap(text)
	for _, id := range SortedStreams(streams) {
		list = append(list, ListedStream{id, streams[id]})
	}
	return list, lines, good, err
}

func ParseStreamMap(text []byte) (streams map[stream.ID]string, lines int, good int64, err error) {
	first, _, ok := bytes.Cut(text, []byte("\n"))
	version, is := strings.CutPrefix(string(first), StreamsHeader)
	n, numErr := strconv.Atoi(version)
	if !ok || !is || numErr != nil {
		return nil, 0, 0, fmt.Errorf("%s: the file does not begin with a format version: restore the file, or remove "+
			"it if no partition directory is missing", StreamsFile)
	}
	if n > FormatVersion {
		return nil, 0, 0, fmt.Errorf("%s: the log directory has format version %d, but this release supports up to "+
			"%d: run the newer Odradek release that wrote it", StreamsFile, n, FormatVersion)
	}
	streams, good = map[stream.ID]string{}, int64(len(first)+1)
	bad := false
	for rest := text[good:]; len(rest) > 0; {
		line, after, whole := bytes.Cut(rest, []byte("\n"))
		id, topic, add, err := parseStreamLine(line)
		switch {
		case err != nil || !whole:
			bad = true
		case bad:
			return nil, 0, 0, fmt.Errorf("%s at byte %d: corrupt line followed by valid lines: restore the file, or "+
				"remove it if no partition directory is missing", StreamsFile, good)
		default:
			lines, good = lines+1, good+int64(len(line)+1)
			if delete(streams, id); add {
				streams[id] = topic
			}
		}
		rest = after
	}
	return streams, lines, good, nil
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
