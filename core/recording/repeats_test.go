package recording

import (
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/mask"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

func produceCycleEvents() []*contract.Event {
	id := stream.ID{Topic: record.UUID{9}}
	request := &contract.Request{Key: api.Produce, Produce: &api.ProduceRequest{Partitions: []api.ProducePartition{
		{Topic: "orders", TopicID: id.Topic, Batch: record.Batch{Size: 3, Data: []byte("abc")}}}}}
	request.Conn, request.Principal.Name = 4, "alice"
	return []*contract.Event{{Kind: contract.EvRequest, Conn: 4, Request: request},
		{Kind: contract.EvWritten, Stream: id}, {Kind: contract.EvDurable, Stream: id}}
}

// changeField changes the field with the index *which, at any depth, and returns its name.
func changeField(v reflect.Value, name string, which *int) (found string) {
	switch {
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			found += changeField(v.Field(i), name+"."+v.Type().Field(i).Name, which)
		}
		return found
	case v.Kind() == reflect.Pointer && !v.IsNil():
		return changeField(v.Elem(), name, which)
	case v.Kind() == reflect.Array || v.Kind() == reflect.Slice && v.Len() > 0:
		return changeField(v.Index(0), name, which)
	case name == ".Kind":
		return ""
	}
	if *which--; *which != -1 {
		return ""
	}
	switch {
	case v.CanInt():
		v.SetInt(v.Int() + 7)
	case v.CanUint():
		v.SetUint(v.Uint() + 7)
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString("other")
	case v.Kind() == reflect.Interface:
		body := reflect.ValueOf(&kmsg.MetadataRequest{})
		if !body.Type().Implements(v.Type()) {
			body = reflect.ValueOf(&kmsg.MetadataResponse{})
		}
		v.Set(body)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	default:
		v.Set(reflect.New(v.Type().Elem()))
	}
	return name
}

func recordEvents(events ...*contract.Event) (piece []byte, lastTag byte) {
	w := NewWriter(mask.New([32]byte{1}, false))
	piece = w.Begin(Head{}, nil)
	for i, ev := range events {
		b, _ := w.Event(contract.Now{Mono: contract.Instant(len(events) - i), Wall: 5}, ev)
		piece, lastTag = append(piece, b...), b[0]
	}
	return piece, lastTag
}

func readLastStep(piece []byte) (last Step, err error) {
	r, err := NewReader(piece)
	for more := true; more && err == nil; {
		more, err = r.Next(&last)
	}
	return last, err
}

// A delta-encoded event must decode to the same value as a fully encoded one, whichever field differs from the earlier
// events. Reflection also covers fields that are added later.
func TestRepeatsLoseNoField(t *testing.T) {
	repeated := 0
	for kind := range produceCycleEvents() {
		for which := 0; ; which++ {
			ev, left := produceCycleEvents()[kind], which
			field := changeField(reflect.ValueOf(ev), "", &left)
			if field == "" {
				break
			}
			alone, _ := recordEvents(ev)
			want, _ := readLastStep(alone)
			for _, last := range [][]*contract.Event{{ev}, {ev, produceCycleEvents()[kind], ev}} {
				piece, tag := recordEvents(append(append(produceCycleEvents(), produceCycleEvents()...), last...)...)
				if got, err := readLastStep(piece); err != nil || !reflect.DeepEqual(got, want) {
					t.Errorf("%s: %v: read %s, want %s", field, err, got.Append(nil), want.Append(nil))
				}
				if tag != tagEvent {
					repeated++
				}
			}
		}
	}
	if repeated < 36 {
		t.Errorf("only %d events were written as repeats", repeated)
	}
}

func TestCorruptRepeatsAreRejected(t *testing.T) {
	whole, _ := recordEvents(produceCycleEvents()[0])
	piece, tag := recordEvents(produceCycleEvents()[0], produceCycleEvents()[0])
	if tag != tagProduce {
		t.Fatalf("the second request has the tag %d", tag)
	}
	for end := len(whole) + 1; end < len(piece); end++ {
		if _, err := readLastStep(piece[:end]); err == nil {
			t.Errorf("a piece that ends after %d of %d bytes is read", end, len(piece))
		}
	}
	head, _ := recordEvents()
	for _, tag := range []byte{tagWritten, tagDurable, tagProduce, tagProduce2} {
		if _, err := readLastStep(append(append(head, tag), piece[len(whole)+1:]...)); err == nil {
			t.Errorf("tag %d: a repeat without a previous event was accepted", tag)
		}
	}
}

func TestFirstFormatIsRead(t *testing.T) {
	piece, _ := recordEvents(produceCycleEvents()[0])
	piece[len(Magic)-2] = '1'
	if step, err := readLastStep(piece); err != nil || step.Event.Request.Produce.Partitions[0].Topic != "orders" {
		t.Errorf("%v: read %+v", err, step)
	}
}

func TestSamplesAreRateLimited(t *testing.T) {
	const steps = 100 * sampleInterval
	for intervalNs, want := range map[contract.Instant]int{samplePause: 100, samplePause / sampleInterval / 9: 10} {
		w, ev, got := NewWriter(mask.New([32]byte{1}, false)), produceCycleEvents()[1], 0
		w.Begin(Head{}, nil)
		for i := range contract.Instant(steps) {
			w.Event(contract.Now{Mono: i * intervalNs}, ev)
			if w.Outcome(ev, &contract.Effects{}, Mark{})[0] == tagDecision {
				got++
			}
		}
		if got != want {
			t.Errorf("%d of %d Steps that are %d ns apart are written whole, want %d", got, steps, intervalNs, want)
		}
	}
}

// changedEvents returns produceCycleEvents with different field values.
func changedEvents() []*contract.Event {
	events := produceCycleEvents()
	r := events[0].Request
	r.Correlation, r.Sent, r.Frame = 2, 300, 7<<32|3
	r.Produce.Partitions[0].Batch = record.Batch{BaseOffset: 1, LeaderEpoch: -1, LastOffsetDelta: 3, Count: 4,
		Attributes: 5, BaseTimestamp: 6, MaxTimestamp: 7, ProducerID: 8, ProducerEpoch: 9, BaseSequence: 10, CRC: 11,
		Size: 2, Data: []byte("ab"), Frame: r.Frame}
	events[1].UpTo, events[2].Generation = 12, 13
	return events
}

// The file contains produceCycleEvents and changedEvents, as the last release with format 2 wrote them.
func TestSecondFormatIsRead(t *testing.T) {
	old, err := os.ReadFile("testdata/format-2.piece")
	if err != nil {
		t.Fatal(err)
	}
	current, _ := recordEvents(append(produceCycleEvents(), changedEvents()...)...)
	var read [2][]string
	for i, piece := range [][]byte{old, current} {
		var step Step
		r, err := NewReader(piece)
		for more := true; more && err == nil; {
			if more, err = r.Next(&step); more {
				read[i] = append(read[i], string(step.Append(nil)))
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(read[0]) != 6 || !slices.Equal(read[0], read[1]) {
		t.Errorf("read %q, want %q", read[0], read[1])
	}
}
