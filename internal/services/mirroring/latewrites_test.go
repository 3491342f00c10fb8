package mirroring

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/mirror"
	"odradek/core/record"
)

// A topic that the source creates after it has listed its topics is missing from the check. If the check had a later
// time, odradek mirror status --wait would accept it, although it began before the command.
func TestSourceCheckHasTheTimeOfItsStart(t *testing.T) {
	const began = 1000
	r, respond := &Rounds{}, oneBroker([]record.Offset{1}, nil)
	r.now.Wall = began
	err := runProcedure(func(s *Session) error { return r.pausedRound(s, &mirror.Mirror{Name: "dr"}) },
		func(call Call) (kmsg.Response, error) {
			r.now.Wall++
			return respond(call)
		})
	if got := r.ends.SourceChecked; err != nil || got != began {
		t.Errorf("a check that began at %d has the time %d, and the error %v", began, got, err)
	}
}
