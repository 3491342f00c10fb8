package translate

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

type (
	oldLane  uint8
	oldID    [2]byte
	oldBatch struct {
		Offset int64
		Data   []byte
	}
	oldEvent struct {
		Lane    oldLane
		ID      oldID
		Batches []oldBatch
		Window  [2]oldBatch
		First   *oldBatch
		Count   int32
	}

	lane   uint8
	id     [2]byte
	offset int64
	batch  struct {
		Data   []byte
		Sound  bool
		Offset offset
	}
	event struct {
		First   *batch
		Window  [2]batch
		Batches []batch
		ID      id
		Lane    lane
		Count   int64
	}
)

func TestFieldsMatchByName(t *testing.T) {
	var tr Translator
	Special(&tr, func(l oldLane) lane { return lane(l + 1) })
	data := []byte("abc")
	got := To[event](&tr, &oldEvent{Lane: 6, ID: oldID{1, 2}, Batches: []oldBatch{{7, data}, {}},
		Window: [2]oldBatch{1: {Offset: 3}}, First: &oldBatch{}})
	want := event{Lane: 7, ID: id{1, 2}, Batches: []batch{{Data: data, Offset: 7}, {}},
		Window: [2]batch{1: {Offset: 3}}, First: &batch{}}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("%+v; want %+v", got, want)
	}
	if &got.Batches[0].Data[0] != &data[0] {
		t.Error("the byte slice was copied, so it no longer points into its frame")
	}
}

func TestEmptyIsNotNil(t *testing.T) {
	var tr Translator
	if got := To[event](&tr, &oldEvent{Batches: []oldBatch{}}); got.Batches == nil || got.First != nil {
		t.Errorf("%+v", got)
	}
}

func TestNothingIsLostSilently(t *testing.T) {
	for want, from := range map[string]event{
		"batch.Sound is set":     {First: &batch{Sound: true}},
		"convert int64 to int32": {Count: 1},
	} {
		t.Run(want, func(t *testing.T) {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("panic %q", got)
				}
			}()
			To[oldEvent](new(Translator), &from)
		})
	}
}
