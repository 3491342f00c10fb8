package segment

import (
	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/routing"
)

// These names of the subpackages are also part of this package's API.

// The list of logs in a log directory.
const (
	StreamsFile   = formats.StreamsFile
	FormatVersion = formats.FormatVersion
)

type (
	// Properties is the content of meta.properties.
	Properties = formats.Properties
	// ListedStream is one entry of StreamsFile.
	ListedStream = formats.ListedStream
	// Router finds the log directory of each disk operation.
	Router = routing.Router
)

// Holds reports whether a Router holds back the operations that follow op.
func Holds(op *contract.DiskOp) bool { return routing.Holds(op) }

// ParseProperties parses meta.properties.
func ParseProperties(text []byte) (Properties, error) { return formats.ParseProperties(text) }

// ParseStreams parses StreamsFile; see formats.ParseStreams.
func ParseStreams(text []byte) ([]ListedStream, int, int64, error) { return formats.ParseStreams(text) }

// FormatSnapshot encodes a producer snapshot.
func FormatSnapshot(entries []producer.Entry) []byte { return formats.FormatSnapshot(entries) }

// ParseSnapshot decodes a producer snapshot.
func ParseSnapshot(text []byte) ([]producer.Entry, error) { return formats.ParseSnapshot(text) }
