package apply

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"odradek/clientlib/proto"
	"odradek/internal/admin/apply/manifest"
	"odradek/internal/admin/apply/plan"
	"odradek/internal/admin/retention"
	"odradek/internal/admin/retention/live"
)

// Job is one run of odradek apply.
type Job struct {
	Plan plan.Plan

	cluster   *Cluster
	input     *manifest.Manifest
	options   plan.Options
	passwords Passwords
}

// NewJob reads the cluster and computes the plan.
func NewJob(ctx context.Context, c *Cluster, input *manifest.Manifest, options plan.Options) (*Job, error) {
	options.Unmanaged = input.Unmanaged
	for _, warning := range input.Warnings {
		c.Warn(warning)
	}
	if err := c.RequireVisible(ctx, options.Prune); err != nil {
		return nil, err
	}
	actual, err := c.Read(ctx, input.State, options.Prune)
	if err != nil {
		return nil, err
	}
	j := &Job{Plan: plan.Compute(actual, input.State, options), cluster: c, input: input, options: options}
	if err := j.findLosses(ctx); err != nil {
		return nil, err
	}
	for _, warning := range j.Plan.Warnings {
		c.Warn(warning.ID.String() + ": " + warning.Text)
	}
	kept := 0
	for name := range input.State.Users {
		rotated := slices.ContainsFunc(options.Rotate, func(p plan.Pattern) bool { return p.Matches(name) })
		if actual.Users[name] != nil && !rotated {
			kept++
		}
	}
	if kept > 0 {
		c.Warn(fmt.Sprintf("the passwords of existing users (%d) are not compared, because brokers do not return "+
			"them; to set one again, use --rotate-password USER", kept))
	}
	return j, nil
}

// findLosses marks the config changes that can delete records, and warns about each.
func (j *Job) findLosses(ctx context.Context) error {
	edits := map[string][]retention.Edit{}
	for _, change := range j.Plan.Changes {
		if list := change.Edits(); list != nil {
			edits[change.Name] = list
		}
	}
	losses, err := live.TopicLosses(ctx, j.cluster.Client, edits)
	for i, change := range j.Plan.Changes {
		if change.Kind == plan.KindTopic {
			j.Plan.Changes[i].Losses = losses[change.Name]
			for _, loss := range losses[change.Name] {
				j.cluster.Warn(change.ID.String() + ": " + loss.String())
			}
		}
	}
	return err
}

// UnknownUser returns a pattern that matches no user of the input, if there is one.
func UnknownUser(input *manifest.Manifest, patterns []plan.Pattern) (plan.Pattern, bool) {
	users := slices.Collect(maps.Keys(input.State.Users))
	for _, pattern := range patterns {
		if !slices.ContainsFunc(users, pattern.Matches) {
			return pattern, true
		}
	}
	return "", false
}

// Source returns the file and line that define a resource, or "" for a pruned resource.
func (j *Job) Source(id plan.ID) string {
	if at, found := j.input.Locate(id, ""); found {
		return at.String()
	}
	return ""
}

// withPositions adds the file name and line number to the errors that belong to a single change.
func (j *Job) withPositions(errs []error) []error {
	for i, err := range errs {
		if change := (*ChangeError)(nil); errors.As(err, &change) {
			if at, found := j.input.Locate(change.ID, change.Err.Error()); found {
				errs[i] = fmt.Errorf("%s: %w", at, err)
			}
		}
	}
	return errs
}

// Problems returns the differences that no change can resolve.
func (j *Job) Problems() (errs []error) {
	for _, problem := range j.Plan.Problems {
		errs = append(errs, &ChangeError{problem.ID, errors.New(problem.Text)})
	}
	return j.withPositions(errs)
}

// Prepare reads the passwords that the plan needs, and asks the brokers to validate the changes. It returns all errors
// that prevent the job from running. A dry run often has neither the secrets nor write permissions, so it reports
// missing ones only as warnings.
func (j *Job) Prepare(ctx context.Context, secretsDir string, dryRun bool) []error {
	var unavailable, errs []error
	j.passwords = Passwords{}
	for _, change := range j.Plan.Changes {
		if change.Kind == plan.KindUser && change.Action != plan.Delete {
			password, err := j.input.Password(change.Name, secretsDir)
			if j.passwords[change.Name] = password; err != nil {
				unavailable = append(unavailable, &ChangeError{change.ID, err})
			}
		}
	}
	for _, err := range j.cluster.Validate(ctx, j.Plan.Changes) {
		if len(proto.MissingPermissions(err)) > 0 {
			unavailable = append(unavailable, err)
		} else {
			errs = append(errs, err)
		}
	}
	if unavailable = j.withPositions(unavailable); dryRun {
		for _, err := range unavailable {
			j.cluster.Warn("applying this plan would fail: " + err.Error())
		}
		unavailable = nil
	}
	return slices.Concat(j.Problems(), j.withPositions(errs), unavailable)
}

// Run applies a prepared job and verifies the result. It returns the number of completed changes.
func (j *Job) Run(ctx context.Context) (int, error) {
	// Odradek closes a user's connections when the password changes, so change the caller's own password last.
	changes, desired, options := slices.Clone(j.Plan.Changes), j.input.State, j.options
	var own []plan.Change
	self := plan.ID{Kind: plan.KindUser, Name: options.Self}
	if i := slices.IndexFunc(changes, func(c plan.Change) bool { return c.ID == self }); i >= 0 {
		own = []plan.Change{changes[i]}
		changes = slices.Delete(changes, i, i+1)
		desired.Users = maps.Clone(desired.Users)
		delete(desired.Users, options.Self)
	}
	done, errs := j.cluster.Execute(ctx, changes, j.passwords)
	if len(errs) > 0 {
		return done, errors.Join(j.withPositions(errs)...)
	}
	if err := j.cluster.Await(ctx, desired, options); err != nil {
		return done, err
	}
	last, errs := j.cluster.Execute(ctx, own, j.passwords)
	return done + last, errors.Join(errs...)
}
