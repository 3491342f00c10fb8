package env

import (
	"odradek/core/base/limit"
	"odradek/core/contract"
)

const limitLogIntervalMs = 60_000

// NoteLimit logs that a limit was reached, at most once per minute for each limit.
func (e *Env) NoteLimit(r limit.Reached) {
	if e.NowMs() < e.limitsQuietUntil[r.Name] {
		return
	}
	if e.limitsQuietUntil == nil {
		e.limitsQuietUntil = map[string]int64{}
	}
	e.limitsQuietUntil[r.Name] = e.NowMs() + limitLogIntervalMs
	e.Note(contract.NoteLimitReached, Text("limit", r.Name), Number("value", r.Value), Text("remedy", r.Remedy))
}
