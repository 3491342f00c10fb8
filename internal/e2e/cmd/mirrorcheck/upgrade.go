package mirrorcheck

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The release that the scenario upgrades from.
const previousNumber, previousCommit = "0.7.0", "84994106b"

// The files whose steps the scenario follows.
const upgradePage, changelog = "docs/operations/upgrade.md", "CHANGELOG.md"

// upgradeTest is a cluster that tiers one topic, mirrors another, and copies its own topics to Iceberg tables.
type upgradeTest struct {
	*cluster
	source       *cluster
	acknowledged map[string]*[]string // lines by topic
	consumed     []string             // by the group that reads the transactions
	tables       []string             // the topics that have one
}

// upgrade follows the manual and the changelog to this release and back.
func upgrade(r *run) {
	current, previous, tree := r.binary, r.path("previous"), must(r.env.Extract(r.ctx, previousCommit))
	check(r.env.Build(r.ctx, tree, previous))
	r.install(previous)
	u := &upgradeTest{source: r.odradek("source", 1),
		acknowledged: map[string]*[]string{"local": {}, "tiered": {}, "mirrored": {}, topic: {}},
		cluster: r.odradek("target", 3, "tier.url=file://"+r.path("store"), "remote.log.storage.system.enable=true",
			"tier.segment.ms=2000", "remote.log.manager.task.interval.ms=500", "log.retention.check.interval.ms=500",
			"mirror.sync.interval.ms=500", "iceberg.url=file://"+r.path("lake"), "iceberg.commit.interval.ms=1000")}
	u.allow(u.source)
	u.source.sh("odradek topic create mirrored -p 3")
	u.sh("odradek cluster health --wait; odradek topic create local " + topic + ` -p 3
		odradek topic create tiered -p 3 -c remote.storage.enable=true -c local.retention.ms=1000
		odradek mirror create source --topic mirrored`)
	u.enableTable(topic)
	u.enableTable("tiered")
	u.phase("on "+previousNumber, func() {})
	u.phase("after the upgrade", func() {
		u.sh("odradek cluster health")
		u.roll(current)
		u.enableTable("local")
	})
	u.phase("after the rollback", func() { u.roll(previous) })
	u.sh(`odradek tier verify --read-data; odradek mirror promote source --source source.properties --idle 1s
		echo promoted | odradek produce mirrored`)
	report("%s verifies all objects and promotes the mirror", previousNumber)
	u.checkRollbackProperties(tree)
}

// install replaces the binary of the CLI and of new clusters.
func (r *run) install(binary string) {
	r.binary = binary
	check(os.Remove(r.path("bin/odradek")))
	check(os.Symlink(binary, r.path("bin/odradek")))
}

// sectionText returns the text of a Markdown file from a heading to the next heading of any level.
func (r *run) sectionText(file, title string) string {
	_, rest, found := strings.Cut(string(must(os.ReadFile(r.env.Tree(file)))), "# "+title+"\n")
	require(found, "%s has no section %q", file, title)
	text, _, _ := strings.Cut(rest, "\n#")
	return text
}

// sectionCommands returns the first code block of a section.
func (r *run) sectionCommands(file, title string) string {
	return codeBlock.FindStringSubmatch(r.sectionText(file, title))[2]
}

// roll restarts each node with a binary, in place of the manual's line with apt and systemctl.
func (u *upgradeTest) roll(binary string) {
	_, wait, found := strings.Cut(u.sectionCommands(upgradePage, "Upgrade the nodes"), "systemctl restart odradek\n")
	require(found, "the upgrade procedure does not restart the node")
	u.install(binary)
	for _, n := range u.nodes {
		check(n.Stop(patience))
		n.Binary = binary
		check(n.Start())
		code, stdout, stderr := u.shell(n.Clients, wait)
		require(code == 0, "node %d: %sexit code %d\n%s%s", n.ID, wait, code, stdout, stderr)
	}
}

