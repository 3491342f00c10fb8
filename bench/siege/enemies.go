package siege

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/bench/kafka"
	"odradek/core/record"
	"odradek/net/codec"
	"odradek/net/wire"
)

// Enemy is one kind of hostile client. Its act function runs on a new connection that has a deadline.
type Enemy struct {
	name string
	act  func(c net.Conn, rng *rand.Rand) error
}

// These constants set the sizes and timing of the hostile requests.
const (
	noiseBytes     = 64 << 10
	announcedBytes = 90 << 20
	partialBytes   = 1 << 20
	manyPartitions = 10_000
	bombBytes      = 100 << 20 // size after decompression
	unreadRequests = 2_000
	dripBytes      = 20
	attackTimeout  = 5 * time.Second // an attack that takes longer counts as late
	holdUnread     = time.Second
	dripInterval   = 50 * time.Millisecond
)

// Enemies returns all kinds of hostile client, or only the named kind.
func Enemies(only string) ([]Enemy, error) {
	metadata := kmsg.NewPtrMetadataRequest()
	metadata.SetVersion(12)
	request := wire.AppendRequest(nil, 1, "siege", metadata)
	join := kmsg.NewPtrJoinGroupRequest()
	join.SetVersion(99)
	packed, err := bomb(badTopic)
	if err != nil {
		return nil, err
	}
	all := []Enemy{
		{"random bytes", sendNoise},
		{"HTTP", sendUntilClosed([]byte("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"))},
		{"TLS", tlsHandshake},
		{"lying lengths", corruptLength(request)},
		{"unknown APIs", sendUntilClosed(wire.AppendRequest(nil, 1, "siege", join))},
		{"promises", sendPartial},
		{"byte by byte", drip(request)},
		{"never reads", neverRead(request)},
		{"many partitions", sendExpensive(wideFetch(badTopic))},
		{"bombs", sendExpensive(packed)},
	}
	if only == "" {
		return all, nil
	}
	if i := slices.IndexFunc(all, func(e Enemy) bool { return e.name == only }); i >= 0 {
		return all[i : i+1], nil
	}
	var names []string
	for _, e := range all {
		names = append(names, e.name)
	}
	return nil, fmt.Errorf("unknown kind of hostile connection %q: must be one of %s", only, strings.Join(names, ", "))
}

// sendUntilClosed returns an attack that sends the bytes and waits for the broker to close the connection.
func sendUntilClosed(what []byte) func(net.Conn, *rand.Rand) error {
	return func(c net.Conn, _ *rand.Rand) error {
		_, _ = c.Write(what) // The broker may close the connection before the write completes.
		if _, err := io.Copy(io.Discard, c); isTimeout(err) {
			return err
		}
		return nil // The broker closed the connection, with or without a reset.
	}
}

// sendExpensive returns an attack that sends an expensive request and reads the response.
func sendExpensive(frame []byte) func(net.Conn, *rand.Rand) error {
	return func(c net.Conn, _ *rand.Rand) error {
		if _, err := c.Write(frame); err != nil {
			return err
		}
		return discardResponse(c)
	}
}

// discardResponse reads and discards one response.
func discardResponse(c net.Conn) error {
	var size [4]byte
	if _, err := io.ReadFull(c, size[:]); err != nil {
		return err
	}
	_, err := io.CopyN(io.Discard, c, int64(binary.BigEndian.Uint32(size[:])))
	return err
}

func sendNoise(c net.Conn, rng *rand.Rand) error {
	all := make([]byte, noiseBytes)
	for i := range all {
		all[i] = byte(rng.Uint32())
	}
	all[0] |= 0x40 // Make the frame size exceed the limit.
	return sendUntilClosed(all)(c, rng)
}

func tlsHandshake(c net.Conn, _ *rand.Rand) error {
	if tls.Client(c, &tls.Config{ServerName: "localhost", MinVersion: tls.VersionTLS12}).Handshake() == nil {
		return errors.New("a TLS handshake unexpectedly succeeded on a plaintext listener")
	}
	return nil
}

