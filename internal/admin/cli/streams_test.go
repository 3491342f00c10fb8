package cli

import (
	"os"
	"testing"

	"odradek/internal/testkit/streamstest"
)

func TestStreamsGroupCommands(t *testing.T) {
	s := newSchemaShell(t)
	s.run("topic create pairs --partitions 2", 0)
	s.run("produce pairs -p 1 < a\nb\n", 0)
	for _, member := range []string{"one", "two"} {
		streamstest.Join(t, os.Getenv(bootstrapVariable), "app", member, "pairs")
	}
	s.prints("group describe app --members --verbose", "app\tone\tprocess-one\t/127.0.0.1\tone\t0_0,0_1\t-\t0_0\t0_1\n"+
		"app\ttwo\tprocess-two\t/127.0.0.1\ttwo\t-\t0_0\t0_1\t0_0\n")
	s.run("group describe --all-groups", 0, "app\tpairs\t1\t-\t2\t-\t-\tone")
	s.run("group describe app --state", 0, "sticky\tReconciling\t2")
	s.run("group list --type streams --lag", 0, "app\tstreams\tReconciling")

	streamstest.Join(t, os.Getenv(bootstrapVariable), "waits", "one", "absent")
	s.run("group describe waits", 0, "has the status MISSING_SOURCE_TOPICS: Source topics absent are missing.")
	s.run("group describe waits -o json", 0, `"state": "NotReady"`, `"name": "MISSING_SOURCE_TOPICS"`, `"active": []`)
}
