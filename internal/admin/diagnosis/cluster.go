package diagnosis

import (
	"fmt"
	"slices"

	"odradek/internal/base/input/shell"
)

// ordinaryKinds are the health problems that need no recovery, and cast no doubt on the other facts.
var ordinaryKinds = []string{"backup", "behind", "certificate", "clock", "connection-memory", "cordoned", "demoted",
	"disk-wait", "dynamic-config", "group-deny", "group-memory", "group-source", "healing", "moves", "peer-wait",
	"producer-state", "racks", "refused", "throttles", "withdrawn"}

// cluster diagnoses the problems that the brokers report.
func (d *diagnosis) cluster() {
	c := d.Cluster
	if c.NoController { // The metadata may be outdated, so it justifies no other finding.
		if !d.has("quorum-lost") {
			d.add("no-controller", "quorum-lost", "the brokers reach no active controller whose metadata they accept",
				"the records; partitions with a running leader stay readable",
				option("start", "the controllers still have their disks", manual("start them, or repair the network")),
				option("examine", "disks were lost or restored, or a controller does not start", d.examine(anyNode)))
		}
		return
	}
	var ordinary []*Problem
	for i := range c.Problems {
		switch p := &c.Problems[i]; {
		case p.Kind == "inodes":
			d.inodes(p)
		case p.Kind == "overloaded":
			d.notice("degraded", "run-a-diagnosis", p.Text, "the stored records", d.overloadedBroker(p)...)
		case p.Notice && (p.Kind == "dir" || p.Kind == "setting" || isWait(p)):
			d.notice("degraded", "run-a-diagnosis", p.Text, "the stored records",
				option("inspect", "", append(loadSteps(p), manual("see "+p.Next))...))
		case d.nodeProblem(p), d.storeProblem(p), d.tableProblem(p), p.Kind == "unled", p.Notice:
		case slices.Contains(ordinaryKinds, p.Kind):
			ordinary = append(ordinary, p)
		default:
			d.unforeseen(p.Text)
		}
	}
	d.offlinePartitions()
	if len(d.problems) == 0 && d.reports("deletions-paused") {
		d.pausedDeletions()
	}
	for _, p := range ordinary {
		d.degraded(p)
	}
}

func (d *diagnosis) reports(kind string) bool {
	return slices.ContainsFunc(d.Cluster.Problems, func(p Problem) bool { return p.Kind == kind })
}

// nodeProblem diagnoses a problem of one node. It returns false for other kinds.
func (d *diagnosis) nodeProblem(p *Problem) bool {
	switch id := p.Node; {
	case p.Kind == "broker", p.Kind == "controller", p.Kind == "behind" && d.Cluster.Addresses[id] == "":
		d.nodeDown(p)
	case p.Kind == ReplacedVoter:
		d.add("voter-replaced", "controller-cannot-vote", p.Text, "the metadata, which a majority has",
			option("replace", "", d.client("make its new disk a voter", "quorum replace", fmt.Sprint(id))))
	case p.Kind == FailedDisk:
		d.failedDisk(p.Text, func(fix Step) []Step { return []Step{stop(id), fix, d.start(id)} })
	case p.Kind == "dir":
		d.fullDisk(p)
	case p.Kind == "journal":
		d.keptJournal(p)
	case p.Kind == "hole":
		d.add("hole", "recover-truncated-records", p.Text, "the batches behind the hole, in a *.truncated file",
			option("wait", "another broker leads the partition, and this one has not restarted again", d.wait()),
			option("accept", "you have copied the records that you need",
				onNode(p.Node, "remove the marker", append([]string{"rm", "--"}, p.Files...)...)).
				losing("the records in the hole"))
	case p.Kind == "lost":
		d.lostRecords(p)
	case p.Kind == "keeps":
		d.divergedReplica(p)
	case p.Kind == "truncated":
		d.notice("truncated", "recover-truncated-records", p.Text, "up to 64 MiB of them, in *.truncated files",
			option("examine", "you need these records", d.examine(id)))
	default:
		return false
	}
	return true
}

// failedDisk records a failed log directory. around adds the steps before and after the work on the disk.
func (d *diagnosis) failedDisk(happened string, around func(fix Step) []Step) {
	d.add("disk-failed", "disk-failure", happened, "the other log directories, and the replicas on other brokers",
		option("repair", "the disk still has its files", around(manual("repair the disk, or mount it again"))...),
		option("replace", "the disk is broken",
			around(manual("set the disk aside, and mount an empty one at the same path"))...).
			losing("the records on that disk that no other replica has"))
}

