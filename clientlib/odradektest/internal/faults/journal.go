package faults

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/net/wire"
)

const (
	// journalLines is how many requests are kept, and how many faults before them.
	journalLines = 30
	// answerKept is the largest answer whose errors are told: a larger one is records.
	answerKept = 8 << 10
)

// journal is the last requests, for a test that has failed.
type journal struct {
	last   []*entry
	struck []*entry // older ones that a rule struck
}

// entry is a request, or several in a row that are alike.
type entry struct {
	at      time.Time
	text    string
	fault   string
	times   int
	kind    kmsg.Request // empty, of the request's key and version
	answer  []byte       // the last one's frame; decoded only if somebody reads the journal
	pending bool
}

// note enters a request. Who gets no answer is silent.
func (rs *Rules) note(req *Request, by *Rule, silent bool) *entry {
	e := &entry{at: time.Now(), text: req.String(), times: 1, kind: kmsg.RequestForKey(int16(req.Key)),
		pending: !silent}
	e.kind.SetVersion(req.Body.GetVersion())
	if by != nil {
		e.fault = by.does()
	}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	j := &rs.journal
	if n := len(j.last); n > 0 && j.last[n-1].text == e.text && j.last[n-1].fault == e.fault {
		e.at, e.times, j.last = j.last[n-1].at, j.last[n-1].times+1, j.last[:n-1]
	}
	if j.last = append(j.last, e); len(j.last) > journalLines {
		if j.last[0].fault != "" {
			j.struck = append(j.struck[max(0, len(j.struck)+1-journalLines):], j.last[0])
		}
		j.last = j.last[1:]
	}
	return e
}

func (rs *Rules) answered(e *entry, frame []byte) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if e.pending = false; len(frame) <= answerKept {
		e.answer = frame
	}
}

// Lines tells the last requests, and the faults before them.
func (rs *Rules) Lines() (lines []string) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for _, e := range slices.Concat(rs.journal.struck, rs.journal.last) {
		line := e.at.Format("15:04:05.000") + "  " + e.text
		if e.times > 1 {
			line += fmt.Sprintf(" (%d times)", e.times)
		}
		if e.fault != "" {
			line += "  <- FAULT: " + e.fault
		} else if e.pending {
			line += "  -> no response yet"
		} else if code := e.code(); code != errcode.None {
			line += "  -> " + code.String()
		}
		lines = append(lines, line)
	}
	return lines
}

func (e *entry) code() errcode.Code {
	if e.answer == nil {
		return errcode.None
	}
	_, resp, err := wire.DecodeResponse(e.kind, e.answer[sizeBytes:])
	if err != nil {
		return errcode.None
	}
	return firstCode(reflect.ValueOf(resp).Elem())
}

// firstCode looks for an error in all parts of an answer.
func firstCode(v reflect.Value) errcode.Code {
	if v.Kind() != reflect.Struct {
		return errcode.None
	}
	if f := v.FieldByName("ErrorCode"); f.CanInt() && f.Int() != 0 {
		return errcode.Code(f.Int())
	}
	for i := range v.NumField() {
		for _, part := range each(v.Field(i)) {
			if code := firstCode(part); code != errcode.None {
				return code
			}
		}
	}
	return errcode.None
}