// produceAcknowledged writes to a topic, and appends each record to a list. No write may fail.
func (c *cluster) produceAcknowledged(topic string, lines *[]string) (stop func()) {
	client := c.client(kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	return background(c.ctx, func(context.Context, int) error {
		var records []*kgo.Record
		for i := range 30 {
			records = append(records, kgo.StringRecord(fmt.Sprint(topic, "-", len(*lines)+i)))
		}
		ctx, cancel := context.WithTimeout(c.ctx, patience)
		defer cancel()
		err := client.ProduceSync(ctx, records...).FirstErr()
		*lines = append(*lines, linesFrom(records, nil)...)
		time.Sleep(20 * time.Millisecond)
		return err
	})
}

// phase makes a change under load, and then verifies the records of all phases so far.
func (u *upgradeTest) phase(name string, change func()) {
	read, stopGroup := consumeWithFranz(u.cluster, "readers")
	producers := []func(){u.produceTransactions(u.acknowledged[topic]),
		u.produceAcknowledged("local", u.acknowledged["local"]),
		u.produceAcknowledged("tiered", u.acknowledged["tiered"]),
		u.source.produceAcknowledged("mirrored", u.acknowledged["mirrored"])}
	u.await("the group reads a transaction", func() bool { return read() != "" })
	change()
	remote := u.awaitLocalDeletion()
	for _, stop := range producers {
		stop()
	}
	u.sh("odradek mirror status source --wait; odradek mirror verify --source source.properties")
	count := func(topic string) int {
		got, want := linesFrom(u.committed(topic), nil), slices.Sorted(slices.Values(*u.acknowledged[topic]))
		require(len(want) > 0 && slices.Equal(got, want),
			"%s: the topic %s has %d records, which differ from the %d acknowledged", name, topic, len(got), len(want))
		return len(got)
	}
	report("%s: exactly the acknowledged records: %d local, %d tiered (%d only in the store), %d mirrored", name,
		count("local"), count("tiered"), remote, count("mirrored"))
	u.verifyTables(name)
	committed, earlier := linesFrom(u.committed(topic), nil), u.consumed
	for _, record := range *u.acknowledged[topic] { // a commit that returned an error may also have succeeded
		_, found := slices.BinarySearch(committed, record)
		require(found, "%s: a committed transaction has lost the record %q", name, record)
	}
	u.await("the group has read exactly the committed records", func() bool {
		u.consumed = slices.AppendSeq(slices.Clone(earlier), strings.Lines(read()))
		slices.Sort(u.consumed)
		return slices.Equal(slices.Compact(slices.Clone(u.consumed)), committed)
	})
	stopGroup()
	report("%s: the group has read all %d records of committed transactions, and repeated %d", name, len(committed),
		len(u.consumed)-len(committed))
}

func (u *upgradeTest) enableTable(topic string) {
	u.sh("odradek topic alter " + topic + " -c odradek.iceberg.mode=raw")
	u.tables = append(u.tables, topic)
}

// verifyTables checks that each table equals its topic from the first committed record to the last.
func (u *upgradeTest) verifyTables(phase string) {
	for _, topic := range u.tables {
		u.sh("odradek iceberg status --wait " + topic)
		var compared []struct {
			Partition int32
			From, To  int64
		}
		check(json.Unmarshal([]byte(u.sh("odradek iceberg verify -o json "+topic)), &compared))
		records, covered := u.committed(topic), 0
		for _, r := range records {
			for _, c := range compared {
				if c.Partition == r.Partition && c.From <= r.Offset && r.Offset < c.To {
					covered++
				}
			}
		}
		require(covered == len(records), "%s: the table of %s has %d of %d records", phase, topic, covered,
			len(records))
		report("%s: the table of %s has exactly its %d committed records", phase, topic, covered)
	}
}

// awaitLocalDeletion waits until the leaders have deleted their copies of all tiered records written so far. It returns
// the number of deleted records.
func (u *upgradeTest) awaitLocalDeletion() (deleted int64) {
	ends := map[int32]int64{}
	u.await("the tiered records are no longer local", func() bool {
		var status []struct {
			Partition          int32
			LocalStart, LogEnd int64
		}
		check(json.Unmarshal([]byte(u.sh("sleep 1; odradek tier status tiered -o json")), &status))
		done := 0
		deleted = 0
		for _, p := range status {
			if ends[p.Partition] <= 0 {
				ends[p.Partition] = p.LogEnd
			} else if p.LocalStart >= ends[p.Partition] {
				done++
			}
			deleted += p.LocalStart
		}
		return done == 3
	})
	return deleted
}

var propertyRow = regexp.MustCompile("(?m)^\\| `([a-z0-9.]+)` \\|")

// checkRollbackProperties checks that the rollback steps name each broker property that the previous release rejects.
func (u *upgradeTest) checkRollbackProperties(previousTree string) {
	const page = "docs/reference/configuration.md"
	known := string(must(os.ReadFile(filepath.Join(previousTree, page))))
	brokerProperties, _, _ := strings.Cut(string(must(os.ReadFile(u.env.Tree(page)))), "\n## Topic")
	steps := u.sectionText(changelog, "Roll back to "+previousNumber)
	var missing []string
	for _, m := range propertyRow.FindAllStringSubmatch(brokerProperties, -1) {
		matches := func(pattern string) bool { ok, _ := path.Match(pattern, m[1]); return ok }
		if strings.Contains(known, m[0]) || slices.ContainsFunc(strings.Split(steps, "`"), matches) {
			continue
		}
		if code, _, _ := u.shell(u.bootstrap, "odradek config show --set "+m[1]+"=1"); code != 0 {
			missing = append(missing, m[1])
		}
	}
	require(len(missing) == 0, "%s rejects %v, which the rollback steps in the changelog omit", previousNumber, missing)
}
