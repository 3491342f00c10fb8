package inject

import (
	"errors"
	"fmt"
	"strings"

	"odradek/core/cluster/metadata"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/disk/segment"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// firstBoot is the cluster.Membership of a dynamic quorum whose controllers keep the flags of their
// first start, as they do in a unit file or a manifest. The flags apply again after a wipe.
type firstBoot struct {
	w       *Injector
	initial []image.Voter  // the value of --initial-controllers, or nil if the first controller has --standalone
	disks   []oracle.Voter // for each node, its current metadata directory
	discard []bool         // for each node, whether its next start has --discard-metadata --accept-data-loss
}

// UseFirstBootFlags makes the quorum dynamic, if the scenario asks for that. Call it before the nodes start.
func (w *Injector) UseFirstBootFlags() {
	if w.Opt.FirstBoot == "" {
		return
	}
	f := &firstBoot{w: w, discard: make([]bool, len(w.Nodes))}
	w.firstBoot, w.Membership = f, f
	var first oracle.Voters
	for _, n := range w.Nodes {
		disk := oracle.Voter{ID: n.Self(), Directory: n.NewUUID()}
		switch f.disks = append(f.disks, disk); {
		case f.isStandaloneFounder(n):
			first = append(first, disk)
		case w.Opt.Nodes[n.ID].Voter && w.Opt.FirstBoot == scenario.InitialControllers:
			first = append(first, disk)
			f.initial = append(f.initial, image.Voter{ID: disk.ID, DirectoryID: disk.Directory, Max: image.KRaftDynamic,
				Endpoints: []image.VoterEndpoint{{Name: cluster.ListenerName(true), Host: n.Name, Port: 9093}}})
		}
	}
	w.Quorum.Changes(first)
	for _, disk := range f.disks {
		w.Quorum.Swapped(disk, nil)
	}
}

func (f *firstBoot) isStandaloneFounder(n *cluster.Node) bool {
	return f.w.Opt.FirstBoot == scenario.Standalone && n == f.w.Voters()[0]
}

// Identity implements cluster.Membership.
func (f *firstBoot) Identity(*cluster.Node, []string) []contract.KeyValue {
	var servers []string
	for _, v := range f.w.Voters() {
		servers = append(servers, v.Address(true))
	}
	return []contract.KeyValue{{Key: "controller.quorum.bootstrap.servers", Value: strings.Join(servers, ",")},
		{Key: "controller.quorum.voters"},
		{Key: "controller.quorum.auto.join.enable", Value: fmt.Sprint(f.initial == nil)}}
}

// Start implements cluster.Membership.
func (f *firstBoot) Start(n *cluster.Node) contract.QuorumStart {
	start := contract.QuorumStart{Joins: true, Founds: f.isStandaloneFounder(n), Standalone: f.isStandaloneFounder(n),
		AcceptsLoss: f.discard[n.ID]}
	f.discard[n.ID] = false
	return start
}

// Swaps implements cluster.Membership. The operator profile has no fault that calls it.
func (f *firstBoot) Swaps(*cluster.Node) bool { return true }

// onDiskWiped chooses the directory ID with which a wiped node will format its empty disk.
func (f *firstBoot) onDiskWiped(n *cluster.Node) {
	if f.initial == nil || !f.w.Opt.Nodes[n.ID].Voter {
		f.disks[n.ID].Directory = n.NewUUID()
		f.w.Quorum.Swapped(f.disks[n.ID], nil)
	}
	n.MayFork = f.isStandaloneFounder(n)
}

// prepare formats an empty disk according to the flags. If the node is down because it belonged to a second cluster,
// the operator follows its instructions and discards the metadata.
func (f *firstBoot) prepare(n *cluster.Node) {
	asAnotherProcess(n, func() error {
		dir := segment.OpenDir(n.Disk.Mount(), contract.MetadataDir)
		if n.ForkHalted {
			f.w.Note(n.Name, "operator: the node starts with --discard-metadata --accept-data-loss")
			n.Forked, n.CopiedFork, n.ForkHalted, f.discard[n.ID] = false, false, false, true
			return DiscardMetadata(n)
		}
		if _, err := dir.Identity(n.Self(), ""); !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
		var err error
		if f.initial != nil && f.w.Opt.Nodes[n.ID].Voter {
			err = dir.WriteFirstFile(metadata.FirstVoters(f.initial, scenario.WallBase))
		}
		return errors.Join(err, dir.WriteProperties(formats.Properties{ClusterID: f.w.Cluster, NodeID: n.Self(),
			DirectoryID: f.disks[n.ID].Directory}))
	})
}

// allVotersCurrent reports whether all controllers are voters with their current disks.
func (f *firstBoot) allVotersCurrent() bool {
	sets := f.w.Quorum.PossibleVoterSets()
	for _, v := range f.w.Voters() {
		if len(sets) > 1 || !sets[0].Has(f.disks[v.ID]) {
			return false
		}
	}
	return true
}
