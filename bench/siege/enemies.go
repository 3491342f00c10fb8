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

// Enemy is one kind of hostile connection: what it does on a new connection, which has a deadline.
type Enemy struct {
	name string
	act  func(c net.Conn, rng *rand.Rand) error
}

// What enemies say, and for how long they wait.
const (
	noiseBytes      = 64 << 10
	promisedBytes   = 90 << 20
	halfBytes       = 1 << 20
	manyPartitions  = 10_000
	bombBytes       = 100 << 20 // decompressed
	unreadRequests  = 2_000
	dripBytes       = 20
	patience        = 5 * time.Second // until an act is late
	holdUnread      = time.Second
	betweenTheDrips = 50 * time.Millisecond
)

// Enemies are all kinds, or the one with a name.
func Enemies(only string) ([]Enemy, error) {
	metadata := kmsg.NewPtrMetadataRequest()
	metadata.SetVersion(12)
	request := wire.AppendRequest(nil, 1, "siege", metadata)
	join := kmsg.NewPtrJoinGroupRequest()
	join.SetVersion(99)
	packed, err := bomb(bad)
	if err != nil {
		return nil, err
	}
	all := []Enemy{
		{"random bytes", noise},
		{"HTTP", says([]byte("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"))},
		{"TLS", greet},
		{"lying lengths", lie(request)},
		{"unknown APIs", says(wire.AppendRequest(nil, 1, "siege", join))},
		{"promises", promise},
		{"byte by byte", drip(request)},
		{"never reads", neverRead(request)},
		{"many partitions", asks(many(bad))},
		{"bombs", asks(packed)},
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

// says is an enemy that says something and waits until the broker ends the connection.
func says(what []byte) func(net.Conn, *rand.Rand) error {
	return func(c net.Conn, _ *rand.Rand) error {
		_, _ = c.Write(what) // it may be closed before all is said
		if _, err := io.Copy(io.Discard, c); isLate(err) {
			return err
		}
		return nil // closed, with or without a reset
	}
}

// asks is an enemy that sends a request which costs more than it should, and takes its answer.
func asks(frame []byte) func(net.Conn, *rand.Rand) error {
	return func(c net.Conn, _ *rand.Rand) error {
		if _, err := c.Write(frame); err != nil {
			return err
		}
		return answered(c)
	}
}

// answered takes in one response.
func answered(c net.Conn) error {
	var size [4]byte
	if _, err := io.ReadFull(c, size[:]); err != nil {
		return err
	}
	_, err := io.CopyN(io.Discard, c, int64(binary.BigEndian.Uint32(size[:])))
	return err
}

func noise(c net.Conn, rng *rand.Rand) error {
	all := make([]byte, noiseBytes)
	for i := range all {
		all[i] = byte(rng.Uint32())
	}
	all[0] |= 0x40 // a size that nobody may say
	return says(all)(c, rng)
}

func greet(c net.Conn, _ *rand.Rand) error {
	if tls.Client(c, &tls.Config{ServerName: "localhost", MinVersion: tls.VersionTLS12}).Handshake() == nil {
		return errors.New("a TLS handshake unexpectedly succeeded on a plaintext listener")
	}
	return nil
}

// lie puts a length that is too great somewhere behind the header of a request.
func lie(request []byte) func(net.Conn, *rand.Rand) error {
	return func(c net.Conn, rng *rand.Rand) error {
		frame := bytes.Clone(request)
		at := 14 + rng.IntN(len(frame)-14)
		copy(frame[at:], []byte{0xff, 0xff, 0xff, 0xff, 0x0f})
		if _, err := c.Write(frame); err != nil {
			return err
		}
		_ = answered(c) // some are no lies
		return nil
	}
}

// promise says that a large request comes, and sends little of it.
func promise(c net.Conn, _ *rand.Rand) error {
	head := append(binary.BigEndian.AppendUint32(nil, promisedBytes), 0, 0, 0, 9, 0, 0, 0, 1)
	_, err := c.Write(append(head, make([]byte, halfBytes)...))
	time.Sleep(holdUnread)
	return err
}

// drip sends a request byte by byte, and never all of it.
func drip(request []byte) func(net.Conn, *rand.Rand) error {
	return func(c net.Conn, _ *rand.Rand) error {
		for _, b := range request[:min(dripBytes, len(request))] {
			if _, err := c.Write([]byte{b}); err != nil {
				return err
			}
			time.Sleep(betweenTheDrips)
		}
		return nil
	}
}

// neverRead sends requests and takes in no answer.
func neverRead(request []byte) func(net.Conn, *rand.Rand) error {
	requests := bytes.Repeat(request, unreadRequests)
	return func(c net.Conn, _ *rand.Rand) error {
		_ = c.(*net.TCPConn).SetReadBuffer(4096)
		_ = c.SetWriteDeadline(time.Now().Add(holdUnread))
		_, _ = c.Write(requests)
		return nil
	}
}

// many is a fetch of partitions that do not exist.
func many(topic string) []byte {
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

// bomb is a produce of zeros, packed to a thousandth of their number.
func bomb(topic string) ([]byte, error) {
	var b record.Builder
	b.Reset(record.PlainSpec(record.Attributes(record.CodecGzip)))
	b.Append(0, nil, make([]byte, bombBytes), nil)
	batch, err := b.Build(new(codec.Codec))
	frame := kafka.ProduceHead(topic, 0, -1)
	kafka.SetLength(frame, len(batch.Data))
	return append(frame, batch.Data...), err
}

func isLate(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}

// fight has connections of a kind act, one after another, until the end. late counts the acts that
// came to no end in patience.
func (e *Enemy) fight(
	address string, pause time.Duration, rng *rand.Rand, end *atomic.Bool, acts, late *atomic.Int64,
) error {
	time.Sleep(time.Duration(rng.Int64N(int64(pause) + 1)))
	for !end.Load() {
		c, err := net.Dial("tcp", address)
		if err != nil {
			return fmt.Errorf("%s: %w", e.name, err)
		}
		_ = c.SetDeadline(time.Now().Add(patience))
		err = e.act(c, rng)
		c.Close()
		switch {
		case isLate(err):
			late.Add(1)
		case err != nil && !end.Load():
			return fmt.Errorf("%s: %w", e.name, err)
		}
		acts.Add(1)
		time.Sleep(pause/2 + time.Duration(rng.Int64N(int64(pause)+1))) // never in step with one another
	}
	return nil
}
