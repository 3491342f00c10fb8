package recording

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
)

// A release may reword an error and still replay older recordings. It may not change the error code.
func TestReplayIgnoresErrorWording(t *testing.T) {
	for name, effects := range map[string]func(text string, code errcode.Code) *contract.Effects{
		"halt": func(text string, code errcode.Code) *contract.Effects {
			return &contract.Effects{Halts: []contract.Halt{{Scope: contract.HaltScope(code), Reason: text}}}
		},
		"response": func(text string, code errcode.Code) *contract.Effects {
			body := &kmsg.CreateTopicsResponse{
				Topics: []kmsg.CreateTopicsResponseTopic{{ErrorCode: int16(code), ErrorMessage: &text}}}
			return &contract.Effects{Replies: []contract.Reply{{Body: body}}}
		},
		"produce": func(text string, code errcode.Code) *contract.Effects {
			produce := &api.ProduceResponse{Partitions: []api.ProduceResult{{Err: code, Message: text}}}
			return &contract.Effects{Replies: []contract.Reply{{Produce: produce}}}
		},
	} { // any order: independent cases
		r, err := NewReader(recordEvent(&contract.Event{Kind: contract.EvDurable}, effects("old text", 1)))
		if err != nil {
			t.Fatal(err)
		}
		var step Step
		if _, err := r.Next(&step); err != nil || step.Decision == nil {
			t.Fatalf("%s: no decision was recorded: %v", name, err)
		}
		var c Comparer
		if d := c.Recorded(r, step.Decision, effects("new text", 1)); d != nil {
			t.Errorf("%s: a reworded message differs: %+v", name, d)
		}
		if c.Recorded(r, step.Decision, effects("old text", 2)) == nil {
			t.Errorf("%s: a changed code is not detected", name)
		}
	}
}
