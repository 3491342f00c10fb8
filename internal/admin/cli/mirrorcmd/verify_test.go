package mirrorcmd_test

import (
	"testing"

	"odradek/clientlib"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/services/mirroring"
	"odradek/internal/services/mirroring/host"
)

// TestVerifyNeedsEverything lists the ways in which a copy can be incomplete although no common record differs.
func TestVerifyNeedsEverything(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	verify := "mirror verify --source " + a.file
	a.run("topic create behind wider deleted recreated shorter trimmed extended _hidden excluded")
	for _, topic := range []string{"behind", "shorter", "trimmed", "extended"} {
		a.produce(topic, 0, "one two")
	}
	b.expectExit(verify, 10, "lacks the topic") // without a mirror
	restore := a.snapshot()
	a.produce("shorter", 0, "lost")
	b.mirror(a, "--topic * --topic _hidden --exclude excluded")
	b.expectExit(verify, 0, "shorter\t0\t0\t3\tequal\n") // it waits for the copy
	b.run("mirror failover m -y --topic trimmed --topic extended")
	b.pause()
	a.produce("_hidden", 0, "uncopied")
	b.expectExit(verify, 10, "_hidden-0 is incomplete")

	restore()
	a.produce("behind", 0, "three")
	a.run("topic alter wider -p 2")
	a.run("topic delete deleted recreated")
	a.run("topic create recreated new")
	b.run("topic delete-records trimmed:0 --before 1 -y")
	b.produce("extended", 0, "local")
	for topic, want := range map[string]string{
		"behind":    "this cluster lacks the offsets 2 to 2",
		"trimmed":   "this cluster lacks the offsets 0 to 0",
		"shorter":   "the source lacks the offsets 2 to 2",
		"wider":     "lacks the partition",
		"new":       "lacks the topic",
		"excluded":  "lacks the topic",
		"deleted":   "has deleted the mirrored topic",
		"recreated": "has recreated the topic",
	} {
		b.expectExit(verify+" --topic "+topic, 10, want)
	}
	b.expectExit(verify, 10, "1 of 7 problems")
	b.expectExit(verify+" --topic ex*", 0, "equal, but this cluster ends at 3")
}

func TestCompactedSourceWithoutDescribeConfigs(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	link := &sourceLink{versions: map[api.Key]int16{api.DescribeConfigs: -1}}
	b.useLink(link)
	cfg, err := link.read(a.file)
	a.check(err)
	source, err := clientlib.New(cfg)
	a.check(err)
	defer source.Close()
	verify := func() (v mirroring.Verification) {
		b.check(host.Run(t.Context(), b.client, source, mirroring.Options{}, func(s *mirroring.Session) (err error) {
			v, err = mirroring.Verify(s, nil)
			return err
		}))
		return v
	}
	a.run("topic create t -c delete.retention.ms=0" + compacted)
	a.produce("t", 0, "a=1 gone=1")
	b.mirror(a, "--topic t")
	b.sync()
	b.awaitReported("cleanup.policy (not described by the source")
	a.produce("t", 0, "a=2")
	a.compact("t", "gone=1 a=2")
	superseded := verify()
	b.check(superseded.Err())

	b.services[1].Stop()
	a.deleteKey("t", "gone")
	b.useLink(link)
	if at := verify().Partitions[0].FirstDifference; at == nil || *at != 1 {
		t.Error("verify does not report the record whose tombstone was never copied")
	}
}

// The mirror is paused, so only the promotion can notice that the source has another history.
func TestPromoteComparesAllRecords(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	a.produce("t", 0, "same")
	restore := a.snapshot()
	a.produce("t", 0, "original")
	b.mirror(a, "--topic t")
	b.sync()
	b.pause()
	restore()
	a.produce("t", 0, "clone")
	b.expectExit("mirror promote m --idle 50ms --source "+a.file, 10, "differ at offset 1 of t-0")
	equal(t, "produce", b.produceAs("t", 0, record.NoProducer, "no"), errcode.PolicyViolation)
}

func TestRejoinOmitsTheRecordsOfARestoredSource(t *testing.T) {
	t.Parallel()
	store := "file://" + t.TempDir()
	a := start(t, "a", 1, "tier.url="+store, "backup.enable=true", "backup.interval.ms=3600000")
	b := start(t, "b", 1)
	a.run("topic create t")
	a.produceAs("t", 0, 77, "plain")
	a.begin("committed").send("t", "committed").commit()
	a.awaitValues("t", "plain committed")
	a.run("backup create")
	a.produce("t", 0, "lost")
	b.mirror(a, "--topic t")
	b.awaitValues("t", "plain committed lost")
	b.run("mirror failover m -y")
	b.run("mirror delete m")
	a.run("topic delete t")
	a.run("restore --topic t --from " + store)
	b.mirror(a, "--topic t")
	_, saved := b.rejoin(a)
	equal(t, "saved", saved, "lost")
	b.awaitValues("t", "plain committed")
}
