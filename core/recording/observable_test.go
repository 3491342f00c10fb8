package recording

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
)

func TestOnlyObservableEffectsAreCompared(t *testing.T) {
	type effects = *contract.Effects
	recorded := func() effects {
		return &contract.Effects{Notes: []contract.Note{{Kind: contract.NoteReady}},
			Disk:    []contract.DiskOp{{Kind: contract.DiskAppend, Sync: true}},
			Stores:  []contract.Store{{Slot: contract.Slot{Name: "file"}}},
			Replies: []contract.Reply{{Conn: 1, Body: new(kmsg.DeleteTopicsResponse)}, {Conn: 2}},
			Calls:   []contract.Call{{ID: 1, Node: 1, Body: new(kmsg.BrokerRegistrationRequest)}}}
	}
	body := func(fx effects) *kmsg.BrokerRegistrationRequest {
		return fx.Calls[0].Body.(*kmsg.BrokerRegistrationRequest)
	}
	r, err := NewReader(recordEvent(&contract.Event{Kind: contract.EvDurable}, recorded()))
	if err != nil {
		t.Fatal(err)
	}
	var step Step
	if _, err := r.Next(&step); err != nil || step.Decision == nil {
		t.Fatal("no decision was recorded: ", err)
	}
	for _, c := range []struct {
		name       string
		observable bool
		change     func(effects)
	}{
		{"a state file", false, func(fx effects) { fx.Stores = append(fx.Stores, contract.Store{}) }},
		{"a checkpoint", false,
			func(fx effects) { fx.Disk = append(fx.Disk, contract.DiskOp{Kind: contract.DiskCheckpoint}) }},
		{"a call's ID and lane", false,
			func(fx effects) { fx.Calls[0].ID, fx.Calls[0].Lane = 9, contract.LaneForward }},
		{"a feature", false, func(fx effects) { body(fx).Features = make([]kmsg.BrokerRegistrationRequestFeature, 1) }},
		{"a tagged field", false, func(fx effects) { body(fx).UnknownTags.Set(10_000, []byte{1}) }},
		{"the order of connections", false,
			func(fx effects) { fx.Replies[0], fx.Replies[1] = fx.Replies[1], fx.Replies[0] }},
		{"a request's field", true, func(fx effects) { body(fx).BrokerID = 7 }},
		{"a request's node", true, func(fx effects) { fx.Calls[0].Node = 2 }},
		{"a missing request", true, func(fx effects) { fx.Calls = nil }},
		{"a missing response", true, func(fx effects) { fx.Replies = fx.Replies[:1] }},
		{"a missing sync", true, func(fx effects) { fx.Disk[0].Sync = false }},
		{"a deletion", true,
			func(fx effects) { fx.Disk = append(fx.Disk, contract.DiskOp{Kind: contract.DiskDelete}) }},
		{"a halt", true, func(fx effects) { fx.Halts = make([]contract.Halt, 1) }},
	} {
		replayed := recorded()
		c.change(replayed)
		if d := new(Comparer).Observable(r, step.Decision, replayed); (d != nil) != c.observable {
			t.Errorf("%s: the difference is %+v", c.name, d)
		}
	}
}
