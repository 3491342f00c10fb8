package recording

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/api"
	"odradek/core/base/mask"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

const marked = "MARKED"

// recordEvent returns a recording with one event and its outcome.
func recordEvent(ev *contract.Event, fx *contract.Effects) []byte {
	w := NewWriter(mask.New([32]byte{1}, false))
	piece := w.Begin(Head{}, nil)
	b, _ := w.Event(contract.Now{}, ev)
	piece = append(piece, b...)
	fx.Notes = append(fx.Notes, contract.Note{}) // forces the outputs to be recorded
	return append(piece, w.Outcome(ev, fx, Mark{})...)
}

// markField writes a marker into the string or byte field with the index *which, at any depth, and returns the field's
// name. It adds one element to each slice on the way.
func markField(v reflect.Value, name string, which *int) (found string) {
	switch {
	case v.Kind() == reflect.String || v.Type() == reflect.TypeFor[[]byte]():
		if *which--; *which != -1 {
			return ""
		}
		v.Set(reflect.ValueOf("......" + marked).Convert(v.Type()))
		return name
	case v.Kind() == reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		return markField(v.Elem(), name, which)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		return markField(v.Index(0), name, which)
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() {
				found += markField(v.Field(i), fmt.Sprintf("%s.%s %s", v.Type().Name(), f.Name, f.Type), which)
			}
		}
	}
	return found
}

// isSensitive reports, from its name and type, whether a protocol field is sensitive and must not be recorded.
func isSensitive(field string) bool {
	typ, name, _ := strings.Cut(field, ".")
	switch {
	case strings.HasPrefix(typ, "Describe") && !strings.HasPrefix(typ, "DescribeGroups"):
		return strings.HasSuffix(name, "[]uint8") // the connection layer serves these, so they never reach the core
	case typ == "EnvelopeResponse":
		return false // see TestRecordingsKeepSecrets of internal/e2e
	case strings.HasSuffix(name, "[]uint8"), strings.HasPrefix(name, "Metadata "), strings.HasPrefix(name, "User "):
		return true
	case strings.Contains(typ, "SCRAM"):
		return strings.HasPrefix(name, "Name ")
	case strings.HasSuffix(typ, "RequestResourceConfig") || typ == "CreateTopicsRequestTopicConfig":
		return strings.HasPrefix(name, "Value ") // the value of an unknown key may be a secret
	}
	return strings.Contains(name, "Principal") && !strings.Contains(name, "PrincipalType")
}

// Each sensitive field of each request and response is marked in turn. The marker must not appear in the recording.
func TestNoFieldOfTheProtocolLeaks(t *testing.T) {
	checked := 0
	for _, example := range Examples() {
		for which := 0; ; which++ {
			v, left := reflect.New(reflect.TypeOf(example).Elem()), which
			field := markField(v, "", &left)
			if field == "" {
				break
			}
			ev, fx := &contract.Event{Kind: contract.EvAnswered}, &contract.Effects{}
			switch body := v.Interface().(type) {
			case kmsg.Request:
				ev = &contract.Event{Kind: contract.EvRequest, Request: &contract.Request{Key: api.Key(body.Key()), Body: body}}
				fx.Calls = []contract.Call{{Body: body}}
			case kmsg.Response:
				ev.Answer, fx.Replies = body, []contract.Reply{{Body: body}}
			default:
				continue
			}
			if !isSensitive(field) {
				continue
			}
			if checked++; bytes.Contains(recordEvent(ev, fx), []byte(marked)) {
				t.Errorf("%s is recorded", field)
			}
		}
	}
	if checked < 35 {
		t.Errorf("only %d fields were checked", checked)
	}
}

func batchOf(t *rapid.T) []byte {
	var build record.Builder
	build.Reset(record.PlainSpec(0))
	for range rapid.IntRange(1, 3).Draw(t, "records") {
		build.Append(1, []byte(marked), []byte(marked), nil)
	}
	b, err := build.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	return b.Data
}

