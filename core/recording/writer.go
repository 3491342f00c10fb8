package recording

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/mask"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/recording/values"
	"odradek/core/stream"
)

// Writer encodes the recording of one process, which is split into independently readable pieces. The bytes that a
// method returns are valid only until the next call.
type Writer struct {
	// The fields that every Step uses are adjacent, for cache locality.
	summed   [1]byte // the buffer for an outcome that is only a checksum
	steps    uint64
	now      contract.Instant // of the last event
	sampleAt contract.Instant // the earliest time of the next sample
	repeats  repeats

	masks   *mask.Masks
	encoder *values.Encoder
	forms   forms
	rules   []mask.Rule
	told    told
	decided Decision

	// These fields are derived from earlier outputs, and are needed to mask later events.
	image   *image.Image
	loads   map[contract.JobID]stream.ID // the pending reads of coordinators' logs
	wrapped map[contract.CallID]int16    // the version of each CreateDelegationToken request in an Envelope
	tokens  tokens

	loaded   int              // bytes read from coordinator logs since the last pause
	loadedAt contract.Instant // the time of the last such read

	event    *contract.Event // the event being written
	metadata bool            // the following partitions belong to the metadata log
	packed   []byte
}

const (
	// The outputs of one in every sampleInterval Steps are recorded in full, in addition to the rare outputs. The
	// number is odd, so that sampling does not align with a request and its completions. A sample costs as much as many
	// repeated events, so samples are at least samplePause apart.
	sampleInterval = 31
	samplePause    = 100_000_000
	// maxLoadedBytes limits the recorded data from coordinator logs, until none has been read for loadPause. Those logs
	// can have hundreds of megabytes, and would evict everything else from the ring buffer.
	maxLoadedBytes = 32 << 20
	loadPause      = 10_000_000_000
)

// NewWriter returns the Writer for a new process.
func NewWriter(m *mask.Masks) *Writer {
	w := &Writer{masks: m, forms: newForms(), image: image.Empty(), loads: map[contract.JobID]stream.ID{},
		wrapped: map[contract.CallID]int16{}}
	m.Tokens = func(hmac []byte) []byte { return w.tokens.maskedPassword(w.image, hmac) }
	w.rules = append(decisionRules(m),
		mask.Keep[contract.Boot](), // the quorum's state
		mask.Of(func(l *contract.Loaded) { l.Bytes = w.maskLoaded(l.Bytes) }),
		mask.Of(func(t *kmsg.FetchResponseTopic) {
			w.metadata = t.Topic == stream.MetadataName || t.TopicID == stream.MetadataTopic
		}),
		mask.Of(func(p *kmsg.FetchResponseTopicPartition) { p.RecordBatches = w.maskFetched(p.RecordBatches) }),
		mask.Of(func(d *contract.TierDone) { d.Batches = w.maskRestored(d.Batches) }),
		mask.Of(func(d *contract.Mended) { d.Salvaged = w.maskRestored(d.Salvaged) }),
		mask.Of(func(p *kmsg.FetchSnapshotResponseTopicPartition) { p.Bytes = w.maskSnapshot(p.Bytes) }),
		mask.Of(func(e *kmsg.EnvelopeResponse) { e.ResponseData = w.maskWrapped(e.ResponseData) }))
	return w
}

// Begin starts a piece. The argument state is the output of Core.AppendState, or nil.
func (w *Writer) Begin(head Head, state []byte) []byte {
	w.encoder, w.repeats = values.NewEncoder(w.rules), repeats{}
	e := w.encoder
	e.Bytes = append([]byte(Magic), tagHead)
	head.Stands, head.Users = head.Piece == 0 || state != nil, w.masks.KeepsUsers()
	if w.forms.head.Write(e, contextHead, &head); state != nil {
		e.Bytes = append(binary.AppendUvarint(append(e.Bytes, tagState), uint64(len(state))), state...)
	}
	begun := e.Bytes
	e.Bytes = nil
	return begun
}

// Event encodes an event before its Step runs. If whole is false, only a gap was recorded, and a replay stops there.
func (w *Writer) Event(now contract.Now, ev *contract.Event) (b []byte, whole bool) {
	if b := w.AppendRepeat(w.encoder.Bytes[:0], now, ev); b != nil {
		w.encoder.Bytes = b
		return b, true
	}
	context := contextEvents + int(ev.Kind)
	switch ev.Kind {
	case contract.EvRequest:
		context = contextRequests + int(ev.Request.Key)
	case contract.EvBoot:
		w.tokens.key = ev.Boot.Delegation
	case contract.EvLoaded:
		if !w.mayLoad(now.Mono, ev) {
			return w.Gap(now, ev), false
		}
	}
	w.event = ev
	w.repeats.learn(ev)
	return w.write(tagEvent, context, now, ev), true
}

// AppendRepeat appends an event to dst if it repeats an earlier one. Otherwise it returns nil, and the caller must call
// Event.
func (w *Writer) AppendRepeat(dst []byte, now contract.Now, ev *contract.Event) []byte {
	w.now = now.Mono
	return w.repeats.append(dst, now, ev)
}

// Gap records only the kind of an event.
func (w *Writer) Gap(now contract.Now, ev *contract.Event) []byte {
	return w.write(tagGap, contextGap, now, &contract.Event{Kind: ev.Kind})
}

// maxBufferBytes is the largest buffer that is reused for the next item.
const maxBufferBytes = 1 << 20

func (w *Writer) write(tag byte, context int, now contract.Now, ev *contract.Event) []byte {
	e := w.encoder
	if cap(e.Bytes) > maxBufferBytes {
		e.Bytes = nil
	}
	e.Bytes, w.told = append(e.Bytes[:0], tag), told{now, ev}
	w.forms.told.Write(e, context, &w.told)
	return e.Bytes
}

