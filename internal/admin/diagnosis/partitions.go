package diagnosis

import (
	"fmt"
	"slices"

	"odradek/internal/base/input/shell"
)

// outage is a set of offline partitions whose replicas are in the same state.
type outage struct {
	down, diskless, behind []int32
	names                  []string
}

func (d *diagnosis) offlinePartitions() {
	var outages []*outage
	byState := map[string]*outage{}
	for i := range d.Cluster.Partitions {
		p, o := &d.Cluster.Partitions[i], new(outage)
		if p.Leader >= 0 {
			continue
		}
		for _, id := range slices.Sorted(slices.Values(p.Replicas)) {
			switch {
			case d.Cluster.Addresses[id] == "":
				o.down = append(o.down, id)
			case slices.Contains(p.Offline, id):
				o.diskless = append(o.diskless, id)
			default:
				o.behind = append(o.behind, id)
			}
		}
		key := fmt.Sprint(o.down, o.diskless, o.behind)
		if byState[key] == nil {
			byState[key], outages = o, append(outages, o)
		}
		byState[key].names = append(byState[key].names, p.Name)
	}
	for _, o := range outages {
		d.outage(o)
	}
}

func (d *diagnosis) outage(o *outage) {
	happened, loss := "there is no leader for "+abbreviate(o.names), "ALL local records: these partitions restart empty"
	var options []Option
	if len(o.down) > 0 {
		happened += "; down: " + nodeNames(o.down)
		options = append(options, d.startReplicas(o.down))
	}
	if len(o.diskless) > 0 {
		happened += "; running, but the log directory has failed or was replaced: " + nodeNames(o.diskless)
	}
	if len(o.behind) > 0 {
		happened += "; running, but not known to have all records: " + nodeNames(o.behind)
		loss = "the acknowledged records that are missing on " + nodeNames(o.behind) + ", possibly all"
	}
	if len(o.diskless)+len(o.behind) > 0 {
		options = append(options,
			option("mount", "a running broker has a newer disk elsewhere", manual("restart it with that disk")),
			d.elect(o.names).losing(loss))
	}
	d.add("partitions-offline", "offline-partitions", happened,
		"the records on all remaining disks, while the partitions stay offline", options...)
}

func (d *diagnosis) startReplicas(down []int32) Option {
	start := option("start", "the stopped replicas have their current disks")
	for _, id := range down {
		start.Steps = append(start.Steps, d.start(id))
	}
	return start
}

func (d *diagnosis) elect(partitions []string) Option {
	const perCommand = 400 // Linux limits the command of sh -c or ssh to 128 KiB
	o := option("elect", "no better replica will return")
	for names := range slices.Chunk(partitions, perCommand) {
		o.Steps = append(o.Steps,
			d.named("elect the most complete running replica", "cluster elect "+acceptLoss, names...))
	}
	return o
}

// partitionOf returns the partition of a problem. If that is unknown, it records an unforeseen state and returns nil.
func (d *diagnosis) partitionOf(p *Problem) *Partition {
	i := slices.IndexFunc(d.Cluster.Partitions, func(q Partition) bool { return q.Name == p.Partition })
	if i < 0 {
		d.unforeseen(p.Text)
		return nil
	}
	return &d.Cluster.Partitions[i]
}

func (d *diagnosis) lostRecords(p *Problem) {
	part := d.partitionOf(p)
	if part == nil {
		return
	}
	restore := option("restore", "you have an intact copy of the partition's directory", stop(p.Node),
		manual("if only segment files are missing, copy those back; otherwise set the directory aside, and put the "+
			"copy in its place"), d.start(p.Node)).
		losing("the partition's records that are newer than the copy, unless another replica has them")
	options := []Option{restore}
	isRunning := func(id int32) bool { return d.Cluster.Addresses[id] != "" }
	if down := slices.DeleteFunc(slices.Clone(part.Replicas), isRunning); len(down) > 0 {
		options = slices.Insert(options, 0, d.startReplicas(down))
	}
	isSource := func(id int32) bool { return id != p.Node && !d.hasLostRecords(id, part) }
	switch {
	case slices.ContainsFunc(part.ISR, isSource) && len(p.Files) > 0:
		options = []Option{option("wait", "", manual("the broker copies the records from another replica"), d.wait())}
	case len(p.Files) > 0:
		options = append(options, option("accept", "no replica has the records",
			onNode(p.Node, "accept the loss", "touch", "--", p.Files[0])).
			losing("these offsets; fetches of them keep failing with CORRUPT_MESSAGE"),
			option("delete", "no replica has the records, and fetches must succeed or the ISR must grow again",
				manual("follow "+page+"#give-up-lost-offsets")).losing("these offsets, and usually all earlier ones"))
	case len(part.Replicas) == 1 && p.Directory != "":
		options = append(options, d.recreate(p, part))
	}
	d.add("records-lost", "data-corruption", p.Text, "the other offsets of this partition", options...)
}

// hasLostRecords reports whether a broker has reported lost offsets in its replica of a partition.
func (d *diagnosis) hasLostRecords(id int32, part *Partition) bool {
	return slices.ContainsFunc(d.Cluster.Problems, func(p Problem) bool {
		return p.Kind == "lost" && p.Node == id && p.Partition == part.Name
	})
}

// recreate gives an only replica a new directory. The broker then reports the missing offsets as lost.
func (d *diagnosis) recreate(p *Problem, part *Partition) Option {
	identify := onNode(p.Node, "write the topic ID", "printf", `version: 0\ntopic_id: %s\n`, part.TopicID)
	identify.Command += " > " + shell.Quote(p.Directory+"/partition.metadata")
	return option("recreate", "you have no copy", stop(p.Node),
		manual("if the directory exists and has a partition.metadata file, move it out of the log directory"),
		onNode(p.Node, "create the directory as the node's user", "mkdir", "-p", "--", p.Directory), identify,
		d.start(p.Node)).
		losing("the missing or moved records of " + part.Name + "; after a crash, their offsets can be reused")
}

func (d *diagnosis) divergedReplica(p *Problem) {
	part := d.partitionOf(p)
	if part == nil || part.Leader < 0 {
		return
	}
	follower := option("follower", "you keep the records of "+nodeName(p.Node)).
		losing("the records that were written to the leader since its restore")
	voters := len(d.Cluster.Voters)
	for _, id := range slices.Sorted(slices.Values(part.ISR)) {
		if id == p.Node {
			continue
		}
		follower.Steps = append(follower.Steps, stop(id))
		if slices.Contains(d.Cluster.Voters, id) {
			voters--
		}
	}
	if 2*voters <= len(d.Cluster.Voters) {
		follower.Steps = append(follower.Steps, manual("the election needs a quorum: until it is done, run the "+
			"stopped voters with process.roles=controller and only their controller listener"))
	}
	follower.Steps = append(follower.Steps, d.clientOf(d.Cluster.Addresses[p.Node],
		"get the election command, and run it before you start those brokers again", "cluster diagnose"))
	d.add("replicas-diverged", "resolve-diverged-replicas", p.Text,
		"both logs, until you choose one; first copy the records that you need from the other", follower,
		option("leader", "you keep the leader's records", stop(p.Node), d.start(p.Node, acceptLoss)).
			losing("the acknowledged records that only "+nodeName(p.Node)+" has, in all partitions"))
}
