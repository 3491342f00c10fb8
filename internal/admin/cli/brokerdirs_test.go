package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
)

func TestDirsReportPreallocatedSpace(t *testing.T) {
	at := startNode(t)
	run := func(in, line string) []byte {
		t.Helper()
		var out, stderr bytes.Buffer
		args := append(strings.Fields(line), "--bootstrap", at)
		if code := command(t.Context(), args, strings.NewReader(in), &out, &stderr); code != 0 {
			t.Fatalf("%s: exit code %d: %s", line, code, &stderr)
		}
		return out.Bytes()
	}
	for topic, size := range map[string]int{"busy": 400_000, "idle": 1000} {
		run("", "topic create "+topic+" --partitions 1")
		run(strings.Repeat("x", size)+"\n", "produce "+topic+" -X compression.type=none")
	}
	var dirs []dirJSON
	if err := json.Unmarshal(run("", "broker dirs -o json"), &dirs); err != nil || len(dirs[0].Replicas) != 2 {
		t.Fatalf("%+v, %v", dirs, err)
	}
	busy, idle := dirs[0].Replicas[0], dirs[0].Replicas[1]
	if busy.Bytes < 400_000 || busy.Reserve != busy.Bytes/4 || idle.Reserve != 0 || dirs[0].Reserve != busy.Reserve {
		t.Errorf("%+v", dirs)
	}
}
