package core

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/security/access"
)

// Kafka's internal topics whose coordinators are not here. Clients read them.
var internalTopics = []struct{ name, holds string }{
	{"__remote_log_metadata", "tiered segments"},
}

// tellTakenOver says once at a start what the directory holds that this node keeps and does not act
// on. Access rules come apart from the rest: who trusts in them must learn when they protect
// nothing.
func (c *Core) tellTakenOver() {
	img := c.Committed
	var held []contract.KeyValue
	add := func(list *[]contract.KeyValue, name string, n int) {
		if n > 0 {
			*list = append(*list, env.Text(name, fmt.Sprint(n)))
		}
	}
	c.tellUnprotected()
	for _, internal := range internalTopics {
		if n := c.replica.RecordsOf(internal.name); n > 0 {
			held = append(held, env.Text(internal.name, fmt.Sprintf("%d offsets of %s", n, internal.holds)))
		}
	}
	add(&held, "broker-configs", config.IgnoredBroker(c.Config, img))
	add(&held, "group-configs", config.IgnoredGroup(img))
	for b := range img.Brokers() {
		if b.ID != c.Self && c.metadata.Quorum.Alone() && b.Fenced {
			held = append(held, env.Text("broker", fmt.Sprintf("%d is registered but not running in this cluster",
				b.ID)))
		}
	}
	if len(held) > 0 {
		c.Note(contract.NoteNotTakenOver, append(held, env.Text("meaning",
			"Odradek keeps this data unchanged but does not use it"))...)
	}
}

// tellUnprotected names the stored rules and users that protect nothing, as this node is
// configured.
func (c *Core) tellUnprotected() {
	rights, _ := access.SettingsOf(c.Config)
	login := slices.ContainsFunc(c.Config.Listeners,
		func(l config.Listener) bool { return c.Config.Protocol(l.Name).SASL() })
	var fields []contract.KeyValue
	var why []string
	for _, kind := range []struct {
		name string
		n    int
		acts bool
		why  string
	}{
		{"acls", count(c.Committed.ACLs()), rights != nil,
			"authorizer.enable is false, so ACLs are not enforced and every client has full access"},
		{"scram-credentials", count(c.Committed.ScramCredentials()), login,
			"no listener uses SASL, so the SCRAM credentials are not used"},
		{"delegation-tokens", count(c.Committed.Tokens()), c.Config.Delegation != nil,
			"delegation.token.secret.key is not set, so clients cannot authenticate with delegation tokens"},
	} {
		if kind.n > 0 && !kind.acts {
			fields, why = append(fields, env.Text(kind.name, fmt.Sprint(kind.n))), append(why, kind.why)
		}
	}
	if len(fields) > 0 {
		c.Note(contract.NoteUnprotected, append(fields, env.Text("meaning", strings.Join(why, "; ")))...)
	}
}

func count[T any](seq func(yield func(T) bool)) (n int) {
	for range seq {
		n++
	}
	return n
}

// tellUnclean names the partitions that a last known leader leads again without being known to hold
// every committed record.
func (c *Core) tellUnclean(elected []image.Record) {
	for _, r := range elected {
		if p, ok := r.(*image.PartitionChangeRecord); ok && p.RecoveryState == 1 && p.Leader >= 0 {
			t, _ := c.metadata.Working().TopicByID(p.TopicID)
			c.Note(contract.NoteUnclean, env.Text("topic", t.Name), env.Text("partition", fmt.Sprint(p.PartitionID)))
		}
	}
}
