package env

import (
	"fmt"

	"odradek/core/contract"
	"odradek/core/fault"
)

const (
	faultsEvery = 60_000_000_000 // nanoseconds
	faultsMax   = 1000           // that are remembered
)

// NoteFault tells operators of an error of the code, and of the same place again a minute later:
// who causes it may try without end.
func (e *Env) NoteFault(f *fault.Fault, meaning string, fields ...contract.KeyValue) {
	if e.faultsNoted == nil {
		e.faultsNoted = map[string]contract.Instant{}
	}
	key := f.Where + fmt.Sprint(fields)
	if at, ok := e.faultsNoted[key]; ok && e.Now.Mono-at < faultsEvery {
		return
	}
	if len(e.faultsNoted) >= faultsMax {
		clear(e.faultsNoted)
	}
	e.faultsNoted[key] = e.Now.Mono
	e.Note(contract.NoteFault, append(fields, Text("reason", f.Reason), Text("where", f.Where),
		Text("meaning", "internal error in Odradek, please report it: "+meaning))...)
}
