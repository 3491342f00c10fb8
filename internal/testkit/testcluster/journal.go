package testcluster

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// TailTopic is the topic that ProduceAndKill writes to. It has one partition.
const TailTopic = "tail"

// Recover runs `odradek recover`, which a killed node's log directories need before Apache Kafka or an earlier release
// opens them, and before you read their segment files.
func Recover(ctx context.Context, binary string, dirs ...string) error {
	cmd := exec.CommandContext(ctx, binary, append([]string{"recover"}, dirs...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("odradek recover: %w: %s", err, out)
	}
	return nil
}

// ProduceAndKill produces two records to TailTopic, because the first append after a start syncs the segment. It kills
// the node directly after the second acknowledgement. It returns the values, and whether a segment file in one of the
// node's log directories contains the second one.
func (n *Node) ProduceAndKill(ctx context.Context, dirs ...string) (values []string, inSegment bool, err error) {
	values = []string{rand.Text(), rand.Text()}
	err = Cluster{n}.retry(ctx, "", "topic", "create", TailTopic, "-p", "1", "--if-not-exists")
	for i := 0; i < len(values) && err == nil; i++ {
		_, err = Cluster{n}.Command(ctx, values[i]+"\n", "produce", TailTopic, "-z", "none")
	}
	if err = errors.Join(err, n.Kill()); err != nil {
		return nil, false, err
	}
	var segments []string
	for _, dir := range dirs {
		segments = append(segments, filesBelow(filepath.Join(dir, TailTopic+"-0"), ".log")...)
	}
	if len(segments) == 0 {
		return nil, false, fmt.Errorf("the log directories %v have no segment of the topic %s", dirs, TailTopic)
	}
	for _, path := range segments {
		if data, err := os.ReadFile(path); err != nil || bytes.Contains(data, []byte(values[1])) {
			return values, true, err
		}
	}
	return values, false, nil
}

// KillWithUnwrittenTail kills the node while an acknowledged record exists only in its journal. If the node has written
// the segment first, it restarts the node and tries again. It returns the values of all records that it has produced.
func (n *Node) KillWithUnwrittenTail(ctx context.Context, dirs ...string) (values []string, err error) {
	const attempts = 20
	for range attempts {
		produced, inSegment, err := n.ProduceAndKill(ctx, dirs...)
		if values = append(values, produced...); err != nil || !inSegment {
			return values, err
		}
		if err := (Cluster{n}).Start(ctx, tierTimeout); err != nil {
			return nil, err
		}
	}
	return nil, fmt.Errorf("write-behind is not active: the segment was complete after all %d kills", attempts)
}
