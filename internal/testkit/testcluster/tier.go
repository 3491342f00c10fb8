package testcluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// tierTimeout limits every wait, so that a test that hangs fails.
const tierTimeout = 2 * time.Minute

// TryTiering follows the manual's procedures on stopped nodes. It enables tiered storage and backup with an object
// store in dir, uploads the segments of a new topic named "tiered", and disables both features again. It leaves the
// nodes stopped and with their original settings. The topic keeps the records that were still on local disk.
func (c Cluster) TryTiering(ctx context.Context, dir string) error {
	const topic = "tiered"
	settings := []string{"tier.url=file://" + dir, "remote.log.storage.system.enable=true",
		"remote.log.manager.task.interval.ms=100", "backup.interval.ms=1000", "tier.segment.bytes=65536",
		"tier.request.timeout.ms=5000"}
	lines := strings.Repeat(strings.Repeat("x", 999)+"\n", 500)
	err := c.RunWith(ctx, append(settings, "backup.enable=true"), func() error {
		return errors.Join(c.retry(ctx, "", "topic", "create", topic, "-p", "1", "-c", "remote.storage.enable=true"),
			c.retry(ctx, lines, "produce", topic), c.retry(ctx, "", "backup", "create"))
	})
	if err == nil && len(filesBelow(dir, ".segment")) == 0 {
		err = fmt.Errorf("%s has no segment objects", dir)
	}
	if err != nil {
		return fmt.Errorf("enabling tiered storage and backup: %w", err)
	}
	err = c.RunWith(ctx, append(settings, "backup.retention.ms=1"), func() error {
		return errors.Join(c.retry(ctx, "", "topic", "alter", topic, "-c", "remote.storage.enable=false", "-c",
			"remote.log.delete.on.disable=true"),
			c.retry(ctx, "", "cluster", "features", "downgrade", "odradek.tier.version=0"))
	})
	if left := filesBelow(dir, ""); err == nil && len(left) > 1 {
		err = fmt.Errorf("the store has more than the owner object: %v", left)
	}
	if err != nil {
		return fmt.Errorf("disabling tiered storage and backup: %w", err)
	}
	return nil
}

// RunWith starts the nodes with further settings, calls do, and stops them gracefully.
func (c Cluster) RunWith(ctx context.Context, settings []string, do func() error) error {
	defer c.Kill()
	for _, n := range c {
		defer func(original []string) { n.Settings = original }(n.Settings)
		n.Settings = slices.Concat(n.Settings, settings)
	}
	err := c.Start(ctx, tierTimeout)
	if err == nil {
		err = do()
	}
	stopped := make(chan error)
	for _, n := range c {
		go func() { stopped <- n.Stop(tierTimeout) }()
	}
	for range c {
		err = errors.Join(err, <-stopped)
	}
	return err
}

// retry repeats a command of the first node's binary until it succeeds.
func (c Cluster) retry(ctx context.Context, stdin string, args ...string) error {
	for end := time.Now().Add(tierTimeout); ; time.Sleep(100 * time.Millisecond) {
		_, err := c.Command(ctx, stdin, args...)
		exit, exited := errors.AsType[*exec.ExitError](err)
		if usage := exited && exit.ExitCode() == 2; err == nil || usage || ctx.Err() != nil || time.Now().After(end) {
			return err
		}
	}
}

// Command runs a command of the first node's binary against that node, and returns its standard output.
func (c Cluster) Command(ctx context.Context, stdin string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, tierTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, c[0].Binary, slices.Concat(args, []string{"--bootstrap", c[0].Clients})...)
	var stderr strings.Builder
	cmd.Stdin, cmd.Stderr = strings.NewReader(stdin), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("odradek %s: %w: %s%s", strings.Join(args, " "), err, out, stderr.String())
	}
	return string(out), err
}

func filesBelow(dir, suffix string) (paths []string) {
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && strings.HasSuffix(path, suffix) {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}
