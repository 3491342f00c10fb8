package env

import (
	"fmt"

	"odradek/core/base/fault"
	"odradek/core/contract"
)

const (
	faultLogInterval = 60_000_000_000 // nanoseconds
	maxLoggedFaults  = 1000           // the number of errors that are remembered
)

// NoteFault logs an internal error. It logs the same error at most once per minute, because a client may trigger it in
// a retry loop.
func (e *Env) NoteFault(f *fault.Fault, meaning string, fields ...contract.KeyValue) {
	if e.faultsNoted == nil {
		e.faultsNoted = map[string]contract.Instant{}
	}
	key := f.Where + fmt.Sprint(fields)
	if at, ok := e.faultsNoted[key]; ok && e.Now.Mono-at < faultLogInterval {
		return
	}
	if len(e.faultsNoted) >= maxLoggedFaults {
		clear(e.faultsNoted)
	}
	e.faultsNoted[key] = e.Now.Mono
	e.Note(contract.NoteFault, append(fields, Text("reason", f.Reason), Text("where", f.Where),
		Text("meaning", "internal error in Odradek, please report it: "+meaning))...)
}
