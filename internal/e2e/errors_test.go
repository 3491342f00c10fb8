package e2e

import (
	"fmt"
	"strings"
	"testing"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// TestOutsideJavaErrorTable compares the error codes that our client knows with Apache Kafka's own: their names, and which may pass when the request is sent again.
func TestOutsideJavaErrorTable(t *testing.T) {
	t.Parallel()
	out, err := javaProgram(t, "JavaErrors").command(t).Output()
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if len(lines) < 100 {
		t.Fatalf("%d codes: the comparison would be empty", len(lines))
	}
	for _, line := range lines {
		var code errcode.Code
		var name string
		var retriable bool
		if _, err := fmt.Sscan(line, &code, &name, &retriable); err != nil {
			t.Fatal(err)
		}
		if code != errcode.None {
			told := (&proto.Error{Op: "x", Partition: -1, Code: code}).Error()
			if named, _, _ := strings.Cut(told, ": you need an ACL"); named != "x: "+name {
				t.Errorf("code %d is %q, not %s", code, told, name)
			}
		}
		if proto.Retriable(code) != retriable {
			t.Errorf("%s is tried again: %t; by Apache Kafka's clients: %t", name, !retriable, retriable)
		}
	}
}
