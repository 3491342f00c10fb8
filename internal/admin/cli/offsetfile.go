package cli

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/internal/base/input/textfile"
)

const maxOffsetFile = 64 << 20

// readOffsetFile reads the offsets of a group from a CSV file of kafka-consumer-groups --export. A line is
// TOPIC,PARTITION,OFFSET, or GROUP,TOPIC,PARTITION,OFFSET in a file of several groups.
func readOffsetFile(path, group string) (map[clientlib.TopicPartition]int64, error) {
	text, err := textfile.Read(path, maxOffsetFile)
	if err != nil {
		return nil, usage{err}
	}
	rows, offsets := csv.NewReader(strings.NewReader(text)), map[clientlib.TopicPartition]int64{}
	rows.FieldsPerRecord, rows.TrimLeadingSpace = -1, true
	for {
		fields, err := rows.Read()
		if err == io.EOF {
			break
		} else if err != nil {
			return nil, usagef("%s: %w", path, err)
		}
		if strings.Trim(strings.Join(fields, ""), " \t") == "" {
			continue
		}
		into := offsets
		if len(fields) == 4 && fields[0] != group { // validated too, because it may be a damaged line of this group
			into = map[clientlib.TopicPartition]int64{}
		}
		if err := addOffsetRow(into, fields); err != nil {
			line, _ := rows.FieldPos(0)
			return nil, usagef("%s, line %d: %w", path, line, err)
		}
	}
	if len(offsets) == 0 {
		return nil, usagef("%s has no offsets for the group %s", path, group)
	}
	return offsets, nil
}

func addOffsetRow(offsets map[clientlib.TopicPartition]int64, fields []string) error {
	if len(fields) != 3 && len(fields) != 4 {
		return errors.New("expected TOPIC,PARTITION,OFFSET, separated by commas")
	}
	fields = fields[len(fields)-3:]
	partition, partitionErr := strconv.ParseUint(strings.TrimSpace(fields[1]), 10, 31)
	offset, offsetErr := strconv.ParseUint(strings.TrimSpace(fields[2]), 10, 63)
	id := clientlib.TopicPartition{Topic: strings.TrimSpace(fields[0]), Partition: int32(partition)}
	if partitionErr != nil || offsetErr != nil || id.Topic == "" || strings.Contains(id.Topic, ":") {
		return fmt.Errorf("expected TOPIC,PARTITION,OFFSET without a header line, not %.200q",
			strings.Join(fields, ","))
	}
	if _, repeated := offsets[id]; repeated {
		return fmt.Errorf("%s-%d appears twice", id.Topic, id.Partition)
	}
	offsets[id] = int64(offset)
	return nil
}

// writeOffsetFile writes the new offsets of a reset in the format of readOffsetFile. Topic names need no quotes.
func writeOffsetFile(out io.Writer, list []resetJSON) error {
	for _, r := range list {
		if _, err := fmt.Fprintf(out, "%s,%d,%d\n", r.Topic, r.Partition, r.New); err != nil {
			return err
		}
	}
	return nil
}
