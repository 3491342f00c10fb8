package health

import (
	"context"
	"fmt"
	"time"

	"odradek/internal/base/units"
	"odradek/internal/services/mirroring/host"
)

const (
	// recoveryPointLimit is the age at which a mirror's recovery point counts as a problem.
	recoveryPointLimit = 5 * time.Minute
)

// mirrors requests the status of all mirrors. The result is empty if the cluster does not support mirrors or does not
// respond.
func (l *Checker) mirrors(ctx context.Context, s *State) {
	ctx, cancel := l.Client.Admin().WithTimeout(ctx, l.Patience)
	defer cancel()
	s.mirrors, _ = host.Describe(ctx, l.Client, "", l.Patience/2)
}

func (a *assessment) mirrorProblems() {
	for _, m := range a.mirrors {
		t := Trouble{Urgency: Soon, Broker: -1, Key: "mirror " + m.Name, Next: "odradek mirror status " + m.Name}
		age := time.Duration(m.AgeMs) * time.Millisecond
		switch problems := m.Problems(); {
		case len(problems) > 1:
			t.Text = fmt.Sprintf("mirror %s has %d problems, such as: %s", m.Name, len(problems), problems[0])
		case len(problems) == 1:
			t.Text = fmt.Sprintf("mirror %s: %s", m.Name, problems[0])
		case m.Active() && age > recoveryPointLimit:
			t.Text = fmt.Sprintf("mirror %s has had no new recovery point for %s", m.Name, units.Seconds(age.Seconds()))
			t.Effect, t.Since = "a failover would lose what the source has written since", a.At.Add(-age)
		default:
			continue
		}
		a.add(t)
	}
}
