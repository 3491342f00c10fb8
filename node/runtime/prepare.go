package runtime

import (
	"context"
	"errors"
	goruntime "runtime"
	"sync"
	"time"

	"odradek/core"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/internal/base/system"
	"odradek/net/codec"
	"odradek/net/tcp/fair"
)

// smallMax is the size to which any batch may decompress. One that needs more, up to record.MaxDecompressed, waits for
// its principal's turn: a hundred kilobytes can stand for a hundred megabytes.
const smallMax = 8 << 20

// honestRatio is how many times its size a batch may decompress to without a turn: logs compress to a tenth.
const honestRatio = 16

// lightMax is what a batch may decompress to where connections wait for one another: a tenth of a millisecond's work, two of gzip, which takes four times as long
// as the others.
const (
	lightMax     = 128 << 10
	lightGzipMax = 64 << 10
)

// keptMax is the largest buffer that a preparation keeps: what batches of max.message.bytes' default decompress to, at a usual ratio. There are about as many as processors.
const keptMax = 4 << 20

const (
	// largeBuffer holds the largest batch, and the byte by which a decompressor finds out that one is larger.
	largeBuffer = record.MaxDecompressed + 1
	// largeKept is how long the buffer of large batches is kept for the next one.
	largeKept = 10 * time.Second
)

// preparation is a record.Preparer whose decompressor stops at most.
type preparation struct {
	record.Preparer
	codec  *codec.Codec
	most   int
	light  bool // it does not compress, whatever the ratio
	beyond bool // it has stopped
	size   int  // of the latest batch after decompression
}

func newPreparation(c *codec.Codec, most int) *preparation {
	p := &preparation{codec: c, most: most}
	p.Codec, p.Keep = p, keptMax
	return p
}

// usualRatio is how many times its size a batch decompresses to at least, as a rule.
const usualRatio = 4

// Decompress is the codec's.
func (p *preparation) Decompress(dst, src []byte, id record.CodecID, max int) ([]byte, error) {
	most := min(max, p.most)
	if p.light && id == record.CodecGzip {
		most = min(most, lightGzipMax)
	}
	if p.light && usualRatio*len(src) > most { // to find out would be work for nothing
		p.beyond = true
		return dst, record.ErrTooLarge
	}
	if ratio := honestRatio * len(src); ratio > most && !p.light {
		most = min(max, ratio)
	}
	out, err := p.codec.DecompressSent(dst, src, id, most)
	p.size = len(out)
	p.beyond = most < max && errors.Is(err, record.ErrTooLarge)
	return out, err
}

// Compress is the codec's.
func (p *preparation) Compress(dst, src []byte, id record.CodecID, level int) ([]byte, error) {
	if p.light {
		p.beyond = true
		return nil, record.ErrTooLarge
	}
	return p.codec.Compress(dst, src, id, level)
}

// large is what prepares large batches, in turn. Each worker has one buffer, which the garbage collector
// knows nothing of: were it on the heap, a heap three times as large would pass for normal.
type large struct {
	mu     sync.Mutex
	work   *preparation
	memory []byte // mapped with the first large batch
	drop   *time.Timer
}

func (l *large) init(c *codec.Codec) {
	l.work = newPreparation(c, record.MaxDecompressed)
	l.work.Keep = largeBuffer
	l.drop = time.AfterFunc(largeKept, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.memory != nil {
			system.GiveBack(l.memory)
			l.memory = nil
		}
	})
}

// lockLarge returns the first worker that is free, so that a single producer needs only one buffer.
func (n *Node) lockLarge() *large {
	for i := range n.large {
		if n.large[i].mu.TryLock() {
			return &n.large[i]
		}
	}
	n.large[0].mu.Lock() // a worker is just releasing its buffer
	return &n.large[0]
}

// prepare prepares one batch. The caller has locked the worker.
func (l *large) prepare(p *record.Policy, schemas record.SchemaChecker, clock core.ClockView, now contract.Now,
	data []byte, frame record.FrameID) (record.Batch, *record.Refusal) {
	if l.memory == nil {
		l.memory = system.Reserve(largeBuffer) // without it the heap serves
	}
	l.work.Schemas = schemas
	defer func() { l.work.Schemas = nil }()
	l.work.Use(l.memory)
	defer l.work.Use(nil)
	defer l.drop.Reset(largeKept)
	return clock.Prepare(&l.work.Preparer, p, now, data, frame)
}

// decoderSlots limits how many large compressed batches are validated at a time: one per core for a single principal.
// More would finish no sooner, but each would hold its decompressed records and delay the core in Go's run queue.
type decoderSlots struct{ *fair.Slots }

func newDecoderSlots() decoderSlots { return decoderSlots{fair.NewSlots(2 * goruntime.GOMAXPROCS(0))} }

// acquireFor waits for a slot if the batch needs one, and reports whether it does.
func (s decoderSlots) acquireFor(principal string, batch []byte) bool {
	if usualRatio*len(batch) <= lightGzipMax {
		return false
	}
	if header, err := record.ParseHeader(batch); err != nil || header.Attributes.Codec() == record.CodecNone {
		return false
	}
	return s.Acquire(context.Background(), principal) == nil
}

// prepareOnce runs record.Prepare with a buffer of its own. A refusal leaves the data as it was, so it can be
// tried again.
func (n *Node) prepareOnce(p *record.Policy, data []byte, frame record.FrameID) (record.Batch, *record.Refusal) {
	hasSlot := n.decoders.acquireFor(p.Producer, data)
	pr := n.prepares.Get().(*preparation)
	pr.beyond, pr.Schemas = false, n.checkerFor(p, false)
	b, refusal := n.clockView().Prepare(&pr.Preparer, p, n.now(), data, frame)
	beyond := pr.beyond
	n.prepares.Put(pr)
	if hasSlot {
		n.decoders.Release(p.Producer)
	}
	if !beyond {
		return b, refusal
	}
	n.heavy.DoChecked(p.Producer, func() (ordinary bool) {
		worker := n.lockLarge()
		defer worker.mu.Unlock()
		b, refusal = worker.prepare(p, n.checkerFor(p, false), n.clockView(), n.now(), data, frame)
		return refusal == nil && worker.work.size <= int(p.MaxMessageBytes) // the topic would take it uncompressed
	})
	return b, refusal
}

// prepareLight prepares a batch if that takes little. Later: it takes more, and the data is as it was.
func (n *Node) prepareLight(p *record.Policy, data []byte, frame record.FrameID) (b record.Batch, refusal *record.Refusal, later bool) {
	if p.Schemas.Payload && p.Schemas.Enabled() {
		return b, nil, true
	}
	pr := n.lights.Get().(*preparation)
	defer n.lights.Put(pr)
	pr.beyond, pr.light, pr.Schemas = false, true, n.checkerFor(p, true)
	b, refusal = n.clockView().Prepare(&pr.Preparer, p, n.now(), data, frame)
	if later = pr.beyond || refusal != nil && refusal.UnknownSchema; !later {
		n.countValidation(p, refusal)
	}
	return b, refusal, later
}
