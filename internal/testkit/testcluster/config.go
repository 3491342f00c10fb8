package testcluster

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// Config describes the nodes of a test. Processes and InProcess both take it.
type Config struct {
	// Nodes is the number of nodes, with ids from 1. The default is len(Places), or else 1.
	Nodes int
	// Voters are the ids of the controllers; the other nodes are brokers only. By default, every
	// node of a cluster is a voter, and a single node runs without a controller listener.
	Voters []int
	// Dir is the data directory of a single node. In a cluster, node N uses Dir/nN.
	Dir string
	// Directories is the number of log directories of each node, named disk1, disk2 and so on
	// inside its data directory. With 0, the data directory itself is the log directory.
	Directories int
	// Settings are key=value pairs for every node. They override the generated settings.
	Settings []string
	// ClusterID formats new directories. A cluster defaults to the constant ClusterID, and a
	// single node to a random id.
	ClusterID string
	// Places are the ids and addresses of the nodes. The default is free loopback ports.
	Places []Place
	// Path is the I/O path of the nodes. With the default, Parallel, the last node of a cluster
	// stays on the inline path, so that each cluster test covers both.
	Path Path
}

// Spec is the part of a Config that concerns one node.
type Spec struct {
	Place
	Data      string   // the data directory
	LogDirs   []string // empty if Data is the log directory
	Voters    []Place  // the static quorum; empty if the node runs alone or Settings define one
	ClusterID string
	Settings  []string // key=value; the last value of a key counts
	Path      Path
}

// specs assigns addresses and directories to the nodes.
func (c Config) specs() ([]Spec, error) {
	places := c.Places
	if len(places) == 0 {
		var err error
		if places, err = Places(max(c.Nodes, 1)); err != nil {
			return nil, err
		}
	} else if c.Nodes != 0 && c.Nodes != len(places) {
		return nil, fmt.Errorf("testcluster: %d nodes, but %d places", c.Nodes, len(places))
	}
	voters, err := c.voters(places)
	if err != nil {
		return nil, err
	}
	var specs []Spec
	for _, at := range places {
		s := Spec{Place: at, Data: c.Dir, Voters: voters, ClusterID: c.ClusterID, Settings: slices.Clone(c.Settings)}
		if len(voters) > 0 {
			s.Data = filepath.Join(c.Dir, fmt.Sprint("n", at.ID))
		}
		for i := range c.Directories {
			s.LogDirs = append(s.LogDirs, filepath.Join(s.Data, fmt.Sprint("disk", i+1)))
		}
		s.Path = c.Path
		specs = append(specs, s)
	}
	if len(specs) > 1 && c.Path == Parallel {
		specs[len(specs)-1].Path = Inline
	}
	return specs, nil
}

func (c Config) voters(places []Place) (voters []Place, err error) {
	if len(c.Voters) == 0 && len(places) > 1 {
		return places, nil
	}
	for _, id := range c.Voters {
		i := slices.IndexFunc(places, func(p Place) bool { return p.ID == id })
		if i < 0 {
			return nil, fmt.Errorf("testcluster: voter %d is not one of the %d nodes", id, len(places))
		}
		voters = append(voters, places[i])
	}
	return voters, nil
}

// brokerOnly reports whether the node belongs to a cluster without being one of its voters.
func (s *Spec) brokerOnly() bool {
	return len(s.Voters) > 0 && !slices.ContainsFunc(s.Voters, func(v Place) bool { return v.ID == s.ID })
}

func (s *Spec) clusterID() string {
	if s.ClusterID == "" && len(s.Voters) > 0 {
		return ClusterID
	}
	return s.ClusterID
}

// AllSettings returns the generated settings, followed by Settings. Apache Kafka accepts them too.
func (s *Spec) AllSettings() []string {
	var all []string
	listeners := "listeners=PLAINTEXT://" + s.Clients
	if len(s.Voters) > 0 {
		all = append(all, fmt.Sprint("node.id=", s.ID), "controller.quorum.voters="+quorum(s.Voters),
			"controller.listener.names=CONTROLLER")
		if s.brokerOnly() {
			all = append(all, "process.roles=broker")
		} else {
			listeners += ",CONTROLLER://" + s.Controllers
		}
	}
	if len(s.LogDirs) > 0 {
		all = append(all, "log.dirs="+strings.Join(s.LogDirs, ","))
	}
	return slices.Concat(all, []string{listeners}, s.Settings)
}