func (d *diagnosis) fullDisk(p *Problem) {
	choose := d.client("choose a TOPIC among the largest replicas", "broker dirs --replicas", fmt.Sprint(p.Node))
	d.add("disk-full", "disk-full", p.Text, "all records; the broker resumes without a restart",
		option("enlarge", "you can add space", manual("enlarge the disk, or delete files of other programs"), d.wait()),
		option("move", "another disk or broker has space",
			manual("follow docs/operations/scaling.md#move-replicas-off-a-nearly-full-disk")),
		option("shorten", "you can do without a topic's older records", choose,
			d.client("keep only a DURATION, such as 12h", "topic alter TOPIC -c retention.ms=DURATION")).
			losing("the older records of that topic, within five minutes"),
		option("delete", "you can do without a topic", choose, d.client("delete it", "topic delete TOPIC")).
			losing("all records of that topic"))
}

// inodes offers no option that deletes records. A deletion can itself need a new file, and the largest topic need not
// have the most files.
func (d *diagnosis) inodes(p *Problem) {
	var count []Step
	for _, dir := range p.Files {
		s := onNode(p.Node, "list the directories of this file system that have the most files")
		s.Command = `du --inodes -x -S "$(stat -c %m -- ` + shell.Quote(dir) + `)" | sort -n | tail`
		count = append(count, s)
	}
	options := []Option{
		option("free", "other programs have files there", append(count,
			manual("delete or move their files, but none in a log directory"), d.wait())...),
		option("enlarge", "you can add inodes", manual("enlarge the file system, which adds inodes on ext4 and XFS, "+
			"or copy the stopped node's log directory to a file system with more inodes"), d.wait())}
	if !p.Notice {
		d.add("out-of-inodes", "out-of-inodes", p.Text, "all records; the node resumes without a restart", options...)
		return
	}
	d.notice("out-of-inodes", "out-of-inodes", p.Text, "all records", append(options,
		option("segments", "a TOPIC has most of the files", append(slices.Clone(count), d.client(
			"let it create fewer segments", "topic alter TOPIC -c segment.bytes=1GiB -c segment.ms=7d"))...))...)
}

func (d *diagnosis) nodeDown(p *Problem) {
	id := p.Node
	options := []Option{
		option("start", "the node is stopped", manual(fmt.Sprintf("start it as you usually do, for example with "+
			"systemctl start odradek, or with odradek cluster start %d in a local cluster", id)), d.wait()),
		option("examine", "the node runs or does not start, or you replace its machine",
			manual("if the node is running, its /readyz?verbose names a hung disk; otherwise check its network and "+
				"max.connections; if the machine is lost, set up another with the same configuration"), d.examine(id))}
	retire := d.retire(id, nodeName(id)+" is permanently lost, and you continue without it")
	if d.isLocal(id) {
		if !d.Node.Running {
			return // its files have the better finding
		}
		options = []Option{
			option("wait", "", manual("the node is running: read its log, and check its disk and network"), d.wait())}
		retire = nil
	}
	d.add("node-down", "broker-down", p.Text,
		"only partitions with an in-sync replica on another node; the others need this node's disks, so keep them",
		append(options, retire...)...)
}

// pausedDeletions is the last finding of a recovery, because retention may delete what an earlier step needs.
func (d *diagnosis) pausedDeletions() {
	steps := []Step{manual("repeat lost changes to retention and cleanup.policy, and lost promotions of mirrors")}
	if d.Cluster.Store.URL != "" {
		steps = append(steps, d.claim()...)
	}
	for i := range d.Cluster.Problems {
		if p := &d.Cluster.Problems[i]; p.Kind == "deletions-paused" {
			steps = append(steps, d.wait(), stop(p.Node), d.start(p.Node))
		}
	}
	steps = append(steps, d.wait(), manual("restart any dedicated controller that still runs with "+acceptLoss),
		d.client("resume deletions", "config alter --brokers --delete log.deletion.paused"))
	d.add("deletions-paused", "resume-retention-and-compaction", "retention and compaction are paused",
		"all records, but the disks fill up",
		option("resume", "", steps...).losing("the records that the current retention and cleanup.policy remove"))
}
