package mirrorcmd_test

import (
	"testing"

	"odradek/internal/testkit/need"
)

// The status names the cause, and each remedy that it offers releases the offsets of the other topics.
func TestUnreadableTopicCanBeGivenUp(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	for _, denied := range []string{"read", "all"} {
		for _, remedy := range []string{"topic delete out", "mirror failover m -y --topic out"} {
			t.Run(denied+" "+remedy, func(t *testing.T) {
				a, b := start(t, "a", 1, authorizer, "allow.everyone.if.no.acl.found=true"), start(t, "b", 1)
				a.run("topic create in out")
				a.produce("in", 0, "1 2 3")
				a.commitOffset("app", "in", 1)
				b.mirror(a, "--topic *")
				b.sync()
				a.run("acl add --allow * --operation all --topic out")
				b.services[1].Stop()
				a.produce("out", 0, "uncopied")
				a.run("acl add --deny ANONYMOUS --topic out --operation " + denied)
				need.Eventually(t, "the ACL applies", func() bool {
					code, _, _ := a.try("consume out --from earliest", "")
					return code != 0
				})
				a.commitOffset("app", "in", 3)
				b.startService(1)
				b.awaitReported("add it to --exclude")
				b.awaitReported("TOPIC_AUTHORIZATION_FAILED")
				equal(t, "the held offset", b.offset("app", "in").Offset, 1)
				b.run("mirror alter m --exclude out")
				b.run(remedy)
				b.sync()
				equal(t, "the released offset", b.offset("app", "in").Offset, 3)
				b.awaitMetric("odradek_mirror_failing", 0)
			})
		}
	}
}
