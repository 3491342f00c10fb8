package object

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"odradek/core/record"
)

// Every object ends with a tail: header, footer, CRC-32C. An object with batches has the same header and its chunks
// before the tail. See docs/internals/object-formats.md.

// HeaderSize is the size of an object's header in bytes.
const HeaderSize = 60

const (
	magic   = "ODRK"
	version = 1

	posVersion   = 4
	posKind      = 5
	posEncrypted = 6
	posTail      = 8
	posKeyID     = 16
	posSalt      = 24
	posHeaderCRC = 56

	tagSize = 16
	crcSize = 4
)

// Corrupt describes why the bytes of an object are invalid.
type Corrupt string

func (c Corrupt) Error() string { return string(c) }

// Header is the beginning of an object, and of its tail.
type Header [HeaderSize]byte

// Tail returns the position of the object's tail.
func (h *Header) Tail() int64 { return int64(binary.BigEndian.Uint64(h[posTail:])) }

// ParseHeader verifies the header with which data begins.
func ParseHeader(data []byte, kind Kind) (h Header, err error) {
	switch {
	case copy(h[:], data) < HeaderSize || string(h[:posVersion]) != magic:
		return h, Corrupt("it has no valid header")
	case record.Checksum(h[:posHeaderCRC]) != binary.BigEndian.Uint32(h[posHeaderCRC:]) || h.Tail() < 0:
		return h, Corrupt("its header has the wrong checksum")
	case h[posVersion] != version:
		return h, fmt.Errorf("it has format version %d, but this release reads only version %d: use a newer release",
			h[posVersion], version)
	case Kind(h[posKind]) != kind:
		return h, Corrupt(fmt.Sprintf("it is a %s object, not a %s object", Kind(h[posKind]), kind))
	}
	return h, nil
}

// Envelope encrypts and decrypts the chunks and the footer of one object. It is safe for concurrent use.
type Envelope struct {
	Header Header
	aead   cipher.AEAD // nil without encryption
}

// Overhead returns the number of bytes that encryption adds to each chunk of a new object.
func (k Keyring) Overhead() int64 {
	if len(k) == 0 {
		return 0
	}
	return tagSize
}

// NewEnvelope begins an object whose tail is at the given position. It reads random only if there is a key.
func (k Keyring) NewEnvelope(kind Kind, tail int64, random io.Reader) (*Envelope, error) {
	var h Header
	copy(h[:], magic)
	h[posVersion], h[posKind] = version, byte(kind)
	binary.BigEndian.PutUint64(h[posTail:], uint64(tail))
	if len(k) > 0 {
		id := keyID(&k[0])
		h[posEncrypted] = 1
		copy(h[posKeyID:], id[:])
		if _, err := io.ReadFull(random, h[posSalt:posHeaderCRC]); err != nil {
			return nil, fmt.Errorf("cannot generate a salt for encryption: %w", err)
		}
	}
	binary.BigEndian.PutUint32(h[posHeaderCRC:], record.Checksum(h[:posHeaderCRC]))
	return k.Envelope(h)
}

// Envelope returns the envelope of an existing object.
func (k Keyring) Envelope(h Header) (*Envelope, error) {
	if h[posEncrypted] == 0 {
		return &Envelope{Header: h}, nil
	}
	id := [8]byte(h[posKeyID:])
	for i := range k {
		if keyID(&k[i]) != id {
			continue
		}
		key, err := hkdf.Key(sha256.New, k[i][:], h[posSalt:posHeaderCRC], "odradek object", 32)
		if err != nil {
			return nil, err
		}
		block, err := aes.NewCipher(key)
		if err != nil {
			return nil, err
		}
		aead, err := cipher.NewGCM(block)
		return &Envelope{h, aead}, err
	}
	return nil, UnknownKey(id)
}

// UnknownKey is the error for an object whose key is not configured. The object itself may be intact.
type UnknownKey [8]byte

func (k UnknownKey) Error() string {
	return fmt.Sprintf("it is encrypted with the key %x, which is not configured: add that key to the key file "+
		"(tier.encryption.key.file or --key-file)", k[:])
}

// IsUnknownKey reports whether err wraps an UnknownKey.
func IsUnknownKey(err error) bool { return errors.As(err, new(UnknownKey)) }