func (w *Writer) mayLoad(now contract.Instant, ev *contract.Event) bool {
	if _, ofCoordinator := w.loads[ev.Job]; !ofCoordinator {
		return true
	}
	if now-w.loadedAt > loadPause {
		w.loaded = 0
	}
	w.loaded, w.loadedAt = w.loaded+len(ev.Loaded.Bytes), now
	return w.loaded <= maxLoadedBytes
}

// Outcome encodes the result of a Step, which consists of the outputs that follow a mark.
func (w *Writer) Outcome(ev *contract.Event, fx *contract.Effects, from Mark) []byte {
	w.trackEffects(ev, fx, from)
	if !w.shouldSample() && !isRare(fx, from) {
		w.summed[0] = tagSum | sum(fx, from)
		return w.summed[:]
	}
	e := w.encoder
	e.Bytes = append(e.Bytes[:0], tagDecision)
	w.decided.take(fx, from)
	w.masks.Blank = true
	w.forms.decision.Write(e, contextDecision, &w.decided)
	w.masks.Blank = false
	e.Bytes = append(e.Bytes, tagSum|sum(fx, from))
	return e.Bytes
}

// shouldSample counts a Step and reports whether to sample it.
func (w *Writer) shouldSample() bool {
	if w.steps++; w.steps%sampleInterval != 0 || w.now < w.sampleAt {
		return false
	}
	w.sampleAt = w.now + samplePause
	return true
}

// trackEffects records the outputs of a Step that are needed to mask later events.
func (w *Writer) trackEffects(ev *contract.Event, fx *contract.Effects, from Mark) {
	switch {
	case ev.Kind == contract.EvLoaded:
		delete(w.loads, ev.Job)
	case ev.Kind == contract.EvAnswered && len(w.wrapped) > 0:
		delete(w.wrapped, ev.Call)
	}
	if fx.Publish != nil {
		w.image = fx.Publish
	}
	for i := from.jobs; i < len(fx.Jobs); i++ {
		if j := &fx.Jobs[i]; j.Kind == contract.JobLoad && j.Slot.Name == "" && j.Stream != stream.Metadata {
			w.loads[j.ID] = j.Stream
		}
	}
	for i := from.calls; i < len(fx.Calls); i++ {
		e, ok := fx.Calls[i].Body.(*kmsg.EnvelopeRequest)
		if ok && len(e.RequestData) >= 4 && api.Key(binary.BigEndian.Uint16(e.RequestData)) == api.CreateDelegationToken {
			w.wrapped[fx.Calls[i].ID] = int16(binary.BigEndian.Uint16(e.RequestData[2:]))
		}
	}
}

func (w *Writer) maskLoaded(data []byte) []byte {
	id, ofCoordinator := w.loads[w.event.Job]
	if !ofCoordinator {
		return MaskMetadata(w.masks, data)
	}
	if t, ok := w.image.TopicByID(id.Topic); ok && t.Name == config.TransactionsTopic {
		return maskTransactions(data)
	} else if ok && t.Name == config.ShareStateTopic {
		return maskShareState(data)
	}
	return maskGroups(w.masks, data)
}

func (w *Writer) maskFetched(data []byte) []byte {
	switch {
	case w.masks.Blank || len(data) == 0:
		return w.masks.Zeros(data)
	case w.metadata:
		return MaskMetadata(w.masks, data)
	}
	w.packed = pack(w.packed[:0], data, w.event.Sound)
	return w.packed
}

// maskRestored keeps the headers of the batches that a restore has read.
func (w *Writer) maskRestored(data []byte) []byte {
	w.metadata = false
	return w.maskFetched(data)
}

func (w *Writer) maskSnapshot(data []byte) []byte {
	if w.masks.Blank {
		return w.masks.Zeros(data)
	}
	return MaskMetadata(w.masks, data)
}

// maskWrapped masks the response in an Envelope. Only a new delegation token contains secrets.
func (w *Writer) maskWrapped(data []byte) []byte {
	version, ofToken := w.wrapped[w.event.Call]
	if !ofToken {
		return data
	}
	r := &kmsg.CreateDelegationTokenResponse{Version: version}
	header := 4 // the correlation ID
	if r.IsFlexible() {
		header++ // an empty set of tagged fields
	}
	if len(data) < header || r.ReadFrom(data[header:]) != nil {
		return w.masks.Zeros(data)
	}
	maskToken(w.masks, r)
	return r.AppendTo(make([]byte, header))
}

// tokens finds delegation tokens by their passwords.
type tokens struct {
	key *config.Delegation // nil if tokens are disabled
	of  *image.Image       // the metadata image that was last indexed
	ids map[string]string  // by password
	has map[string]bool    // by ID
}

// maskedPassword returns the password that a token has under the masked key.
func (t *tokens) maskedPassword(img *image.Image, hmac []byte) []byte {
	if t.key == nil {
		return nil
	}
	if _, known := t.ids[string(hmac)]; !known && t.of != img {
		t.indexTokens(img)
	}
	if id, known := t.ids[string(hmac)]; known {
		return t.key.Masked().HMAC(id)
	}
	return nil
}

func (t *tokens) indexTokens(img *image.Image) {
	alive := 0
	for range img.Tokens() {
		alive++
	}
	if t.of = img; t.ids == nil || len(t.has) > 2*alive+1000 {
		t.ids, t.has = map[string]string{}, map[string]bool{}
	}
	for token := range img.Tokens() {
		if !t.has[token.TokenID] {
			t.has[token.TokenID] = true
			for _, hmac := range t.key.AcceptedHMACs(token.TokenID) {
				t.ids[string(hmac)] = token.TokenID
			}
		}
	}
}
