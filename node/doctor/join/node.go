package join

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"odradek/core/config"
	"odradek/core/properties"
	"odradek/node/doctor"
	"odradek/node/settings"
)

// Node is the node that is to take part, as its configuration has it.
type Node struct {
	Config  *config.Node // without what is refused; nil: nothing can be said of it
	Given   *settings.Settings
	Refused []doctor.Finding
	Dirs    []Dir
}

// Dir is what a log directory says of its owner.
type Dir struct {
	Path            string
	Cluster, NodeID string // empty: it is new
	Err             error
}

// The keys that name the controllers: of a static quorum, and of a dynamic one.
const (
	votersKey  = "controller.quorum.voters"
	serversKey = "controller.quorum.bootstrap.servers"
)

// ReadNode reads the configuration. What serve would refuse is taken out, key by key, so that all of it
// is told at once. An error is a mistake of another kind. data is the directory where log.dirs names none.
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
		about := new(config.KeyError)
		if !errors.As(err, &about) {
			return nil, err
		}
		origin := given.Origin(about.Key)
		if about.Key == votersKey && origin == "" && len(r.Voters) > 0 {
			given.Given = append(given.Given, settings.Given{Entry: config.Entry{Key: votersKey, Value: r.voters()},
				Origin: ofCluster})
			continue // the comparison of voters tells of it
		}
		n.Refused = append(n.Refused, wrong("settings", correct(about.Key, origin), "%v", err))
		if origin == "" || origin == ofCluster { // there is nothing to take out
			return n, nil
		}
		n.without(about.Key)
	}
	return n, nil
}

// ofCluster is the origin of what the cluster says and the configuration does not.
const ofCluster = "the cluster"

func (n *Node) without(key string) {
	kept := n.Given.Given[:0:0]
	for _, g := range n.Given.Given {
		if g.Key != key {
			kept = append(kept, g)
		}
	}
	n.Given.Given = kept
}

// correct is what to type about a key that is refused.
func correct(key, origin string) string {
	if file, line, ok := cutLine(origin); ok {
		return fmt.Sprintf("sed -n %sp %s    # correct this line in a copy for Odradek, and keep the original for a "+
			"rollback to Kafka",
			line, file)
	}
	return "odradek config show --given --origin | grep " + config.Legible(key)
}

// cutLine takes the origin of an entry apart, where that is a line of a file.
func cutLine(origin string) (file, line string, ok bool) {
	i := strings.LastIndexByte(origin, ':')
	if i < 0 {
		return "", "", false
	}
	return origin[:i], origin[i+1:], true
}

// propertiesMax is far above what a meta.properties has.
const propertiesMax = 64 << 10

// readDir reads whose a log directory is.
func readDir(path string) Dir {
	d := Dir{Path: path}
	name := filepath.Join(path, "meta.properties")
	info, err := os.Stat(name)
	if errors.Is(err, os.ErrNotExist) {
		return d
	}
	if err == nil && info.Size() > propertiesMax {
		err = fmt.Errorf("%s is larger than %d bytes", name, propertiesMax)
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
