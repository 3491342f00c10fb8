package cli

import (
	"bytes"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

func TestDemoteAndPromote(t *testing.T) {
	need.Slow(t)
	c := testcluster.InProcess(t, testcluster.Config{Nodes: 3})
	expect := func(line string, code int, text string) {
		t.Helper()
		need.Eventually(t, line+" prints "+text, func() bool {
			var out bytes.Buffer
			args := append(strings.Fields(line), "--bootstrap", c.Node(1).Address())
			got := command(t.Context(), args, strings.NewReader(""), &out, &out)
			t.Logf("%s: exit code %d: %s", line, got, &out)
			return got == code && strings.Contains(strings.ReplaceAll(out.String(), `": `, `":`), text)
		})
	}
	expect("topic create replicated --replica-assignment 3:1:2,3:2:1", 0, "replicated")
	expect("topic create single --replica-assignment 3", 0, "single")
	expect("broker demote 3", 0, "still leads 1 partition without another in-sync replica")
	expect("cluster health", 0, "broker 3 is demoted for maintenance")
	expect("broker promote 3 -o json", 0, `"leaders":3`)
	expect("broker demote 9", 5, "broker 9 is not registered")
	expect("broker demote 1,2", 2, "expected one broker ID")
	if err := c.Node(3).Stop(); err != nil {
		t.Fatal(err)
	}
	expect("broker demote 3", 0, "demoted\tbroker 3")
	expect("broker promote 3", 0, "not in sync in 3 partitions")
}
