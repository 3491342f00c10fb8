package tcp

import (
	"encoding/binary"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/net/wire"
)

// A flood of one kind writes ten lines and then says how many it left out; another kind is still heard.
func TestFloodCannotFillTheLog(t *testing.T) {
	b, log := start(t, Config{}, 0)
	b.server.lines.window = 700 * time.Millisecond
	for range 100 {
		c := dial(t, b.server)
		_, _ = c.nc.Write([]byte("GET / HTTP/1.1\r\n\r\n"))
		c.closes()
	}
	c := dial(t, b.server)
	c.send(1, kmsg.NewPtrStopReplicaRequest())
	c.closes()
	count := func(word string) (n int) {
		for _, l := range log.all() {
			if strings.Contains(l, word) {
				n++
			}
		}
		return n
	}
	leftOut := func() (sum int) {
		for _, l := range log.all() {
			if _, after, ok := strings.Cut(l, "lines="); ok && strings.Contains(l, `kind="bad frame"`) {
				var left int
				_, _ = fmt.Sscan(after, &left)
				sum += left
			}
		}
		return sum
	}
	eventually(t, "summary of all that was left out", func() bool { return leftOut()+count("HTTP request") >= 100 })
	windows := count(`kind="bad frame"`) + 1 // each but the last has a summary
	if left, written := leftOut(), count("HTTP request"); left+written != 100 || written < linesMax ||
		written > windows*linesMax || count("does not support") != 1 {
		t.Errorf("%d left out, %d written, %d of the other kind", left, written, count("does not support"))
	}
}

// What is left out when the server ends is told.
func TestLinesAreToldAtTheEnd(t *testing.T) {
	out := new(logLines)
	var l lines
	l.init(slog.New(slog.NewTextHandler(out, nil)))
	for range linesMax + 7 {
		l.write(slog.LevelWarn, kindIdle, "idle")
	}
	l.stop()
	if got := out.all(); len(got) != linesMax+1 || !strings.Contains(got[linesMax], "lines=7") {
		t.Error(got)
	}
}

// Connections beyond the rate wait, and are served then.
func TestCreationRate(t *testing.T) {
	const rate = 10
	b, log := start(t, Config{CreationRate: rate}, 0)
	began := time.Now()
	var conns []*client
	for range 2 * rate { // a second's worth is taken at once
		conns = append(conns, dial(t, b.server))
	}
	for i, c := range conns {
		c.send(int32(i), metadata())
		if _, _, err := c.receive(metadata()); err != nil {
			t.Fatal(err)
		}
	}
	if took := time.Since(began); took < 900*time.Millisecond {
		t.Errorf("%d connections took %v", len(conns), took)
	}
	if got := log.all(); len(got) == 0 || len(got) > 2*linesMax || !strings.Contains(got[0], "max.connection.creation.rate") {
		t.Error(got)
	}
}

// A byte now and then is traffic: the request is answered. Silence is not.
func TestByteByByte(t *testing.T) {
	b, log := start(t, Config{Idle: 1500 * time.Millisecond}, 0)
	c := dial(t, b.server)
	for _, one := range wire.AppendRequest(nil, 7, "slow", metadata()) {
		if _, err := c.nc.Write([]byte{one}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(80 * time.Millisecond) // all of it takes longer than Idle
	}
	if corr, _, err := c.receive(metadata()); err != nil || corr != 7 {
		t.Fatal(corr, err, log.all())
	}
	c.closes()
	log.expect(t, "no traffic")
}

// claim sends the first bytes of a request of so many.
func claim(t *testing.T, s *Server, key api.Key, size, sent int) *client {
	c := dial(t, s)
	head := binary.BigEndian.AppendUint32(nil, uint32(size))
	head = append(head, 0, byte(key), 0, 9, 0, 0, 0, 1)
	go func() { _, _ = c.nc.Write(append(head, make([]byte, sent)...)) }()
	return c
}

// A few peers that send most of a large request, and then nothing, must not keep others out for as long as they may idle.
func TestStalledFramesGiveWay(t *testing.T) {
	b, log := start(t, Config{}, 1<<20)
	b.server.stallAfter = 50 * time.Millisecond
	first := claim(t, b.server, api.Produce, 2<<20, 1<<20)
	eventually(t, "a full budget", func() bool { return b.frames.InUse() >= 1<<20 })
	c := dial(t, b.server)
	c.send(9, produce(10, 1))
	if corr, _, err := c.receive(produce(0, 1)); err != nil || corr != 9 {
		t.Fatal(corr, err)
	}
	first.closes()
	log.expect(t, "2097152 bytes is still incomplete after", "queued.max.request.bytes")
}

// Whoever sends one request behind the other, and always a part of the next one, does not stall, however long others wait for memory.
func TestBusyConnectionsDoNotStall(t *testing.T) {
	for tries := 1; !busyIsServed(t); tries++ {
		if tries == 20 {
			t.Fatal("this process was held up in each of 20 tries")
		}
	}
}

// busyIsServed returns false if this test itself was held up for so long that its connection did stall.
func busyIsServed(t *testing.T) bool {
	b, log := start(t, Config{}, 1<<20)
	b.server.stallAfter = lookEvery / 4
	const large = 2 << 20
	kept := make(chan *contract.Request, 1)
	b.answer = func(req *contract.Request) {
		if req.Produce.Partitions[0].Batch.Size >= large {
			kept <- req // its frame is in use for as long as the test takes
			return
		}
		b.produced(req, errcode.None)
	}
	busy := dial(t, b.server)
	const size = 10_000
	frame := wire.AppendRequest(nil, 0, "test", produce(size, 1))
	if _, err := busy.nc.Write(frame[:size/2]); err != nil { // what has begun goes on when the budget is used up
		t.Fatal(err)
	}
	eventually(t, "beginning", func() bool { return b.frames.InUse() > 0 })
	dial(t, b.server).send(1, produce(large, 1))
	holder := <-kept
	waiting := dial(t, b.server)
	waiting.send(1, produce(10, 1))
	longest, served := time.Duration(0), true
	for began, last := time.Now(), time.Now(); served && time.Since(began) < 2*lookEvery+lookEvery/2; last = time.Now() {
		_, err := busy.nc.Write(slices.Concat(frame[size/2:], frame[:size/2]))
		if err == nil {
			_, _, err = busy.receive(produce(0, 1))
		}
		longest = max(longest, time.Since(last))
		served = err == nil
	}
	if !served && longest < b.server.stallAfter/2 {
		t.Error("a busy connection was closed: ", log.all())
	}
	b.produced(holder, errcode.None)
	if _, _, err := waiting.receive(produce(0, 1)); err != nil {
		t.Fatal(err, log.all())
	}
	return served || t.Failed()
}

// Requests other than Produce lie in ordinary memory: it counts while they come, too.
func TestUnfinishedRequestsCount(t *testing.T) {
	b, _ := start(t, Config{}, 0)
	for range 4 {
		claim(t, b.server, api.Metadata, wire.ColdFrameMax, wire.ColdFrameMax/2)
	}
	eventually(t, "charge", func() bool { return b.frames.InUse() == 4*wire.ColdFrameMax })
	b.server.each(func(c *conn) { c.close(fault{}) })
	eventually(t, "end of the charge", func() bool { return b.frames.InUse() == 0 })
}
