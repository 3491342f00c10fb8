package e2e

import (
	"fmt"
	"strings"
	"testing"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// TestOutsideJavaErrorTable compares the client's error codes with those of Apache Kafka: their names, and whether they
// are retriable.
func TestOutsideJavaErrorTable(t *testing.T) {
	t.Parallel()
	out, err := javaProgram(t, "JavaErrors").command(t).Output()
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if len(lines) < 100 {
		t.Fatalf("Kafka listed only %d codes", len(lines))
	}
	for _, line := range lines {
		var code errcode.Code
		var name string
		var retriable bool
		if _, err := fmt.Sscan(line, &code, &name, &retriable); err != nil {
			t.Fatal(err)
		}
		if code != errcode.None {
			text := (&proto.Error{Op: "x", Partition: -1, Code: code}).Error()
			if named, _, _ := strings.Cut(text, ": you need an ACL"); named != "x: "+name {
				t.Errorf("code %d is %q, not %s", code, text, name)
			}
		}
		if proto.Retriable(code) != retriable {
			t.Errorf("%s is retriable: %t here, %t in Apache Kafka", name, !retriable, retriable)
		}
	}
}
