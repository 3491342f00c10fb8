package replay

import (
	"slices"

	"odradek/core/recording"
)

// completionWindow is the number of steps within which a recorded write normally completes.
const completionWindow = 200

// lookahead finds the steps of a recording chunk (piece) at which the recorded writes complete. It reads the chunk on
// first use.
type lookahead struct {
	piece []byte
	step  int // the current step, starting at 1

	steps   map[writeTarget][]int // the steps that complete a write of each target, in ascending order
	targets map[int]writeTarget
}

func (l *lookahead) read() {
	if l.steps != nil {
		return
	}
	l.steps, l.targets = map[writeTarget][]int{}, map[int]writeTarget{}
	r, err := recording.NewReader(l.piece)
	if err != nil {
		return
	}
	r.Lean = true
	for step, s := 1, new(recording.Step); ; step++ {
		if more, _ := r.Next(s); !more { // the player reports the corruption when it reaches this step
			return
		}
		if t, ok := completedTarget(s.Event); ok {
			l.steps[t], l.targets[step] = append(l.steps[t], step), t
		}
	}
}

// mentions reports whether the chunk has a completion for any write of a target.
func (l *lookahead) mentions(t writeTarget) bool {
	l.read()
	return len(l.steps[t]) > 0
}

// remaining counts the completions of a target after the current step.
func (l *lookahead) remaining(t writeTarget) int {
	l.read()
	passed, _ := slices.BinarySearch(l.steps[t], l.step+1)
	return len(l.steps[t]) - passed
}

// completesUnissued reports whether, within completionWindow steps, the recording completes a write that is not
// pending.
func (l *lookahead) completesUnissued(pending map[writeTarget][]uint64) bool {
	l.read()
	for step := l.step + 1; step <= l.step+completionWindow; step++ {
		if t, ok := l.targets[step]; ok && len(pending[t]) == 0 {
			return true
		}
	}
	return false
}