// corruptLength returns an attack that writes an oversized length at a random position after the request header.
func corruptLength(request []byte) func(net.Conn, *rand.Rand) error {
	return func(c net.Conn, rng *rand.Rand) error {
		frame := bytes.Clone(request)
		at := 14 + rng.IntN(len(frame)-14)
		copy(frame[at:], []byte{0xff, 0xff, 0xff, 0xff, 0x0f})
		if _, err := c.Write(frame); err != nil {
			return err
		}
		_ = discardResponse(c) // Some of the modified requests are still valid.
		return nil
	}
}

// sendPartial announces a large request and sends only a small part of it.
func sendPartial(c net.Conn, _ *rand.Rand) error {
	head := append(binary.BigEndian.AppendUint32(nil, announcedBytes), 0, 0, 0, 9, 0, 0, 0, 1)
	_, err := c.Write(append(head, make([]byte, partialBytes)...))
	time.Sleep(holdUnread)
	return err
}

// drip returns an attack that sends part of a request one byte at a time.
func drip(request []byte) func(net.Conn, *rand.Rand) error {
	return func(c net.Conn, _ *rand.Rand) error {
		for _, b := range request[:min(dripBytes, len(request))] {
			if _, err := c.Write([]byte{b}); err != nil {
				return err
			}
			time.Sleep(dripInterval)
		}
		return nil
	}
}

// neverRead returns an attack that sends requests and never reads the responses.
func neverRead(request []byte) func(net.Conn, *rand.Rand) error {
	requests := bytes.Repeat(request, unreadRequests)
	return func(c net.Conn, _ *rand.Rand) error {
		_ = c.(*net.TCPConn).SetReadBuffer(4096)
		_ = c.SetWriteDeadline(time.Now().Add(holdUnread))
		_, _ = c.Write(requests)
		return nil
	}
}

// wideFetch encodes a Fetch request for many partitions that do not exist.
func wideFetch(topic string) []byte {
	req := kmsg.NewPtrFetchRequest()
	req.SetVersion(11)
	req.ReplicaID, req.MaxBytes, req.SessionEpoch = -1, 1<<20, -1
	t := kmsg.NewFetchRequestTopic()
	t.Topic = topic
	for i := range int32(manyPartitions) {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.PartitionMaxBytes = i+1000, 1<<20
		t.Partitions = append(t.Partitions, p)
	}
	req.Topics = append(req.Topics, t)
	return wire.AppendRequest(nil, 1, "siege", req)
}

// bomb encodes a Produce request with a batch of zeros that compresses about 1000:1.
func bomb(topic string) ([]byte, error) {
	var b record.Builder
	b.Reset(record.PlainSpec(record.Attributes(record.CodecGzip)))
	b.Append(0, nil, make([]byte, bombBytes), nil)
	batch, err := b.Build(new(codec.Codec))
	frame := kafka.ProduceHead(topic, 0, -1)
	kafka.SetLength(frame, len(batch.Data))
	return append(frame, batch.Data...), err
}

func isTimeout(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}

// attack repeats the attack on new connections until end is set. late counts the attacks that exceeded attackTimeout.
func (e *Enemy) attack(
	address string, pause time.Duration, rng *rand.Rand, end *atomic.Bool, acts, late *atomic.Int64,
) error {
	time.Sleep(time.Duration(rng.Int64N(int64(pause) + 1)))
	for !end.Load() {
		c, err := net.Dial("tcp", address)
		if err != nil {
			return fmt.Errorf("%s: %w", e.name, err)
		}
		_ = c.SetDeadline(time.Now().Add(attackTimeout))
		err = e.act(c, rng)
		c.Close()
		switch {
		case isTimeout(err):
			late.Add(1)
		case err != nil && !end.Load():
			return fmt.Errorf("%s: %w", e.name, err)
		}
		acts.Add(1)
		time.Sleep(pause/2 + time.Duration(rng.Int64N(int64(pause)+1))) // Jitter keeps the clients from synchronizing.
	}
	return nil
}
