package diagnosis

import (
	"fmt"
	"strings"
)

const (
	claimSection  = "object-store-is-blocked"
	damageSection = "missing-or-corrupt-objects"
	heldSection   = "a-restore-point-does-not-expire"
	storeIsSafe   = "the objects and the local records; the brokers delete no object"
)

// storeProblem diagnoses a problem of the object store or of a mirror. It returns false for other kinds.
func (d *diagnosis) storeProblem(p *Problem) bool {
	switch p.Kind {
	case "store-conflict":
		d.add(p.Kind, claimSection, p.Text, storeIsSafe,
			option("restored", "you restored this cluster or its metadata", append([]Step{manual("keep the producers " +
				"stopped, and repeat lost changes to retention, remote.storage.enable and partition counts")},
				d.claim()...)...),
			option("clone", "a clone has run, and this is the original",
				append([]Step{manual("stop the clone permanently")}, d.claim("--keep-log-end")...)...))
	case "store":
		d.storeFailure(p)
	case "store-damage":
		d.storeDamage(p)
	case "store-kept":
		d.notice("objects-kept", "kept-objects", p.Text, "these objects, until you delete them",
			option("delete", "you no longer need them", d.confirmed("tier delete-kept", p.Subject)...).
				losing("the records that are only in these objects"))
	case "backup-damaged":
		if !d.reports("store-damage") {
			d.add(p.Kind, damageSection, p.Text, "the records on the brokers",
				option("verify", "", d.client("repair the backup", "tier verify")))
		}
	case "restore":
		d.notice("restoring", "deleted-topic-or-lost-cluster", p.Text, "the backup, which a restore only reads",
			option("continue", "odradek restore was interrupted", manual("run the same command again")))
	case "mirror":
		d.add("mirror-failing", "site-is-unavailable", p.Text, "the records that the mirror has copied",
			option("repair", "the source cluster runs, or will return",
				d.named("find the cause", "mirror status", p.Subject)),
			option("failover", "the source cluster is lost",
				d.named("check the recovery point", "mirror failover --dry-run", p.Subject),
				d.named("make the topics writable", "mirror failover --yes", p.Subject),
				manual("restart the clients with this cluster's address"),
				d.named("delete the mirror, which keeps its topics", "mirror delete", p.Subject)).
				losing("the records that were not yet mirrored, and open transactions"))
	default:
		return false
	}
	return true
}

func (d *diagnosis) claim(flags ...string) []Step {
	return []Step{d.client("compare the store with the metadata", "tier claim --dry-run", flags...),
		d.client("claim the store", "tier claim", flags...)}
}

func (d *diagnosis) storeFailure(p *Problem) {
	s := &d.Cluster.Store
	addKey := option("add-key", "the key still exists", manual("add it to each broker's key file, and restart them"))
	switch held := s.HeldPoint != "" && strings.HasPrefix(p.Text, "restore point "); {
	case held && s.HeldTopic == "":
		d.add("point-lacks-key", heldSection, p.Text, "the restore points", addKey,
			option("release", "the key is lost", d.confirmed("tier release-lost-key")...).
				losing("all expired restore points that need this key"))
	case held:
		d.add("point-held", heldSection, p.Text, "the records in restore point "+s.HeldPoint,
			option("verify", "a replica may have the records", d.client("repair the store", "tier verify --read-data")),
			option("restore", "you need the records", d.client("restore them, with --key-file if they are encrypted",
				"restore --allow-loss", "--from", s.URL, "--point", s.HeldPoint, "--topic",
				s.HeldTopic+"="+s.HeldTopic+"-point-"+s.HeldPoint)),
			option("release", "you no longer need the point", d.confirmed("tier release-point", s.HeldTopic)...).
				losing("what may be the last copy of "+s.HeldOffsets))
	case s.Blocked != NotBlocked && p.Subject != "": // a further operation that fails for the same reason
	case s.Blocked == NoOwner:
		d.add("store-ownerless", claimSection, p.Text, storeIsSafe,
			option("mount", "the store is elsewhere", manual("mount it, or correct tier.url and restart the brokers")),
			option("moved", "you have copied the store to this location", d.claim()...),
			option("empty", "you start a new store here", d.claim("--allow-empty")...).
				losing("access to the tiered records and restore points of the old location"))
	case s.Blocked == CorruptOwner:
		d.add("store-owner-corrupt", claimSection, p.Text, storeIsSafe, option("claim", "", d.claim()...))
	case s.Blocked == MissingKey:
		d.add("key-missing", "lost-encryption-key", p.Text, storeIsSafe, addKey,
			option("new-key", "the key is lost, and the brokers have a new one", d.client("upload the local records "+
				"again", "tier claim")).losing("the restore points, and the records that are only in the store"))
	default:
		d.add("store-failing", claimSection, p.Text, "the local records, until their total retention ends",
			option("repair", "", manual("remove the cause; the brokers retry automatically"), d.wait()))
	}
}

func (d *diagnosis) storeDamage(p *Problem) {
	options := []Option{option("verify", "you can put the objects back, or have not verified them yet",
		manual("restore the objects that you can, for example from a versioned bucket"),
		d.named("verify and repair the topic", "tier verify --read-data", p.Subject))}
	accept := option("accept", "no restore point, *.rescued file or *-stray directory has the records")
	var losses []string
	for _, x := range d.Cluster.Store.Damage {
		switch {
		case x.Topic != p.Subject:
		case x.Compacted:
			accept.Steps = d.confirmed("tier accept-corruption", x.Topic)
			losses = []string{"the corrupt records; after a restore, their keys can have earlier values"}
		case x.End > x.Start:
			accept.Steps = append(accept.Steps, d.confirmed(fmt.Sprint("topic delete-records --before ", x.End),
				fmt.Sprint(x.Topic, ":", x.Partition))...)
			losses = append(losses, fmt.Sprintf("offsets %d to %d of %s-%d, including the intact ones", x.Start,
				x.End-1, x.Topic, x.Partition))
		}
	}
	if len(losses) > 0 {
		options = append(options, accept.losing(strings.Join(losses, "; ")))
	}
	d.add("objects-lost", damageSection, p.Text, "all other offsets", options...)
}
