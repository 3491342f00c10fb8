package dumpcheck

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"syscall"

	"odradek/internal/e2e/brokers"
)

// refused demands that Kafka does not start on the directory on which our node runs.
func (k *kafka) refused() error {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	cmd := brokers.Java(k.tool.classpath, "kafka.Kafka", k.config())
	cmd.Dir = k.dir
	out, err := exec.CommandContext(ctx, cmd.Path, cmd.Args[1:]...).CombinedOutput()
	// Kafka recovers the metadata log before it takes the lock, and can fail there, on a temporary file.
	for ctx.Err() == nil && strings.Contains(string(out), "leader-epoch-checkpoint.tmp") {
		out, err = exec.CommandContext(ctx, cmd.Path, cmd.Args[1:]...).CombinedOutput()
	}
	if err == nil || ctx.Err() != nil || !strings.Contains(string(out), "lock") {
		return fmt.Errorf("beside our node on one directory Kafka says %v, want that it cannot lock it\n%s", err, tail(string(out)))
	}
	return nil
}

// refused demands that our node does not start on the directory on which Kafka runs.
func (n *node) refused() error {
	err := n.start()
	if err == nil {
		return errors.Join(errors.New("our node runs beside Kafka on one directory"), end(&n.Broker, syscall.SIGKILL))
	}
	if !strings.Contains(err.Error(), "in use by another process") {
		return fmt.Errorf("our node beside Kafka on one directory: %w, want that it is in use", err)
	}
	return nil
}
