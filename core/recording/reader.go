package recording

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/recording/values"
	"odradek/core/stream"
)

// Reader reads one piece of a recording.
type Reader struct {
	Head  Head
	State []byte // the input of core.Restore, or nil
	Lean  bool   // skips rebuilding fetched batches; such events cannot be replayed

	forms   forms
	decoder *values.Decoder
	repeats repeats
}

// Step is a recorded event with what is known of its outcome.
type Step struct {
	Now      contract.Now
	Event    *contract.Event
	Gap      bool      // only the kind of the event was recorded
	Ended    bool      // the Step completed, and Sum is valid
	Sum      byte      // of its outputs
	Decision *Decision // nil if the outputs were not recorded
}

// A Reader returns these errors and values.ErrMalformed.
var (
	ErrNoRecording = errors.New("the file is not an Odradek flight recording")
	ErrLater       = errors.New("the recording has a newer format: use a newer release to read it")
)

// NewReader reads the header and the state snapshot of a piece.
func NewReader(piece []byte) (*Reader, error) {
	r, err := readHead(piece)
	if err != nil {
		return nil, err
	}
	d := r.decoder
	if len(d.Bytes) == 0 || d.Bytes[0] != tagState {
		return r, nil
	}
	n, size := binary.Uvarint(d.Bytes[1:])
	if size <= 0 || n > uint64(len(d.Bytes)-1-size) {
		return nil, fmt.Errorf("%w: the node's state snapshot is truncated", values.ErrMalformed)
	}
	d.Bytes = d.Bytes[1+size:]
	r.State, d.Bytes = d.Bytes[:n], d.Bytes[n:]
	return r, nil
}

// HeadMost is the maximum size of a piece's header in bytes.
const HeadMost = 4096

// ReadHead reads the header of a piece. It needs only the first HeadMost bytes.
func ReadHead(piece []byte) (Head, error) {
	r, err := readHead(piece)
	if err != nil {
		return Head{}, err
	}
	return r.Head, nil
}

func readHead(piece []byte) (*Reader, error) {
	rest, ok := bytes.CutPrefix(piece, append([]byte(Magic), tagHead))
	for _, earlier := range []string{"odradek-recording-2\n", "odradek-recording-1\n"} {
		if !ok {
			rest, ok = bytes.CutPrefix(piece, append([]byte(earlier), tagHead))
		}
	}
	switch {
	case !ok && bytes.HasPrefix(piece, []byte(Magic[:len(Magic)-2])) && !bytes.HasPrefix(piece, []byte(Magic)):
		return nil, ErrLater
	case !ok:
		return nil, ErrNoRecording
	}
	r := &Reader{forms: newForms(), decoder: values.NewDecoder(types)}
	r.decoder.Bytes = rest
	return r, r.forms.head.Read(r.decoder, &r.Head)
}

// Feed supplies more data to a reader that has consumed all of its input.
func (r *Reader) Feed(more []byte) { r.decoder.Bytes = more }

// Next reads the next step. It returns false at the end of the piece.
func (r *Reader) Next(s *Step) (bool, error) {
	d := r.decoder
	if len(d.Bytes) == 0 {
		return false, nil
	}
	tag := d.Bytes[0]
	d.Bytes = d.Bytes[1:]
	t, err := r.event(tag)
	if err != nil {
		return false, err
	}
	*s = Step{Now: t.Now, Event: t.Event, Gap: tag == tagGap}
	if !r.Lean {
		err := errors.Join(unpackAnswer(t.Event.Answer), unpackRestored(t.Event.Tier), unpackSalvaged(t.Event.Mended))
		if err != nil {
			return false, fmt.Errorf("%w: %w", values.ErrMalformed, err)
		}
	}
	if len(d.Bytes) > 0 && d.Bytes[0] == tagDecision {
		d.Bytes, s.Decision = d.Bytes[1:], new(Decision)
		if err := r.forms.decision.Read(d, s.Decision); err != nil {
			return false, err
		}
	}
	if len(d.Bytes) > 0 && d.Bytes[0] >= tagSum {
		s.Ended, s.Sum, d.Bytes = true, d.Bytes[0]&^tagSum, d.Bytes[1:]
	}
	return true, nil
}

// event reads what follows a tag.
func (r *Reader) event(tag byte) (t told, err error) {
	switch tag {
	case tagWritten, tagDurable, tagProduce, tagProduce2:
		return r.repeats.read(r.decoder, tag)
	case tagEvent, tagGap:
	default:
		return t, fmt.Errorf("%w: unknown event tag %#x", values.ErrMalformed, tag)
	}
	if err := r.forms.told.Read(r.decoder, &t); err != nil {
		return t, err
	}
	if t.Event == nil || tag == tagEvent && !complete(t.Event) {
		return t, fmt.Errorf("%w: an event lacks a field that its type requires", values.ErrMalformed)
	}
	if tag == tagEvent {
		r.repeats.learn(t.Event)
	}
	return t, nil
}

// complete reports whether an event has the fields that its kind requires.
func complete(ev *contract.Event) bool {
	switch ev.Kind {
	case contract.EvBoot:
		return ev.Boot != nil
	case contract.EvOpened, contract.EvTruncated:
		return ev.Opened != nil
	case contract.EvRequest:
		r := ev.Request
		return r != nil && (r.Produce != nil || r.Fetch != nil || r.Body != nil)
	case contract.EvLocated:
		return ev.Located != nil
	case contract.EvLoaded:
		return ev.Loaded != nil
	case contract.EvCompacted:
		return ev.Compacted != nil
	case contract.EvSwapped:
		return ev.Swapped != nil
	case contract.EvMoved:
		return ev.Moved != nil
	case contract.EvScrubbed:
		return ev.Scrubbed != nil
	case contract.EvMended:
		return ev.Mended != nil
	case contract.EvDisplaced:
		return ev.Displaced != nil
	case contract.EvTier:
		return ev.Tier != nil
	case contract.EvTableHold:
		return ev.TableHold != nil
	}
	return true
}

func unpackRestored(done *contract.TierDone) (err error) {
	if left := maxUnpacked; done != nil && len(done.Batches) > 0 {
		done.Batches, err = unpack(done.Batches, &left)
	}
	return err
}

func unpackSalvaged(done *contract.Mended) (err error) {
	if left := maxUnpacked; done != nil && len(done.Salvaged) > 0 {
		done.Salvaged, err = unpack(done.Salvaged, &left)
	}
	return err
}

func unpackAnswer(answer kmsg.Response) (err error) {
	r, ok := answer.(*kmsg.FetchResponse)
	left := maxUnpacked
	for i := 0; ok && i < len(r.Topics); i++ {
		t := &r.Topics[i]
		if t.Topic == stream.MetadataName || t.TopicID == stream.MetadataTopic {
			continue
		}
		for j := range t.Partitions {
			if p := &t.Partitions[j]; len(p.RecordBatches) > 0 {
				if p.RecordBatches, err = unpack(p.RecordBatches, &left); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// Append formats the step's event as one line, in the format of the simulator's traces.
func (s *Step) Append(dst []byte) []byte {
	if s.Gap {
		return fmt.Appendf(dst, "Gap kind=%d", s.Event.Kind)
	}
	return s.Event.Brief(dst)
}
