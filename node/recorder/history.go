package recorder

import (
	"bytes"
	"path/filepath"
	"strconv"

	"odradek/core/recording"
	"odradek/disk/archive"
)

const (
	// historyEvents is how many events are reported when a node halts.
	historyEvents = 10_000
	// historyLine is the maximum length of one event's line, because a request may name hundreds of partitions.
	historyLine = 1 << 10
)

// History returns a function that formats the most recent events as lines, oldest first. That function may take a
// second, and any goroutine may call it while the node keeps running.
func (r *Recorder) History() func() []byte {
	if r == nil || r.piece == nil {
		return func() []byte { return nil }
	}
	before, file, inFile, dir := r.previousPiece, r.piece.file, r.piece.mapping != nil, r.options.Dir
	var last []byte
	if !inFile {
		last = bytes.Clone(r.piece.bytes())
	}
	used, head := r.piece.used, r.head
	return func() []byte {
		if inFile {
			last = readPiece(dir, file.Number, head)
			last = last[:min(len(last), used)]
		}
		steps := lastSteps(last, historyEvents)
		if len(steps) < historyEvents && before == nil && dir != "" {
			head.Piece--
			before = readPiece(dir, max(file.Number-1, 0), head)
		}
		return formatSteps(append(lastSteps(before, historyEvents-len(steps)), steps...))
	}
}

// readPiece reads the piece in the file with the given number, where 0 means the newest file. It returns nil unless the
// piece has the same incarnation and piece number as head.
func readPiece(dir string, number int64, head recording.Head) []byte {
	if files, _ := archive.List(dir); number == 0 && len(files) > 0 {
		number = files[len(files)-1].Number
	}
	piece, err := archive.ReadOpen(filepath.Join(dir, archive.File{Number: number, Open: true}.Name()))
	if err != nil {
		if packed, _ := archive.Open(filepath.Join(dir, archive.File{Number: number}.Name())); len(packed) == 1 {
			piece, _ = packed[0].Bytes()
		}
	}
	if has, err := recording.ReadHead(piece); err != nil || has.Incarnation != head.Incarnation || has.Piece != head.Piece {
		return nil
	}
	return piece
}

func lastSteps(piece []byte, n int) (steps []recording.Step) {
	r, err := recording.NewReader(piece)
	if err != nil || n <= 0 {
		return nil
	}
	r.Lean = true
	var s recording.Step
	for more, _ := r.Next(&s); more; more, _ = r.Next(&s) {
		if steps = append(steps, s); len(steps) == 2*n {
			steps = steps[:copy(steps, steps[n:])]
		}
	}
	return steps[max(len(steps)-n, 0):]
}

func formatSteps(steps []recording.Step) (text []byte) {
	for _, s := range steps {
		from := len(text)
		text = append(strconv.AppendInt(text, int64(s.Now.Mono), 10), ' ')
		if text = s.Append(text); len(text)-from >= historyLine {
			text = append(text[:from+historyLine-4], "..."...)
		}
		text = append(text, '\n')
	}
	return text
}
