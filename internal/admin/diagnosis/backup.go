package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
)

// backup diagnoses a deleted topic or a lost cluster.
func (d *diagnosis) backup() {
	const section = "deleted-topic-or-lost-cluster"
	b := d.Backup
	safe := fmt.Sprintf("restore point %d, taken at %s", b.Point, b.Time)
	loss := "the records that were written after " + b.Time
	list := onNode(anyNode, "", append([]string{"odradek", "backup", "list"}, b.Flags...)...)
	list.Text = "list the restore points"
	switch {
	case b.Failure != "":
		d.add("no-restore-point", section, b.Failure, "unknown", option("list", "", list))
	case d.Cluster == nil:
		d.add("cluster-lost", section, "a backup exists, but no cluster was found to restore it into", safe,
			option("new-cluster", "the disks of all nodes are lost", d.newCluster()...).losing(loss))
	case b.Exists && b.Topic == "":
		d.notice("backup-found", section, "the cluster has topics, and a restore overwrites none", safe,
			option("topic", "a topic is missing", manual("repeat this command with --topic NAME")))
	case b.Exists && b.EarlierPoint != 0: // a notice, because a completed restore has the same result
		d.notice("topic-recreated", section, "topic "+b.Topic+" was deleted, and then created again or restored",
			fmt.Sprintf("the deleted topic in restore point %d, until that point expires", b.EarlierPoint),
			d.restoreEarlier("--topic", b.Topic+"="+b.Topic+"-restored"))
	case b.Exists:
		d.notice("topic-exists", section, "topic "+b.Topic+" exists, and a restore does not overwrite it", safe,
			option("copy", "you need the topic as it was at TIME",
				append([]Step{list}, d.restore("--at", "TIME", "--topic", b.Topic+"="+b.Topic+"-restored")...)...))
	default:
		kind, happened, flags := "cluster-empty", "the cluster has no topics", []string{"--point", fmt.Sprint(b.Point)}
		if b.Topic != "" {
			kind, happened = "topic-deleted", "topic "+b.Topic+" does not exist"
			flags = append(flags, "--topic", b.Topic, "--offsets")
		}
		when := ""
		if b.Damaged {
			when, flags = "you cannot put the damaged objects back", append(flags, "--allow-loss")
			safe, loss = "the intact part of "+safe, loss+", and the damaged offsets that the dry run lists"
		}
		options := []Option{option("restore", when, d.restore(flags...)...).losing(loss)}
		if b.EarlierPoint != 0 {
			happened += "; it was deleted, created again, and deleted again"
			options[0].When = cmp.Or(when, "you need the later topic")
			options = slices.Insert(options, 0, d.restoreEarlier("--topic", b.Topic, "--offsets"))
		}
		d.add(kind, section, happened, safe, options...)
	}
}

// restoreEarlier restores a topic whose name was used again, which clients with automatic topic creation do at once.
func (d *diagnosis) restoreEarlier(flags ...string) Option {
	b := d.Backup
	return option("earlier", "you need the topic that was deleted soon after "+b.EarlierTime,
		d.restore(append(flags, "--point", fmt.Sprint(b.EarlierPoint))...)...).
		losing("the records that were written to that topic after " + b.EarlierTime)
}

func (d *diagnosis) newCluster() []Step {
	start := manual("start an empty cluster with the old tier.url, key file and topic defaults")
	if d.Node != nil && d.Node.isOnlyVoter() {
		start = d.start(d.Node.ID)
	}
	return []Step{manual("stop all clients, and keep the old cluster down"), start,
		d.client("get the restore command", "cluster diagnose", d.Backup.Flags...)}
}

func (d *diagnosis) restore(flags ...string) []Step {
	flags = slices.Concat(d.Backup.Flags, flags)
	return []Step{d.client("read the warnings", "restore --dry-run", flags...),
		d.client("restore", "restore", flags...)}
}
