package mirrorcmd_test

import (
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

func TestBadTopicHoldsBackOnlyItsWriters(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	deny := func(operation string) func(a *cluster) {
		return func(a *cluster) {
			a.run("acl add --allow * --operation all --topic bad")
			a.run("acl add --deny ANONYMOUS --topic bad --operation " + operation)
			if operation == "read" {
				a.produce("bad", 0, "x y z")
			}
		}
	}
	const released = "declared outputs are copied: other, reader"
	for name, c := range map[string]struct {
		cause    func(a *cluster)
		reported string
	}{
		"behind":     {func(a *cluster) { a.begin("open").send("bad", "x") }, released},
		"unreadable": {deny("read"), released},
		"hidden":     {deny("all"), released},
		"stopped": {func(a *cluster) { a.run("topic delete bad"); a.run("topic create bad"); a.produce("bad", 0, "x") },
			"held back: undeclared, writer;"},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := start(t, "a", 1, authorizer, "allow.everyone.if.no.acl.found=true"), start(t, "b", 1)
			a.run("topic create in good bad")
			a.produce("in", 0, "1 2 3")
			b.mirror(a, "--topic * --writes reader= --writes other=good --writes writer=good --writes wri*=ba*")
			b.sync()
			b.pause()
			c.cause(a)
			a.produce("good", 0, "x")
			for _, group := range []string{"undeclared", "writer", "other", "reader"} {
				a.commitOffset(group, "in", 3)
			}
			b.run("mirror resume m")
			b.awaitReported(c.reported)
			for _, group := range []string{"other", "reader"} {
				need.Eventually(t, group, func() bool { return b.offset(group, "in").Offset == 3 })
			}
			equal(t, "undeclared", b.offset("undeclared", "in").Offset, -1)
			equal(t, "writer", b.offset("writer", "in").Offset, -1)
			b.expectExit("mirror alter m --writes reader", 2, "use GROUP=TOPIC")
		})
	}
}

func TestStatusNamesAQuota(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create t")
	a.run("quota set --default-client-id --consume 1000")
	a.produce("t", 0, strings.Repeat("x", 500_000))
	b.mirror(a, "--topic t")
	b.awaitReported("a quota of the source throttles the mirror")
}
