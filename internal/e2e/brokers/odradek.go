package brokers

import (
	"path/filepath"

	"odradek/internal/testkit/testcluster"
)

// ClusterID is the cluster id that Apache Kafka is formatted with.
const ClusterID = testcluster.ClusterID

// StartOdradek runs a node of ours on an empty directory.
func StartOdradek(binary, dir string, set map[string]string) (*Broker, error) {
	n, err := testcluster.Process(binary, testcluster.Config{Dir: filepath.Join(dir, "data"), Settings: settings(set)})
	if err != nil {
		return nil, err
	}
	n.Name, n.WorkDir, n.Admin = "Odradek", dir, "" // without an admin listener
	b := &Broker{Node: n, Address: n.Clients}
	return b, b.Again()
}
