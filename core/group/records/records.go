// Package records declares the record types of __consumer_offsets that kmsg lacks. The group
// coordinator, the flight recorder and the console all read them through this package.
package records

import (
	"encoding/binary"
	"errors"

	"odradek/core/base/coder"
)

// The record types of consumer groups (KIP-848). A key starts with its type.
const (
	TypeGroupMetadata     = 3
	TypePartitionMetadata = 4 // written by Kafka until 4.0; GroupMetadata.Hash replaces it
	TypeMemberMetadata    = 5
	TypeTargetMetadata    = 6
	TypeTargetAssignment  = 7
	TypeCurrentAssignment = 8
	TypeRegularExpression = 16
)

// Version is the only known version of these records' values.
const Version = 0

// ErrMalformed is wrapped by every error of this package.
var ErrMalformed = errors.New("the record is truncated or has an invalid length")

var format = coder.Format{Malformed: ErrMalformed, Lenient: true}

// IsConsumer reports whether a record type belongs to consumer groups.
func IsConsumer(recordType int16) bool {
	return recordType >= TypeGroupMetadata && recordType <= TypeCurrentAssignment || recordType == TypeRegularExpression
}

// Key encodes a key: the type, the group and, for some types, a member ID or a regular expression.
func Key(recordType int16, names ...string) []byte {
	c := format.Writer(nil)
	c.Int16(&recordType)
	for i := range names {
		c.KeyString(&names[i])
	}
	return c.Written()
}

// ParseKey returns the group in a key. For the record types that have one, it also returns
// the member ID or the regular expression.
func ParseKey(key []byte) (group, name string, err error) {
	var recordType int16
	c := format.Reader(key)
	c.Int16(&recordType)
	c.KeyString(&group)
	switch recordType {
	case TypeMemberMetadata, TypeTargetAssignment, TypeCurrentAssignment, TypeRegularExpression,
		TypeShareMember, TypeShareTarget, TypeShareAssignment,
		TypeStreamsMember, TypeStreamsTarget, TypeStreamsAssignment:
		c.KeyString(&name)
	}
	return group, name, c.Err()
}

// Value is the value of a record, or the leading fields of one.
type Value interface {
	// Code reads or writes the fields that follow the version.
	Code(c *coder.Coder)
}

// Encode returns the bytes of a value, including its version.
func Encode(v Value) []byte {
	c := format.Writer(binary.BigEndian.AppendUint16(nil, Version))
	v.Code(c)
	return c.Written()
}

// Decode reads a value into v and ignores trailing bytes. The caller checks the version.
func Decode(value []byte, v Value) error {
	var version int16
	c := format.Reader(value)
	c.Int16(&version)
	v.Code(c)
	return c.Err()
}
