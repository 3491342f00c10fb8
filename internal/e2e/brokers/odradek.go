package brokers

import (
	"path/filepath"

	"odradek/internal/testcluster"
)

// ClusterID is the cluster id that Apache Kafka is formatted with.
const ClusterID = testcluster.ClusterID

// StartOdradek runs a node of ours on an empty directory.
func StartOdradek(binary, dir string, set map[string]string) (*Broker, error) {
	b := &Broker{Address: FreeAddress()}
	b.Name = "Odradek"
	at := testcluster.Place{Clients: b.Address} // without an admin listener
	args := at.Serve(filepath.Join(dir, "data"), nil, settings(set)...)
	return b, b.run(dir, append([]string{binary}, args...)...)
}
