package health

import (
	"cmp"
	"context"
	"fmt"

	"odradek/clientlib"
	"odradek/internal/base/trouble"
)

const deadLettersSection = "docs/develop/share-groups.md#dead-letter-topics"

// shareGroups fetches the state of the share partitions. Brokers that do not respond are reported elsewhere.
func (l *Checker) shareGroups(ctx context.Context, s *State, listed []clientlib.ListedGroup) {
	var ids []string
	for i := range listed {
		if listed[i].Type == clientlib.ShareGroupType {
			ids = append(ids, listed[i].ID)
		}
	}
	if len(ids) > 0 {
		ctx, cancel := l.Client.Admin().WithTimeout(ctx, l.Patience)
		defer cancel()
		s.shares, _ = l.Client.Admin().ShareDetails(ctx, ids...)
	}
}

// deadLetters reports each share group whose dead letters are blocked or were dropped. The findings are notices,
// because one application's configuration must not stop a rolling restart of the cluster.
func (a *assessment) deadLetters() {
	for i := 0; i < len(a.shares); {
		group, cause := a.shares[i].Group, ""
		var lost, blocked int
		for ; i < len(a.shares) && a.shares[i].Group == group; i++ {
			d := &a.shares[i]
			if lost += int(d.DeadLettersLost); d.DeadLettersBlocked {
				blocked += int(d.DeadLettersPending)
			}
			cause = cmp.Or(cause, d.DeadLetterError)
		}
		report := func(key, verb string, letters int) {
			if letters > 0 {
				a.add(Trouble{Urgency: Watch, Broker: -1, Key: key + " " + group, Next: deadLettersSection,
					Text: fmt.Sprintf("share group %s %s %s: %s", group, verb, trouble.Plural(letters, "dead letter"),
						cause)})
			}
		}
		report("dead-letters-lost", "has dropped", lost)
		report("dead-letters-blocked", "cannot write", blocked)
	}
}
