package formats

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"odradek/core/base/properties"
	"odradek/core/record"
)

// PropertiesFile and LockFile are in the root of a log directory.
const (
	PropertiesFile = "meta.properties"
	LockFile       = ".lock"
)

// Properties is the content of meta.properties, which identifies a log directory and the node and cluster that own it.
type Properties struct {
	ClusterID   string
	NodeID      record.NodeID
	DirectoryID record.UUID
}

// Format returns the text of the file.
func (p Properties) Format() []byte {
	return []byte("#\nversion=1\ncluster.id=" + properties.Escape(p.ClusterID) + "\nnode.id=" +
		strconv.Itoa(int(p.NodeID)) +
		"\ndirectory.id=" + p.DirectoryID.String() + "\n")
}

// ParseProperties parses the file in Kafka's format. It ignores unknown keys.
func ParseProperties(text []byte) (Properties, error) {
	entries, err := properties.Parse(string(text))
	if err != nil {
		return Properties{}, err
	}
	values := map[string]string{}
	for _, e := range entries {
		values[e.Key] = e.Value
	}
	if values["version"] != "1" {
		return Properties{}, fmt.Errorf("unsupported version %q, expected 1: reformat the directory, or open it with "+
			"the Kafka release that wrote it", values["version"])
	}
	p := Properties{ClusterID: values["cluster.id"]}
	node, err := strconv.ParseInt(values["node.id"], 10, 32)
	if err != nil || node < 0 {
		return p, fmt.Errorf("invalid node.id %q: expected a non-negative integer", values["node.id"])
	}
	p.NodeID = record.NodeID(node)
	if p.ClusterID == "" {
		return p, errors.New("cluster.id is missing")
	}
	if id, ok := values["directory.id"]; ok {
		if p.DirectoryID, err = record.ParseUUID(id); err != nil {
			return p, fmt.Errorf("directory.id: %w", err)
		}
	}
	return p, nil
}

// Belongs returns an error if the directory belongs to another node or cluster. cluster is the cluster ID of the node's
// other directories, or empty if none of them has one.
func (p *Properties) Belongs(node record.NodeID, cluster string) error {
	switch {
	case p.NodeID != node:
		return fmt.Errorf("%s: the directory belongs to node %d, but this is node %d: set node.id=%d or use a "+
			"different directory", PropertiesFile, p.NodeID, node, p.NodeID)
	case cluster != "" && p.ClusterID != cluster:
		return fmt.Errorf("%s: the directory belongs to cluster %s, but another log directory belongs to cluster %s: "+
			"all log directories must belong to the same cluster", PropertiesFile, p.ClusterID, cluster)
	}
	return nil
}

// BrokerEpoch parses the file that Kafka's CleanShutdownFileHandler writes. It returns -1 if the file has no valid
// epoch, as with the empty marker files of older releases.
func BrokerEpoch(text []byte) int64 {
	_, rest, _ := strings.Cut(string(text), `"brokerEpoch":`)
	digits := strings.TrimLeft(rest, " ")
	if i := strings.IndexAny(digits, ",} \n"); i >= 0 {
		digits = digits[:i]
	}
	epoch, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || epoch < 0 {
		return -1
	}
	return epoch
}
