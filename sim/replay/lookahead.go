package replay

import (
	"slices"

	"odradek/core/recording"
)

// soon is the number of steps within which a recorded write normally completes.
const soon = 200

// lookahead knows at which steps of a piece the recorded writes complete. It reads the piece when it is first needed.
type lookahead struct {
	piece []byte
	step  int // the current one, from 1

	steps   map[target][]int // ascending
	targets map[int]target
}

func (l *lookahead) read() {
	if l.steps != nil {
		return
	}
	l.steps, l.targets = map[target][]int{}, map[int]target{}
	r, err := recording.NewReader(l.piece)
	if err != nil {
		return
	}
	r.Lean = true
	for step, s := 1, new(recording.Step); ; step++ {
		if more, _ := r.Next(s); !more { // the player reports the damage when it gets there
			return
		}
		if t, ok := completedTarget(s.Event); ok {
			l.steps[t], l.targets[step] = append(l.steps[t], step), t
		}
	}
}

// mentions reports whether the piece completes any write of a target.
func (l *lookahead) mentions(t target) bool {
	l.read()
	return len(l.steps[t]) > 0
}

// remaining counts the completions of a target after the current step.
func (l *lookahead) remaining(t target) int {
	l.read()
	passed, _ := slices.BinarySearch(l.steps[t], l.step+1)
	return len(l.steps[t]) - passed
}

// completesUnissued reports whether the recording soon completes a write that is not pending.
func (l *lookahead) completesUnissued(pending map[target][]uint64) bool {
	l.read()
	for step := l.step + 1; step <= l.step+soon; step++ {
		if t, ok := l.targets[step]; ok && len(pending[t]) == 0 {
			return true
		}
	}
	return false
}
