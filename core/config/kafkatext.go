package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// worded is an error together with the message that Kafka uses for the same problem. Responses use Kafka's message,
// because applications match on it.
type worded struct {
	error
	kafka string
}

func (e *worded) Unwrap() error { return e.error }

// KafkaText returns the message for a response to a request with an invalid configuration.
func KafkaText(err error) string {
	if w, ok := errors.AsType[*worded](err); ok {
		return w.kafka
	}
	return err.Error()
}

// withKafkaText adds Kafka's text to an error about a value.
func (k *Key) withKafkaText(value, reason string, err error) error {
	return &worded{err, fmt.Sprintf("Invalid value %s for configuration %s: %s", value, k.Name, reason)}
}

// boundText is Kafka's reason for a number outside its range.
func boundText(tooSmall bool, least, most int64) string {
	if tooSmall {
		return fmt.Sprint("Value must be at least ", least)
	}
	return fmt.Sprint("Value must be no more than ", most)
}

// choicesText is Kafka's reason for a value that is not in Valid.
func (k *Key) choicesText() string {
	valid := strings.Join(k.Valid, ", ")
	if slices.Equal(k.Valid, compressions) {
		valid = "uncompressed, zstd, lz4, snappy, gzip, producer"
	}
	return "String must be one of: " + valid
}

const unknownTopicKeyText = "Unknown topic config name: "

// TooManyPartitions is Kafka's message for a CreateTopics request that needs more metadata records than one batch has.
const TooManyPartitions = "Excessively large number of partitions per request."

// Advice returns a hint that the CLI can print after a broker's error message about an invalid topic, or "" if there is
// none.
func Advice(message string) string {
	if message == TooManyPartitions {
		return "create fewer than 10000 partitions per request"
	}
	name, ok := strings.CutPrefix(message, unknownTopicKeyText)
	if _, known := Find(TopicKeys, name); !ok || known || Legible(name) != name {
		return ""
	}
	_, advice, _ := strings.Cut(unknownTopicKey(name).Error(), ": ")
	return advice
}
