package model

import (
	"encoding/hex"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// misleadingError is a response that gives a client a wrong result.
type misleadingError struct{ error }

// Misleads reports whether an error of the model is a wrong result in a response, as opposed to a delay, a needless
// retry or a difference in the broker's stored state (design record 130).
func Misleads(err error) bool { return errors.As(err, new(misleadingError)) }

// effect is what a wrong field means for a client.
type effect uint8

const (
	wrongValue effect = iota // the client takes the value for the truth
	finalError               // it sees a success or a non-retriable error, and the model has another outcome
	retry                    // it gets a retriable error without a cause, and asks again
	harmless                 // the field is only advice, or the client gets the rest with its next request
)

// advisoryFields can only cost a client time, or change the text of an error.
var advisoryFields = []string{"ErrorMessage", "ThrottleMillis", "CurrentLeader", "PreferredReadReplica",
	"HeartbeatIntervalMillis", "NodeEndpoints"}

// report returns an error that describes the most important of the differences between two responses. A wrong error
// code comes first, because it explains the other fields.
func report(found []difference) error {
	for _, e := range []effect{finalError, retry, wrongValue, harmless} {
		if i := slices.IndexFunc(found, func(d difference) bool { return d.effect == e }); i >= 0 {
			err := fmt.Errorf("%s is %s, expected %s", found[i].path[1:], found[i].actual, found[i].expected)
			if e == finalError || e == wrongValue {
				return misleadingError{err}
			}
			return err
		}
	}
	return nil
}

// format returns the value of a field as text.
func format(value any) string {
	if tags, ok := value.(kmsg.Tags); ok {
		return fmt.Sprint(tags)
	}
	// A message has only strings, numbers and lists, so this cannot fail.
	text, _ := jsonv2.Marshal(value, json.DefaultOptionsV1(), jsonv2.WithMarshalers(jsonv2.MarshalFunc(marshalBytes)))
	return string(text)
}

func marshalBytes(data []byte) ([]byte, error) {
	if data == nil {
		return []byte("null"), nil
	}
	return []byte(`"` + formatBytes(data) + `"`), nil
}

// maxListedBatches is the number of batches of one field that a report lists.
const maxListedBatches = 4

// formatBytes describes record batches by their offsets and headers, and other bytes in hexadecimal.
func formatBytes(data []byte) string {
	var batches []string
	rest := len(data)
	for it := record.Batches(data); it.Next(); {
		text := string(it.Batch.Append(nil))
		if it.Batch.CheckCRC() != nil {
			text += " with a wrong CRC"
		}
		batches, rest = append(batches, text), rest-len(it.Batch.Data)
	}
	if len(batches) == 0 {
		return hex.EncodeToString(data)
	}
	if more := len(batches) - maxListedBatches; more > 0 {
		batches = slices.Replace(batches, 1, 1+more, fmt.Sprintf("(%d more)", more))
	}
	if rest > 0 {
		batches = append(batches, fmt.Sprintf("and %d bytes that are no batch", rest))
	}
	return "offsets " + strings.Join(batches, " ")
}
