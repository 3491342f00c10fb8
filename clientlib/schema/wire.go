package schema

import (
	"encoding/binary"
	"errors"
	"uuid"
)

// The record headers that can identify the schema instead of a prefix.
const (
	KeyHeader   = "__key_schema_id"
	ValueHeader = "__value_schema_id"
)

const (
	magicID, idPrefixSize     = 0, 5
	magicGUID, guidPrefixSize = 1, 17
	maxIndexLength            = 100
)

// ErrNoID means that a key or value is not in the wire format.
var ErrNoID = errors.New("the data does not start with a schema ID")

var (
	errHeader = errors.New("the schema ID header must hold the byte 1 and a 16-byte GUID")
	errIndex  = errors.New("the Protobuf message index after the schema ID is invalid")
)

// GUID identifies a schema by a hash of its content.
type GUID [16]byte

// String formats the GUID as a UUID.
func (g GUID) String() string { return uuid.UUID(g).String() }

// Frame is a key or value in the wire format.
type Frame struct {
	// ID identifies the schema, unless HasGUID is set.
	ID      int
	GUID    GUID
	HasGUID bool

	inHeader bool
	afterID  []byte
	data     []byte
}

// ParseFrame finds the schema ID of a key or value, without allocating. Pass the value of the record's last
// [KeyHeader] or [ValueHeader], or nil. The header takes precedence over a prefix.
func ParseFrame(data, header []byte) (Frame, error) {
	f := Frame{data: data, inHeader: header != nil}
	prefix := data
	if f.inHeader {
		prefix = header
	}
	switch {
	case len(prefix) >= idPrefixSize && prefix[0] == magicID:
		f.ID, f.afterID = int(int32(binary.BigEndian.Uint32(prefix[1:]))), prefix[idPrefixSize:]
	case !f.inHeader:
		return Frame{}, ErrNoID
	case len(prefix) >= guidPrefixSize && prefix[0] == magicGUID:
		f.GUID, f.HasGUID, f.afterID = GUID(prefix[1:guidPrefixSize]), true, prefix[guidPrefixSize:]
	default:
		return Frame{}, errHeader
	}
	return f, nil
}

// Payload returns the payload and the message index, given the type of the frame's schema.
func (f Frame) Payload(t Type) (payload []byte, index []int, err error) {
	payload = f.afterID
	if t == Protobuf && (!f.inHeader || len(payload) > 0) {
		if payload, index, err = cutIndex(payload); err != nil {
			return nil, nil, err
		}
	}
	if f.inHeader {
		payload = f.data
	}
	return payload, index, nil
}

func cutIndex(data []byte) (rest []byte, index []int, err error) {
	count, size := binary.Varint(data)
	if size <= 0 || count < 0 || count > maxIndexLength {
		return nil, nil, errIndex
	}
	data = data[size:]
	for range count {
		position, size := binary.Varint(data)
		if size <= 0 || position < 0 || position != int64(int32(position)) {
			return nil, nil, errIndex
		}
		index, data = append(index, int(position)), data[size:]
	}
	return data, index, nil
}

// AppendPrefix appends the bytes that precede a payload: a zero, the schema ID and, for Protobuf, the message index.
func AppendPrefix(dst []byte, t Type, id int, index []int) []byte {
	dst = binary.BigEndian.AppendUint32(append(dst, magicID), uint32(id))
	if t != Protobuf {
		return dst
	}
	if len(index) == 1 && index[0] == 0 {
		index = nil
	}
	dst = binary.AppendVarint(dst, int64(len(index)))
	for _, position := range index {
		dst = binary.AppendVarint(dst, int64(position))
	}
	return dst
}
