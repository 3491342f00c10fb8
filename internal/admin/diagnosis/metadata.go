package diagnosis

import (
	"slices"

	"odradek/core/evidence"
)

const (
	restoredSection = "restored-or-wiped-controllers"
	laterMetadata   = "later changes to topics, configuration and ACLs; the partitions of later topics become " +
		"*-stray directories"
)

// metadata diagnoses the metadata log of the examined node.
func (d *diagnosis) metadata() {
	n := d.Node
	switch name := nodeName(n.ID); {
	case n.Conflict == evidence.Diverged:
		d.add("metadata-diverged", restoredSection, name+" has committed metadata that the active controller lacks",
			"its metadata and its records, because it does not follow that controller",
			option("keep", "a controller's disk with the newer metadata still exists",
				manual("stop the restored or wiped controllers, and run this command on each of them")),
			option("follow", "you continue with the active controller's metadata", d.whileStopped(
				manual("stop all other nodes that have this finding"),
				d.start(n.ID, discard))...).losing(laterMetadata))
	case n.Conflict == evidence.Forked:
		d.outdatedMetadata(name + " started from a backup or an empty disk, and another node has newer metadata")
	case n.Conflict == evidence.Behind && !d.hasQuorum():
		d.outdatedMetadata(name + " was restored or wiped, and does not vote until it has caught up")
	case n.Conflict == evidence.Discarded && n.isOnlyVoter():
		d.unforeseen("the only controller has discarded its metadata; its error at startup explains how to undo that")
	case n.Conflict == evidence.Discarded, n.Metadata == MetadataIntact:
	case n.Metadata != MetadataOlder || n.isOnlyVoter(): // any other node catches up
		d.outdatedMetadata("the metadata log of " + name + " is " + string(n.Metadata))
	}
}

func (n *Node) isOnlyVoter() bool { return slices.Equal(n.Voters, []int32{n.ID}) }

func (d *diagnosis) outdatedMetadata(happened string) {
	n := d.Node
	options := []Option{option("mount", "the node's newest disk still exists",
		d.whileStopped(manual("mount that disk in place of "+n.Dirs[0].Path), d.start(n.ID))...)}
	if n.Conflict == evidence.Behind {
		options = append(options, option("wait", "a majority of the controllers have their current disks",
			manual("start them and this node, and wait until it logs votes-again")))
	}
	// The only voter of a dynamic quorum may be a wiped controller that has started a second cluster.
	if !n.isOnlyVoter() || n.InitialVoters != "" && n.Conflict == evidence.Forked {
		flags := []string{discard, acceptLoss}
		if n.Metadata == MetadataMissing && n.Conflict == evidence.NoConflict {
			flags = flags[:1]
		}
		others := d.start(anyNode, discard, acceptLoss)
		others.Text = "if you stopped other controllers, start each once with these flags"
		options = append(options, option("copy", "another controller has the current metadata", d.whileStopped(
			manual("leave that controller running, and stop all restored or wiped controllers"),
			d.start(n.ID, flags...), others)...).
			losing("metadata changes that only this node has; its log is set aside"))
	}
	switch {
	case d.hasQuorum():
	case n.Metadata == MetadataMissing || n.Metadata == MetadataCorrupt:
		options = append(options, option("file-backup", "only a backup of the metadata is left",
			manual("move the metadata log aside, and restore it from the backup"),
			d.examine(n.ID)).losing(laterMetadata))
	default:
		options = append(options, option("older", "this node was restored, and no controller has newer metadata",
			d.whileStopped(d.start(n.ID, acceptLoss), d.examine(anyNode))...).losing(laterMetadata))
	}
	d.add("metadata-outdated", restoredSection, happened, "the records, and the metadata on the other nodes",
		options...)
}

// survivor diagnoses a running voter whose cluster has no controller, or does not respond.
func (d *diagnosis) survivor() {
	n := d.Node
	others := slices.DeleteFunc(slices.Clone(n.Voters), func(id int32) bool { return id == n.ID })
	if len(others) == 0 || len(others) == len(n.Voters) {
		return
	}
	options := []Option{option("start", "other voters still have their disks",
		manual("start "+nodeNames(others)+", or repair the network between them"))}
	state := "no broker reports an active controller"
	if d.Cluster == nil {
		state, options = "it is unknown whether it has a quorum", slices.Insert(options, 0, reconnect())
	}
	switch {
	case n.Conflict != evidence.NoConflict: // this node does not have the metadata
	case len(others) > 2:
		d.unforeseen("a quorum of more than three voters may have lost its majority")
	default:
		flags := []string{"--cluster-id", n.ClusterID, acceptLoss}
		if n.InitialVoters != "" {
			flags = append(flags, "--initial-controllers", n.InitialVoters)
		}
		options = append(options, option("rebuild", "the disks of "+nodeNames(others)+" are permanently lost",
			manual("leave "+nodeName(n.ID)+" running, and give "+nodeName(others[0])+" an empty disk"),
			d.start(others[0], flags...)).losing("metadata changes that only the lost voters had stored"))
	}
	d.add("quorum-lost", "quorum-lost", nodeName(n.ID)+" is running, but "+state,
		"the metadata and the records on this node", options...)
}
