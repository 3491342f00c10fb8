package moves

import (
	"fmt"
	"slices"
	"strings"

	"odradek/clientlib/balance"
	"odradek/internal/base/input/jsonfile"
)

// File is a plan in the format of kafka-reassign-partitions --reassignment-json-file.
type File struct {
	Version    int     `json:"version" input:"optional"`
	Partitions []Entry `json:"partitions"`
}

// Entry is the target assignment of one partition.
type Entry struct {
	Topic     string   `json:"topic"`
	Partition *int32   `json:"partition"`
	Replicas  []int32  `json:"replicas"`
	LogDirs   []string `json:"log_dirs,omitempty"` // one per replica; "any" lets the broker choose
	// From and Bytes are extensions, which Kafka's tool ignores.
	From  []int32 `json:"from,omitempty"` // the replicas when the plan was made
	Bytes int64   `json:"bytes,omitempty"`
	// LocalBytes and RemoteBytes are the sizes of a tiered partition on its leader's disk and in the object store.
	LocalBytes  int64 `json:"localBytes,omitempty"`
	RemoteBytes int64 `json:"remoteBytes,omitempty"`
}

// anyDir lets the broker choose the log directory.
const anyDir = "any"

// FileMost is the size limit of a plan file. It allows a few hundred thousand partitions.
const FileMost = 64 << 20

const fileForm = `{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1,2,3]}]}`

// ReadFile parses and validates a plan.
func ReadFile(text string) (*File, error) {
	f := &File{Version: 1}
	root, err := jsonfile.Decode(text, f, jsonfile.IgnoreUnknown)
	if err != nil {
		return nil, fmt.Errorf("%w; expected a plan such as %s", err, fileForm)
	}
	if f.Version != 1 {
		return nil, root.Member("version").Errorf("unsupported plan version %d: expected 1", f.Version)
	}
	entries := root.Member("partitions").Children
	for i, e := range f.Partitions {
		switch entry := &entries[i]; {
		case e.Topic == "":
			return nil, entry.Member("topic").Errorf("field \"partitions[%d].topic\" is empty", i)
		case len(e.Replicas) == 0:
			return nil, entry.Member("replicas").Errorf("field \"partitions[%d].replicas\" is empty: list the "+
				"brokers for %s-%d", i, e.Topic, *e.Partition)
		case len(e.LogDirs) > 0 && len(e.LogDirs) != len(e.Replicas):
			return nil, entry.Member("log_dirs").Errorf("%s-%d has %d replicas but %d log_dirs: specify a path or "+
				"%q for each replica", e.Topic, *e.Partition, len(e.Replicas), len(e.LogDirs), anyDir)
		}
	}
	return f, nil
}

// Given returns the change that applies a plan file to the surveyed cluster.
func (s *Survey) Given(f *File) (*Change, error) {
	var wanted []balance.Move
	for _, e := range f.Partitions {
		wanted = append(wanted, balance.Move{Topic: e.Topic, Partition: *e.Partition, To: e.Replicas})
	}
	c := &Change{}
	var err error
	if c.Plan, c.Warnings, err = balance.Given(s.Cluster(), wanted); err != nil {
		return nil, err
	}
	for _, e := range f.Partitions {
		tp := partition{Topic: e.Topic, Partition: *e.Partition}
		now := s.target(tp)
		if e.From != nil && !sameSet(now, e.From) && !sameSet(now, e.Replicas) {
			return nil, fmt.Errorf("the plan is out of date: %s was assigned to %v when the plan was created and is "+
				"now assigned to %v; create a new plan",
				nameOf(tp), e.From, now)
		}
		if r := s.moving[tp]; r != nil && slices.Equal(now, e.Replicas) {
			c.Joined = append(c.Joined, *r)
		}
		for i, dir := range e.LogDirs {
			if strings.EqualFold(dir, anyDir) {
				continue
			}
			if err := s.addDirMove(c, replica{tp, e.Replicas[i]}, dir); err != nil {
				return nil, fmt.Errorf("%s: %w", nameOf(tp), err)
			}
		}
	}
	return c, nil
}

// target returns the replicas that a partition has after its current reassignment, if any.
func (s *Survey) target(tp partition) []int32 {
	if r := s.moving[tp]; r != nil {
		return r.Target()
	}
	if p := s.parts[tp]; p != nil {
		return p.Replicas
	}
	return nil
}

// File returns the change as a plan file.
func (c *Change) File(s *Survey) *File { return c.file(s, false) }

// Undo returns the plan file that reverts the change.
func (c *Change) Undo(s *Survey) *File { return c.file(s, true) }

func (c *Change) file(s *Survey, undo bool) *File {
	f := &File{Version: 1, Partitions: []Entry{}}
	index := map[partition]int{}
	for i := range c.Moves {
		m := &c.Moves[i]
		e := Entry{Topic: m.Topic, Partition: &m.Partition, Replicas: m.To, From: m.From, Bytes: m.Bytes,
			LocalBytes: m.Local, RemoteBytes: m.Remote}
		if undo {
			e = Entry{Topic: m.Topic, Partition: &m.Partition, Replicas: m.From}
		}
		index[partitionOf(m)], f.Partitions = len(f.Partitions), append(f.Partitions, e)
	}
	for i := range c.Dirs {
		d := &c.Dirs[i]
		tp, dir := replicaOf(d).partition, d.To
		if undo {
			dir = d.Dir
		}
		if _, ok := index[tp]; !ok {
			index[tp] = len(f.Partitions)
			f.Partitions = append(f.Partitions, Entry{Topic: d.Topic, Partition: &d.Partition, Replicas: s.target(tp)})
		}
		e := &f.Partitions[index[tp]]
		if at := slices.Index(e.Replicas, d.Broker); at >= 0 && dir != "" {
			if e.LogDirs == nil {
				e.LogDirs = slices.Repeat([]string{anyDir}, len(e.Replicas))
			}
			e.LogDirs[at] = dir
		}
	}
	return f
}
