// Package fault recovers from panics, such as nil dereferences and violated invariants, where their effect can be
// limited to one request, group or partition. Start with Catch.
package fault

import (
	"fmt"
	"path"
	"runtime"
	"strconv"
	"strings"
)

// Fault describes a recovered panic.
type Fault struct {
	Reason string
	Where  string // the call stack, innermost frame first
}

// maxFrames limits the stack of a Fault. It is enough to locate the bug and still fits on one log line.
const maxFrames = 8

// Catch runs f and returns its panic, or nil if it did not panic. Changes that f made are not rolled back, so the
// caller must discard any state that may be inconsistent.
func Catch(f func()) (fault *Fault) {
	defer func() {
		if reason := recover(); reason != nil {
			fault = &Fault{fmt.Sprint(reason), where()}
		}
	}()
	f()
	return nil
}

// where formats the stack between the panic and Catch. It must be called from the deferred function.
func where() string {
	var pcs [64]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs[:])])
	var calls []string
	for more := true; more && len(calls) < maxFrames; {
		var f runtime.Frame
		f, more = frames.Next()
		if strings.HasSuffix(f.Function, "/fault.Catch") {
			break
		}
		if f.Function != "" && !strings.HasPrefix(f.Function, "runtime.") {
			calls = append(calls, path.Base(f.Function)+" ("+path.Base(f.File)+":"+strconv.Itoa(f.Line)+")")
		}
	}
	return strings.Join(calls, " < ")
}