// Current reports whether an object uses the same encryption key as new objects, or is unencrypted like them.
func (k Keyring) Current(h *Header) bool {
	if len(k) == 0 {
		return h[posEncrypted] == 0
	}
	return h[posEncrypted] != 0 && keyID(&k[0]) == [8]byte(h[posKeyID:])
}

// IDs returns the IDs of the keys.
func (k Keyring) IDs() (ids []uint64) {
	for i := range k {
		id := keyID(&k[i])
		ids = append(ids, binary.BigEndian.Uint64(id[:]))
	}
	return ids
}

// KeyOf returns the ID of the key of the object that begins with data, or 0 if the object is not encrypted. ok is
// false if data is not a valid header.
func KeyOf(data []byte) (id uint64, ok bool) {
	if len(data) < HeaderSize {
		return 0, false
	}
	h, err := ParseHeader(data, Kind(data[posKind]))
	return binary.BigEndian.Uint64(h[posKeyID:]), err == nil
}

func keyID(key *[32]byte) [8]byte {
	sum := sha256.Sum256(append([]byte("odradek key ID"), key[:]...))
	return [8]byte(sum[:])
}

// Overhead returns the number of bytes that encryption adds to each chunk.
func (e *Envelope) Overhead() int64 {
	if e.aead == nil {
		return 0
	}
	return tagSize
}

// nonce derives the nonce from a position in the object. That is safe because each object has its own key.
func nonce(pos int64) []byte { return binary.BigEndian.AppendUint64(make([]byte, 4, 12), uint64(pos)) }

// Seal encrypts the chunk at a position, in place if its capacity allows.
func (e *Envelope) Seal(plain []byte, pos int64) []byte {
	if e.aead == nil {
		return plain
	}
	return e.aead.Seal(plain[:0], nonce(pos), plain, e.Header[:])
}

func (e *Envelope) unseal(stored []byte, pos int64) ([]byte, error) {
	if e.aead == nil {
		return stored, nil
	}
	plain, err := e.aead.Open(stored[:0], nonce(pos), stored, e.Header[:])
	if err != nil {
		return nil, Corrupt(fmt.Sprintf("the data at byte %d fails authentication", pos))
	}
	return plain, nil
}

// OpenChunk decrypts a chunk in place and verifies it.
func (e *Envelope) OpenChunk(stored []byte, c *Chunk) ([]byte, error) {
	if int64(len(stored)) != c.Bytes+e.Overhead() {
		return nil, Corrupt(fmt.Sprintf("it ends within the chunk at byte %d", c.Pos))
	}
	plain, err := e.unseal(stored, c.Pos)
	if err == nil && record.Checksum(plain) != c.CRC {
		return nil, Corrupt(fmt.Sprintf("the chunk at byte %d has the wrong checksum", c.Pos))
	}
	return plain, err
}

// TailSize returns the size of the tail for an encoded footer of the given size.
func (e *Envelope) TailSize(footer int) int64 {
	return HeaderSize + int64(footer) + e.Overhead() + crcSize
}

// AppendTail appends the tail for an encoded footer, whose bytes it may overwrite.
func (e *Envelope) AppendTail(dst, footer []byte) []byte {
	at := len(dst)
	dst = append(append(dst, e.Header[:]...), e.Seal(footer, e.Header.Tail()+HeaderSize)...)
	return binary.BigEndian.AppendUint32(dst, record.Checksum(dst[at:]))
}

// OpenTail verifies a tail, decrypts it in place, and decodes its footer into v.
func (k Keyring) OpenTail(tail []byte, v Content) (*Envelope, error) {
	h, err := ParseHeader(tail, v.kind())
	if err != nil {
		return nil, err
	}
	end := len(tail) - crcSize
	if end < HeaderSize || record.Checksum(tail[:end]) != binary.BigEndian.Uint32(tail[end:]) {
		return nil, Corrupt("its footer has the wrong checksum")
	}
	e, err := k.Envelope(h)
	if err != nil {
		return nil, err
	}
	footer, err := e.unseal(tail[HeaderSize:end], h.Tail()+HeaderSize)
	if err != nil {
		return nil, err
	}
	return e, Decode(footer, v)
}

// Marshal returns the bytes of an object without chunks.
func (k Keyring) Marshal(v Content, random io.Reader) ([]byte, error) {
	e, err := k.NewEnvelope(v.kind(), 0, random)
	if err != nil {
		return nil, err
	}
	footer := Encode(v)
	return e.AppendTail(make([]byte, 0, e.TailSize(len(footer))), footer), nil
}