// parseResults returns the headers, CRC results and errors that a follower gets when it parses the bytes.
func parseResults(data []byte) (all []string) {
	it := record.Batches(data)
	for it.Next() {
		all = append(all, fmt.Sprint(string(it.Batch.Append(nil)), it.Batch.CheckCRC()))
	}
	return append(all, fmt.Sprint(it.Rest(), it.Err()))
}

func TestReplayedBatchesValidateLikeOriginals(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		data := slices.Concat(batchOf(t), batchOf(t), batchOf(t))
		data = data[:len(data)-rapid.IntRange(0, 70).Draw(t, "cut")]
		sound := rapid.Bool().Draw(t, "sound")
		if !sound {
			data[rapid.IntRange(0, len(data)-1).Draw(t, "damaged")] ^= 1 << rapid.IntRange(0, 7).Draw(t, "bit")
		}
		piece := recordEvent(&contract.Event{Kind: contract.EvAnswered, Sound: sound, Answer: &kmsg.FetchResponse{
			Topics: []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{{RecordBatches: data}}}}}},
			&contract.Effects{})
		r, err := NewReader(piece)
		var s Step
		if err == nil {
			_, err = r.Next(&s)
		}
		if err != nil || bytes.Contains(piece, []byte(marked)) {
			t.Fatalf("%v: %q", err, piece)
		}
		got := parseResults(s.Event.Answer.(*kmsg.FetchResponse).Topics[0].Partitions[0].RecordBatches)
		if want := parseResults(data); !slices.Equal(got, want) {
			t.Fatalf("replayed %q\nwas      %q", got, want)
		}
	})
}

func TestLongLoadsLeaveAGap(t *testing.T) {
	w := NewWriter(mask.New([32]byte{}, false))
	w.Begin(Head{}, nil)
	loaded := &contract.Loaded{Bytes: make([]byte, maxLoadedBytes/2)}
	load := func(job contract.JobID, at contract.Instant) bool {
		w.Outcome(&contract.Event{}, &contract.Effects{Jobs: []contract.Job{{Kind: contract.JobLoad, ID: job,
			Stream: stream.ID{Topic: record.UUID{9}}}}}, Mark{})
		_, whole := w.Event(contract.Now{Mono: at}, &contract.Event{Kind: contract.EvLoaded, Job: job, Loaded: loaded})
		return whole
	}
	if got := []bool{load(1, 0), load(2, 1), load(3, 2), load(4, 3+loadPause)}; !slices.Equal(got, []bool{true, true, false, true}) {
		t.Errorf("written whole: %v", got)
	}
}

func TestReaderRejectsOtherFiles(t *testing.T) {
	for text, want := range map[string]error{"": ErrNoRecording, "hello": ErrNoRecording, "odradek-recording-4\n": ErrLater} {
		if _, err := NewReader([]byte(text)); !errors.Is(err, want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// BenchmarkWriter measures the cost of recording a produce request and its write and sync events.
func BenchmarkWriter(b *testing.B) {
	w := NewWriter(mask.New([32]byte{}, false))
	w.Begin(Head{}, nil)
	id := stream.ID{Topic: record.UUID{9}}
	p := &api.ProduceRequest{Acks: -1, Partitions: []api.ProducePartition{{Topic: "orders", TopicID: id.Topic,
		Batch: record.Batch{Size: 100, Data: make([]byte, 100)}}}}
	request := &contract.Request{Key: api.Produce, ClientID: "shop", Produce: p}
	request.Principal.Name = "alice"
	events := []contract.Event{{Kind: contract.EvRequest, Request: request}, {Kind: contract.EvWritten, Stream: id},
		{Kind: contract.EvDurable, Stream: id}}
	var now contract.Now
	var fx contract.Effects
	size := 0
	for b.Loop() {
		request.Correlation++
		p.Partitions[0].Batch.CRC = p.Partitions[0].Batch.CRC*31 + 7
		for i := range events {
			now.Mono += 20_000
			events[i].UpTo += record.Offset(min(i, 1))
			item, _ := w.Event(now, &events[i])
			size += len(item) + len(w.Outcome(&events[i], &fx, Mark{}))
		}
	}
	b.ReportMetric(float64(size)/float64(b.N), "bytes/op")
}
