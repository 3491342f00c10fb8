package fault

import (
	"strings"
	"testing"
)

type list struct{ next *list }

func third(l *list) *list { return l.next.next.next }

func TestCatch(t *testing.T) {
	done := false
	if f := Catch(func() { done = true }); f != nil || !done {
		t.Fatalf("%+v from a function that did not panic; done: %v", f, done)
	}
	f := Catch(func() { third(&list{}) })
	if f == nil || !strings.Contains(f.Reason, "nil pointer") || !strings.HasPrefix(f.Where, "fault.third (fault_test.go:10) < fault.TestCatch") {
		t.Fatalf("caught %+v", f)
	}
	if strings.Contains(f.Where, "testing.") {
		t.Errorf("%q includes frames of the test runner", f.Where)
	}
	f = Catch(func() { panic("invariant: a log without an end") })
	if f.Reason != "invariant: a log without an end" {
		t.Errorf("caught %q", f.Reason)
	}
}
