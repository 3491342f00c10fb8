package moves

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"odradek/clientlib"
	"odradek/clientlib/balance"
	"odradek/internal/base/trouble"
)

// ErrNotFound is wrapped by the errors for an unknown broker, log directory or replica.
var ErrNotFound = errors.New("cannot find")

// Known returns an error unless the broker is registered or has replicas.
func (s *Survey) Known(id int32) error {
	if s.Broker(id) != nil || len(s.On(id)) > 0 {
		return nil
	}
	return fmt.Errorf("%w broker %d: run odradek cluster status to list the brokers", ErrNotFound, id)
}

// Serving returns a broker, or an error if it is offline or unknown.
func (s *Survey) Serving(id int32) (*Broker, error) {
	if b := s.Broker(id); b != nil && !b.Away() {
		return b, nil
	}
	if err := s.Known(id); err != nil {
		return nil, err
	}
	return nil, fmt.Errorf("broker %d is offline: start it first", id)
}

// Dir finds a log directory by a path that a user entered.
func (b *Broker) Dir(dirPath string) (*clientlib.LogDir, error) {
	var paths []string
	for i := range b.Dirs {
		if path.Clean(b.Dirs[i].Path) == path.Clean(strings.TrimSpace(dirPath)) {
			return &b.Dirs[i], nil
		}
		paths = append(paths, b.Dirs[i].Path)
	}
	return nil, fmt.Errorf("%w log directory %s on broker %d, which has %s", ErrNotFound, dirPath, b.ID,
		strings.Join(paths, ", "))
}

// Relocate plans to move replicas of a broker into one of its log directories.
func (s *Survey) Relocate(b *Broker, dirPath string, partitions ...clientlib.TopicPartition) (*Change, error) {
	c := &Change{}
	for _, tp := range partitions {
		if _, ok := s.current[replica{tp, b.ID}]; !ok {
			return nil, fmt.Errorf("%w a replica of %s on broker %d: run odradek broker dirs %d --replicas to list "+
				"its replicas",
				ErrNotFound, nameOf(tp), b.ID, b.ID)
		}
		if err := s.addDirMove(c, replica{tp, b.ID}, dirPath); err != nil {
			return nil, err
		}
	}
	if d, err := b.Dir(dirPath); err == nil && d.TotalBytes > 0 && c.Copied() > d.FreeBytes {
		return nil, fmt.Errorf("not enough disk space for the replicas in %s: %s", d.Path,
			(&trouble.Directory{Free: d.FreeBytes, Total: d.TotalBytes}).Room())
	}
	return c, nil
}

// addDirMove adds the move of a replica into a directory to c, unless the replica is already there.
func (s *Survey) addDirMove(c *Change, r replica, dirPath string) error {
	b, err := s.Serving(r.broker)
	if err != nil {
		return err
	}
	d, err := b.Dir(dirPath)
	if err != nil {
		return err
	}
	at := s.current[r]
	_, leaving := s.future[r]
	switch {
	case at.dir == d.Path && !leaving:
		return nil
	case d.Err != nil:
		return fmt.Errorf("broker %d cannot use log directory %s: %w", b.ID, d.Path, d.Err)
	case d.Cordoned:
		return fmt.Errorf("log directory %s of broker %d is cordoned: run odradek broker undrain %d first", d.Path,
			b.ID, b.ID)
	}
	c.Dirs = append(c.Dirs, balance.DirMove{Broker: b.ID, To: d.Path,
		Stored: balance.Stored{Topic: r.Topic, Partition: r.Partition, Dir: at.dir, Bytes: at.bytes}})
	return nil
}

// Remove unregisters a broker. The broker must be stopped and have no replicas.
func (m *Mover) Remove(ctx context.Context, s *Survey, id int32) error {
	if err := m.CheckRemoval(ctx, s, id); err != nil {
		return err
	}
	return m.Admin.Unregister(ctx, id)
}

// CheckRemoval returns the reason why Remove would reject a broker, or nil.
func (m *Mover) CheckRemoval(ctx context.Context, s *Survey, id int32) error {
	if err := errors.Join(s.Known(id), m.CheckVisibility(ctx, s)); err != nil {
		return err
	}
	if partitions := s.On(id); len(partitions) > 0 {
		var names []string
		for _, tp := range partitions {
			names = append(names, nameOf(tp))
		}
		return fmt.Errorf("broker %d still has replicas of %s: run odradek broker drain %d first", id,
			trouble.Which(names), id)
	}
	if !s.Broker(id).Fenced {
		return fmt.Errorf("broker %d is still running and would register again: stop it first", id)
	}
	return nil
}

// maxGrow is the largest number of new partitions that Grow places. No cluster creates more in one request.
const maxGrow = 10_000

// Grow increases a topic's partition count to count, and places the new partitions on the least loaded brokers. The
// controller places them instead if the user lacks permissions for the survey, or if too few brokers have free space.
func (m *Mover) Grow(ctx context.Context, topic string, count int32) error {
	var brokers [][]int32
	if s, err := m.Survey(ctx); err == nil {
		i := slices.IndexFunc(s.Topics, func(t clientlib.Topic) bool { return t.Name == topic })
		if i >= 0 && int(count) > len(s.Topics[i].Partitions) && int(count)-len(s.Topics[i].Partitions) <= maxGrow {
			brokers = balance.Grow(s.Cluster(), topic, int(count)-len(s.Topics[i].Partitions))
		}
	}
	return m.Admin.CreatePartitionsOn(ctx, topic, count, brokers)
}
