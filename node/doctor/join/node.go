package join

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"odradek/core/base/properties"
	"odradek/core/config"
	"odradek/node/doctor"
	"odradek/node/settings"
)

// Node is the joining node, as its configuration describes it.
type Node struct {
	Config  *config.Node // without the rejected properties; nil if it cannot be parsed
	Given   *settings.Settings
	Refused []doctor.Finding
	Dirs    []Dir
}

// Dir is a log directory, with the cluster ID and node ID from its meta.properties.
type Dir struct {
	Path            string
	Cluster, NodeID string // empty for a new directory
	Err             error
}

// The keys that list the controllers of a static and of a dynamic quorum.
const (
	votersKey  = "controller.quorum.voters"
	serversKey = "controller.quorum.bootstrap.servers"
)

// ReadNode reads the node's configuration. It removes each property that serve would reject and tries again, so that
// one run reports all of them. It returns an error only for other failures. data is the log directory if log.dirs is
// not set.
func ReadNode(given *settings.Settings, data string, r *Running) (*Node, error) {
	n := &Node{Given: given}
	for range len(given.Given) + 2 {
		cfg, err := given.Parse()
		if err == nil {
			settings.ResolveDirs(cfg, data)
			n.Config = cfg
			for _, dir := range cfg.Directories() {
				n.Dirs = append(n.Dirs, readDir(dir))
			}
			return n, nil
		}
		keyErr := new(config.KeyError)
		if !errors.As(err, &keyErr) {
			return nil, err
		}
		origin := given.Origin(keyErr.Key)
		if keyErr.Key == votersKey && origin == "" && len(r.Voters) > 0 {
			given.Given = append(given.Given, settings.Given{Entry: config.Entry{Key: votersKey, Value: r.voters()},
				Origin: originCluster})
			continue // checkQuorum reports the missing key.
		}
		n.Refused = append(n.Refused, failed("settings", fixCommand(keyErr.Key, origin), "%v", err))
		if origin == "" || origin == originCluster { // There is no property to remove.
			return n, nil
		}
		n.removeProperty(keyErr.Key)
	}
	return n, nil
}

// originCluster is the origin of a value that comes from the cluster, not from the configuration.
const originCluster = "the cluster"

func (n *Node) removeProperty(key string) {
	kept := n.Given.Given[:0:0]
	for _, g := range n.Given.Given {
		if g.Key != key {
			kept = append(kept, g)
		}
	}
	n.Given.Given = kept
}

// fixCommand returns the command to suggest for a rejected key.
func fixCommand(key, origin string) string {
	if file, line, ok := cutLine(origin); ok {
		return fmt.Sprintf("sed -n %sp %s    # correct this line in a copy for Odradek, and keep the original for a "+
			"rollback to Kafka",
			line, file)
	}
	return "odradek config show --given --origin | grep " + config.Legible(key)
}

// cutLine splits an origin of the form file:line.
func cutLine(origin string) (file, line string, ok bool) {
	i := strings.LastIndexByte(origin, ':')
	if i < 0 {
		return "", "", false
	}
	return origin[:i], origin[i+1:], true
}

// maxPropertiesBytes is far above the size of any meta.properties.
const maxPropertiesBytes = 64 << 10

// readDir reads the cluster ID and node ID of a log directory.
func readDir(path string) Dir {
	d := Dir{Path: path}
	name := filepath.Join(path, "meta.properties")
	info, err := os.Stat(name)
	if errors.Is(err, os.ErrNotExist) {
		return d
	}
	if err == nil && info.Size() > maxPropertiesBytes {
		err = fmt.Errorf("%s is larger than %d bytes", name, maxPropertiesBytes)
	}
	var text []byte
	if err == nil {
		text, err = os.ReadFile(name)
	}
	if err == nil {
		var list []properties.Property
		if list, err = properties.Parse(string(text)); err == nil {
			for _, p := range list {
				switch p.Key {
				case "cluster.id":
					d.Cluster = p.Value
				case "node.id", "broker.id":
					d.NodeID = p.Value
				}
			}
			return d
		}
	}
	d.Err = err
	return d
}
