package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"odradek/internal/admin/apply"
	"odradek/internal/admin/apply/plan"
	"odradek/internal/admin/cli/table"
)

// warningsShown limits the warnings on standard error. The JSON output has all of them.
const warningsShown = 50

// applyReport prints the warnings and the plan of apply and export.
type applyReport struct {
	*session
	warnings []string
	seen     map[string]bool
}

func (r *applyReport) cluster() *apply.Cluster {
	r.seen, r.warnings = map[string]bool{}, []string{}
	return &apply.Cluster{Client: r.client, Timeout: max(r.config.client.Timeout, time.Minute), Warn: r.warn}
}

func (r *applyReport) warn(message string) {
	if r.seen[message] {
		return
	}
	r.seen[message], r.warnings = true, append(r.warnings, message)
	if len(r.warnings) <= warningsShown {
		r.say("odradek: warning: %s", message)
	} else if len(r.warnings) == warningsShown+1 {
		r.say("odradek: warning: further warnings are omitted; odradek apply -o json lists all of them")
	}
}

type planChangeJSON struct {
	Action      plan.Action  `json:"action"`
	Kind        plan.Kind    `json:"kind"`
	Name        string       `json:"name"`
	Source      string       `json:"source,omitempty"`
	Destructive bool         `json:"destructive"`
	Fields      []plan.Field `json:"fields"`
}

type applyPlanJSON struct {
	Changes  []planChangeJSON `json:"changes"`
	Errors   []string         `json:"errors"`
	Warnings []string         `json:"warnings"`
}

// print writes the plan. Unlike other tables it is never truncated, because users confirm it.
func (r *applyReport) print(job *apply.Job, errs []error) error {
	out := applyPlanJSON{[]planChangeJSON{}, []string{}, r.warnings}
	for _, err := range errs {
		out.Errors = append(out.Errors, err.Error())
	}
	var text strings.Builder
	actions := map[plan.Action]int{}
	for _, c := range job.Plan.Changes {
		actions[c.Action]++
		out.Changes = append(out.Changes,
			planChangeJSON{c.Action, c.Kind, c.Name, job.Source(c.ID), c.Destructive(), c.Fields()})
		fmt.Fprintf(&text, "%s\t%s\t%s", c.Action, c.Kind, plan.Printable(c.Name))
		if details := c.Details(); details != "" {
			text.WriteString("\t" + details)
		}
		if converted := c.InUnits(); converted != "" {
			text.WriteString("\t(" + converted + ")")
		}
		text.WriteString("\n")
	}
	var err error
	switch stdout := r.cmd.OutOrStdout(); {
	case r.json():
		err = writeJSON(stdout, out)
	case terminal(stdout):
		aligned := tabwriter.NewWriter(stdout, 0, 0, table.ColumnGap, ' ', 0)
		_, err = io.WriteString(aligned, text.String())
		err = errors.Join(err, aligned.Flush())
	default:
		_, err = io.WriteString(stdout, text.String())
	}
	if len(out.Changes) > 0 {
		r.say("plan: %d to create, %d to update, %d to delete", actions[plan.Create], actions[plan.Update],
			actions[plan.Delete])
	} else if len(errs) == 0 {
		r.say("no changes")
	}
	return err
}

// confirmPlan asks on the terminal before a plan with destructive changes is applied.
func (s *session) confirmPlan(ctx context.Context, p plan.Plan, stdin io.Reader) error {
	destructive := map[plan.Kind]int64{}
	topics := int64(0)
	for _, c := range p.Changes {
		if c.Action == plan.Delete {
			destructive[c.Kind]++
		} else if c.Destructive() {
			topics++
		}
	}
	var effects []string
	for _, kind := range plan.Kinds {
		if n := destructive[kind]; n > 0 {
			effects = append(effects, "deletes "+count(n, strings.ReplaceAll(string(kind), "acl", "ACL")))
		}
	}
	if topics > 0 {
		effects = append(effects, "changes the config of "+count(topics, "topic")+" in a way that can delete records")
	}
	if len(effects) == 0 {
		return nil
	}
	return s.confirm(ctx, stdin, "the plan "+strings.Join(effects, ", "))
}
