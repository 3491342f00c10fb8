package runtime

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/cluster/metadata"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/disk/segment"
	"odradek/disk/vfs"
)

// Quorum holds the command-line options for how a node takes part in the metadata quorum. Leaves and Discards apply
// at every start, and AcceptsLoss to one recovery. The others apply only to new log directories.
type Quorum struct {
	Standalone bool          // start a dynamic quorum as its first voter
	First      bool          // like Standalone, unless a bootstrap server reports an existing quorum
	Initial    []image.Voter // the initial voters, including this node
	Replaces   bool          // replace the lost disk of a static voter
	Joins      bool          // never start a quorum, even if no other controller is found
	Leaves     bool          // Stop removes the node from the voters

	AcceptsLoss bool // vote, lead and truncate even if that can lose committed data
	Discards    bool // discard the local metadata log if it conflicts with the cluster's
}

// planQuorum decides whether this controller forms a quorum on its own. It does not if the configuration lists other
// controllers, because each of them would then start its own cluster.
func (n *Node) planQuorum(given *Quorum, entries []config.Entry, boot *contract.Boot) error {
	others := n.cfg.OtherControllers(entries, isThisHost)
	boot.Quorum = contract.QuorumStart{Joins: len(others) > 0 || len(given.Initial) > 1,
		Founds: given.First || given.Standalone, Standalone: given.Standalone, Leaves: given.Leaves, AwaitsAll: true}
	boot.Quorum.Joins = boot.Quorum.Joins || given.Joins && n.cfg.Controller && !n.cfg.Quorum.Static
	if boot.ClusterID != "" {
		return n.checkSingleNodeData(others)
	}
	switch static := n.cfg.Quorum.Static; {
	case static && (given.Standalone || given.First || given.Initial != nil):
		return errors.New("controller.quorum.voters configures a static quorum, but --standalone, --first-voter and " +
			"--initial-controllers need a dynamic one; list the controllers in controller.quorum.bootstrap.servers " +
			"instead")
	case given.Replaces && n.cfg.Controller && !boot.Quorum.Joins && len(n.cfg.Quorum.Voters) < 2:
		return errors.New("--replace: this node is the only voter, so no other controller has the metadata; restore " +
			"its log directory from a backup")
	case len(others) > 0 && len(n.cfg.Quorum.Bootstrap) == 0:
		return config.BadServer(others[0])
	case (boot.Quorum.Joins || given.Standalone || given.Initial != nil) && len(n.cfg.Controllers) == 0:
		return errors.New("a voter of a dynamic quorum needs a controller listener; add one such as " +
			"CONTROLLER://HOST:9093 to listeners, and its name to controller.listener.names")
	}
	return nil
}

// checkSingleNodeData rejects the directory of a single-node cluster if the configuration lists other controllers. The
// node would elect itself, and serve its own topics apart from their quorum.
func (n *Node) checkSingleNodeData(others []string) error {
	d := n.dirs[contract.MetadataDir]
	// Recovery reports a file that is unreadable or corrupt.
	text, _ := segment.OpenDir(d.fs, contract.MetadataDir).ReadSlot(contract.QuorumStateSlot.Name)
	state, _ := image.ParseQuorumState(text)
	if len(others) == 0 || !slices.Equal(state.Voters, []record.NodeID{n.cfg.NodeID}) {
		return nil
	}
	return fmt.Errorf("%s belongs to a single-node cluster, but controller.quorum.bootstrap.servers lists other "+
		"controllers (%s). To join them, start with empty log directories. To grow this cluster, remove them from "+
		"the list until you have run odradek cluster features upgrade kraft.version=1", d.path,
		strings.Join(others, ", "))
}

// startsCluster reports whether a new node starts a cluster on its own.
func (n *Node) startsCluster(boot *contract.Boot) bool {
	return n.cfg.Alone() && (!boot.Quorum.Joins || boot.Quorum.Standalone)
}

// formatQuorum writes the initial contents of the metadata directory, and returns the directory ID. It runs before
// meta.properties is written, so that an interrupted format never leaves a formatted directory without them.
func (n *Node) formatQuorum(dir *segment.Dir, given *Quorum) (record.UUID, error) {
	if i := slices.IndexFunc(given.Initial, func(v image.Voter) bool { return v.ID == n.cfg.NodeID }); i >= 0 {
		if err := dir.WriteFirstFile(metadata.FirstVoters(given.Initial, n.wall())); err != nil {
			return record.UUID{}, err
		}
		return given.Initial[i].DirectoryID, nil
	}
	if !given.Replaces || !n.cfg.Controller {
		return newUUID(), nil
	}
	text := "This directory replaces a lost one. The node removes this file and starts to vote when it has caught up.\n"
	return newUUID(), dir.WriteFirstFile(contract.Store{Slot: contract.ReplacesSlot, Bytes: []byte(text)})
}

// readQuorum reads the quorum state files next to the metadata log.
func (n *Node) readQuorum(dir *segment.Dir, boot *contract.Boot) (err error) {
	boot.QuorumState, err = dir.ReadSlot(contract.QuorumStateSlot.Name)
	if err != nil && !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	_, err = dir.ReadSlot(contract.ReplacesSlot.Name)
	if boot.Quorum.Replaces = err == nil; errors.Is(err, vfs.ErrNotExist) {
		return nil
	}
	return err
}

// publishVoters publishes the voter IDs for readers that cannot wait for the core. Only the goroutine that runs the
// core calls it.
func (n *Node) publishVoters() {
	ids := n.core.VoterIDs()
	if known := n.voters.Load(); known == nil || !slices.Equal(*known, ids) {
		kept := ids
		n.voters.Store(&kept)
	}
}
