package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/internal/testkit/testcluster"
)

// storeCheck tests that an earlier release and the current build can both use the same object store.
type storeCheck struct {
	nodes         testcluster.Cluster
	settings      []string
	backupFlags   []string            // the flags that name the backup
	restorePoints []string            // the IDs of the restore points created so far
	records       map[string][]string // the expected records of storeTopics for each restore point
	copies        int
}

// storeTopics are a tiered topic, and two that are only backed up.
var storeTopics = map[string][]string{
	"tiered":    {"-c", "remote.storage.enable=true", "-c", "local.retention.bytes=1"},
	"plain":     nil,
	"compacted": {"-c", "cleanup.policy=compact"},
}

// checkStore lets the earlier release write objects and restore points, and checks that the current build can read,
// verify and restore them. The latest release must then restore what the current build has added.
func checkStore(ctx context.Context, r *run) error {
	n, err := single(filepath.Join(r.work, "store-1"), 1)
	if err != nil {
		return err
	}
	store, keys := filepath.Join(filepath.Dir(n.File), "store"), filepath.Join(filepath.Dir(n.File), "keys")
	s := &storeCheck{nodes: testcluster.Cluster{n}, records: map[string][]string{},
		backupFlags: []string{"--from", "file://" + store, "--key-file", keys},
		settings: []string{"tier.url=file://" + store, "remote.log.storage.system.enable=true", "backup.enable=true",
			"backup.interval.ms=3600000", "remote.log.manager.task.interval.ms=100", "tier.segment.bytes=65536",
			"tier.encryption.key.file=" + keys}}
	old, errOld := r.released.program(ctx, ".")
	current, errNew := r.today.program(ctx, ".")
	errKeys := os.WriteFile(keys, []byte(base64.StdEncoding.EncodeToString(make([]byte, 32))), 0o600)
	if err := errors.Join(errOld, errNew, errKeys); err != nil {
		return err
	}
	if err := s.runSteps(ctx, old, s.create, s.writeAndBackUp, s.writeAndBackUp); err != nil {
		return fmt.Errorf("previous release: %w", err)
	}
	verify := func(ctx context.Context) error {
		_, err := s.nodes.Command(ctx, "", "tier", "verify", "--read-data")
		return err
	}
	if err := s.runSteps(ctx, current, s.verifyTopicsAndRestores, verify, s.writeAndBackUp, s.writeAndBackUp,
		s.verifyTopicsAndRestores); err != nil {
		r.broken("store", "the current build cannot use the objects of the previous release: %v", err)
		return nil
	}
	if !r.latest {
		return nil
	}
	if err := s.runSteps(ctx, old, s.verifyTopicsAndRestores); err != nil {
		r.broken("store", "the previous release cannot use the objects of the current build: %v", err)
	}
	return nil
}

func (s *storeCheck) runSteps(ctx context.Context, program string, steps ...func(context.Context) error) error {
	s.nodes[0].Binary = program
	return s.nodes.RunWith(ctx, s.settings, func() error {
		for _, step := range steps {
			if err := step(ctx); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *storeCheck) create(ctx context.Context) error {
	for topic, configs := range storeTopics {
		if _, err := s.nodes.Command(ctx, "", append([]string{"topic", "create", topic, "-p", "1"},
			configs...)...); err != nil {
			return err
		}
	}
	return nil
}

// writeAndBackUp produces enough records to close some segments, and creates two restore points. The second is
// incremental, and reuses the objects of the first.
func (s *storeCheck) writeAndBackUp(ctx context.Context) error {
	for _, count := range []int{150, 5} {
		var lines string
		for i := range count {
			lines += fmt.Sprintf("%d-%d:%01000d\n", len(s.restorePoints), i, i)
		}
		for topic := range storeTopics {
			if _, err := s.nodes.Command(ctx, lines, "produce", topic, "-k", ":", "-z", "none"); err != nil {
				return err
			}
		}
		out, err := s.nodes.Command(ctx, "", "backup", "create")
		if err != nil {
			return err
		}
		point := strings.Fields(out)[0]
		if s.records[point], err = s.read(ctx, ""); err != nil {
			return err
		}
		s.restorePoints = append(s.restorePoints, point)
	}
	return nil
}

// read returns the records of storeTopics, or of their copies with a suffix.
func (s *storeCheck) read(ctx context.Context, suffix string) (records []string, err error) {
	for topic := range storeTopics {
		out, err := s.nodes.Command(ctx, "", "consume", topic+suffix, "--exit", "--format", topic+`/%o/%k/%v\n`)
		if err != nil {
			return nil, err
		}
		records = append(records, strings.Fields(out)...)
	}
	slices.Sort(records)
	return records, nil
}

// verifyTopicsAndRestores checks the records of the topics, and then restores and checks each restore point.
func (s *storeCheck) verifyTopicsAndRestores(ctx context.Context) error {
	got, err := s.read(ctx, "")
	if want := s.records[s.restorePoints[len(s.restorePoints)-1]]; err != nil || len(got) == 0 ||
		!slices.Equal(got, want) {
		return fmt.Errorf("the topics have %d records, and had %d: %v", len(got), len(want), err)
	}
	for _, point := range s.restorePoints {
		s.copies++
		suffix, args := fmt.Sprint("-", s.copies), append([]string{"restore", "--point", point}, s.backupFlags...)
		for topic := range storeTopics {
			args = append(args, "--topic", topic+"="+topic+suffix)
		}
		if _, err = s.nodes.Command(ctx, "", args...); err == nil {
			got, err = s.read(ctx, suffix)
		}
		if want := s.records[point]; err != nil || !slices.Equal(got, want) {
			return fmt.Errorf("point %s restores %d of %d records: %v", point, len(got), len(want), err)
		}
	}
	return nil
}
