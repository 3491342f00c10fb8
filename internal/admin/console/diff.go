package console

import "slices"

const (
	diffContext = 3 // unchanged lines around each change
	// maxEdits bounds the time and memory of a diff. Texts that differ more are shown as replaced.
	maxEdits = 1000
)

// diffLine is a line of a unified diff. Its mark is "+", "-", " ", or "…" for omitted lines.
type diffLine struct{ Mark, Text string }

// diffLines returns the changed lines with their context, or nil if the texts are equal.
func diffLines(before, after []string) (shown []diffLine) {
	if slices.Equal(before, after) {
		return nil
	}
	script := editScript(before, after)
	for i, line := range script {
		near := script[max(i-diffContext, 0):min(i+diffContext+1, len(script))]
		if slices.ContainsFunc(near, func(l diffLine) bool { return l.Mark != " " }) {
			shown = append(shown, line)
		} else if len(shown) == 0 || shown[len(shown)-1].Mark != "…" {
			shown = append(shown, diffLine{Mark: "…"})
		}
	}
	return shown
}

// editScript uses Myers' algorithm. reached[e][d] is how many lines of before can be consumed with e edits, of which
// d are deletions.
func editScript(before, after []string) (script []diffLine) {
	var reached [][]int
	for edits := 0; edits <= maxEdits; edits++ {
		reached = append(reached, make([]int, edits+1))
		for deletions := range edits + 1 {
			x, _ := lastEdit(reached, edits, deletions)
			y := x + edits - 2*deletions
			for x < len(before) && y < len(after) && before[x] == after[y] {
				x, y = x+1, y+1
			}
			if reached[edits][deletions] = x; x == len(before) && y == len(after) {
				return traceEdits(before, after, reached, deletions)
			}
		}
	}
	for _, line := range before {
		script = append(script, diffLine{"-", line})
	}
	for _, line := range after {
		script = append(script, diffLine{"+", line})
	}
	return script
}

// lastEdit returns the position in before after the last edit of the best path, and whether that edit is a deletion.
func lastEdit(reached [][]int, edits, deletions int) (x int, deleted bool) {
	if edits == 0 {
		return 0, false
	}
	previous := reached[edits-1]
	if deletions == edits || deletions > 0 && previous[deletions-1] >= previous[deletions] {
		return previous[deletions-1] + 1, true
	}
	return previous[deletions], false
}

func traceEdits(before, after []string, reached [][]int, deletions int) (script []diffLine) {
	for edits, row := range slices.Backward(reached) {
		x, deleted := lastEdit(reached, edits, deletions)
		for _, line := range slices.Backward(before[x:row[deletions]]) {
			script = append(script, diffLine{" ", line})
		}
		if deleted {
			script, deletions = append(script, diffLine{"-", before[x-1]}), deletions-1
		} else if edits > 0 {
			script = append(script, diffLine{"+", after[x+edits-2*deletions-1]})
		}
	}
	slices.Reverse(script)
	return script
}
