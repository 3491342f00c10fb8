package kerberos

import (
	"bytes"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/oiweiwei/gokrb5.fork/v9/gssapi"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/keyusage"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

var errMalformed = errors.New("the Kerberos message is malformed")

// These are the prefixes of the RFC 4121 context tokens: the mechanism's object identifier, followed by the token type.
const (
	mechanismOID = "\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02"
	requestToken = mechanismOID + "\x01\x00"
	replyToken   = mechanismOID + "\x02\x00"
)

// The flags of a wrap token.
const (
	sentByAcceptor = 1 << iota
	sealed
	acceptorSubkey
)

// noSecurityLayer is the payload with which the broker offers, and the client selects, authentication without integrity
// or confidentiality protection.
const noSecurityLayer = "\x01\x00\x00\x00"

func frame(kind string, marshal func() ([]byte, error)) ([]byte, error) {
	message, err := marshal()
	if err != nil {
		return nil, err
	}
	return asn1.Marshal(asn1.RawValue{Class: asn1.ClassApplication, IsCompound: true,
		Bytes: append([]byte(kind), message...)})
}

func unframe(kind string, token []byte, unmarshal func([]byte) error) error {
	var outer asn1.RawValue
	_, err := asn1.Unmarshal(token, &outer)
	if message, ok := bytes.CutPrefix(outer.Bytes, []byte(kind)); err != nil || !ok || unmarshal(message) != nil {
		return errMalformed
	}
	return nil
}

// securityContext is one side's state for the wrap tokens that end an exchange.
type securityContext struct {
	key      types.EncryptionKey
	flags    byte
	sequence int64
}

func usageOf(byAcceptor bool) uint32 {
	if byAcceptor {
		return keyusage.GSSAPI_ACCEPTOR_SEAL
	}
	return keyusage.GSSAPI_INITIATOR_SEAL
}

// wrap returns the token that offers or chooses no security layer.
func (c *securityContext) wrap() ([]byte, error) {
	t := gssapi.WrapToken{Flags: c.flags, SndSeqNum: uint64(uint32(c.sequence)), Payload: []byte(noSecurityLayer)}
	if err := t.SetCheckSum(c.key, usageOf(c.flags&sentByAcceptor != 0)); err != nil {
		return nil, err
	}
	t.EC = uint16(len(t.CheckSum))
	return t.Marshal()
}

// verify checks the other side's token. Like Kafka, it ignores the authorization ID at the end.
func (c *securityContext) verify(token []byte) error {
	if len(token) <= gssapi.HdrLen || token[2]&sealed != 0 {
		return errMalformed
	}
	header, body := token[:gssapi.HdrLen], token[gssapi.HdrLen:]
	rotation := int(binary.BigEndian.Uint16(header[6:])) % len(body) // Windows puts the checksum first
	var t gssapi.WrapToken
	byAcceptor := c.flags&sentByAcceptor == 0
	if t.Unmarshal(slices.Concat(header, body[rotation:], body[:rotation]), byAcceptor) != nil {
		return errMalformed
	}
	if valid, _ := t.Verify(c.key, usageOf(byAcceptor)); !valid { // the error would reveal the correct checksum
		return errors.New("the GSSAPI token has an invalid checksum")
	}
	if len(t.Payload) < len(noSecurityLayer) || t.Payload[0]&noSecurityLayer[0] == 0 {
		return errors.New("the peer requires a SASL security layer, which Kafka does not use: use SASL_SSL instead")
	}
	return nil
}
