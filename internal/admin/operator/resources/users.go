package resources

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/core/security"
	"odradek/internal/admin/apply"
	"odradek/internal/admin/apply/plan"
)

func (a *Applier) parseUser(r *Resource) error {
	name := r.Target()
	if err := r.checkFields("cluster", "name", "secret", "rules", "limits"); err != nil {
		return err
	} else if slices.Contains(a.Reserved, name) {
		return fmt.Errorf("spec.name: %q is a super user or the user of the nodes; choose another name", name)
	} else if name == "*" || name == plan.Default || strings.HasPrefix(name, "User:") {
		return fmt.Errorf("spec.name: %.100q is not the name of one user; write a name such as alice", name)
	}
	var err error
	if r.desired, err = r.parse("name", map[string]any{"kind": "User", "name": name}); err != nil {
		return err
	}
	if rules, isList := r.Spec["rules"].([]any); len(rules) > 0 || !isList && r.Spec["rules"] != nil {
		state, err := r.parse("rules", map[string]any{"kind": "ACL", "principal": "User:" + name})
		if r.desired.ACLs = state.ACLs; err != nil {
			return err
		}
	}
	if limits, isMap := r.Spec["limits"].(map[string]any); len(limits) > 0 || !isMap && r.Spec["limits"] != nil {
		state, err := r.parse("limits", map[string]any{"kind": "Quota", "user": name})
		r.desired.Quotas = state.Quotas
		return err
	}
	return nil
}

// readUsers returns a function that looks up a user's credentials, ACLs and quota. It excludes group memberships, which
// belong to the group and not to the user.
func readUsers(ctx context.Context, cluster *apply.Cluster) (func(user string) plan.State, error) {
	all, err := cluster.Read(ctx, plan.State{}, plan.Scope{plan.KindUser: {"*"}, plan.KindQuota: {"*"}})
	if err != nil {
		return nil, err
	}
	rules, err := cluster.Read(ctx, plan.State{}, plan.Scope{plan.KindACL: {"*"}})
	if err != nil && clientlib.Code(err) != errcode.SecurityDisabled {
		return nil, err
	}
	acls := map[string][]plan.ACL{}
	for acl := range rules.ACLs {
		if _, _, membership := acl.Membership(); !membership {
			acls[acl.Principal] = append(acls[acl.Principal], acl)
		}
	}
	return func(user string) plan.State {
		own, entity := plan.NewState(), plan.Entity{User: user}
		if mechanisms := all.Users[user]; mechanisms != nil {
			own.Users[user] = mechanisms
		}
		if quota := all.Quotas[entity]; quota != nil {
			own.Quotas[entity] = quota
		}
		for _, acl := range acls["User:"+user] {
			own.ACLs[acl] = true
		}
		return own
	}, nil
}

// planUser computes the changes between two states of a single user. It sets Options.Self to a name that no user can
// have. With an empty name, the plan would keep every ACL that might apply to the operator itself.
func planUser(actual, desired plan.State, rotate bool) []plan.Change {
	options := plan.Options{Prune: plan.Everything(), Self: plan.Default}
	if rotate {
		options.Rotate = []plan.Pattern{"*"}
	}
	return plan.Compute(actual, desired, options).Changes
}

// Users applies OdradekUser resources.
func (a *Applier) Users(ctx context.Context, list []*Resource) error {
	valid := parseResources(list, a.parseUser)
	if len(valid) == 0 {
		return nil
	}
	cluster := a.cluster()
	stateOf, err := readUsers(ctx, cluster)
	if err != nil {
		return err
	}
	for _, r := range valid {
		if err := a.applyUser(ctx, cluster, r, stateOf(r.Target())); err != nil {
			r.Reason, r.Message = Failed, err.Error()
		}
		r.succeed()
	}
	return nil
}

func (a *Applier) applyUser(ctx context.Context, cluster *apply.Cluster, r *Resource, actual plan.State) error {
	name, prefix := r.Target(), r.Target()+"/" // includes the name, so that a rename sets the password
	r.setSubject(name)
	password, version, err := a.password(ctx, r, prefix, actual.Users[name])
	if err == nil {
		err = a.checkSecret(ctx, r, version != "")
	}
	if err != nil || r.Reason != "" {
		return err
	}
	var risks []string
	// If the Secret was deleted or the namespace was recreated, clients may still be using the old password.
	if version == "" && len(actual.Users[name]) > 0 {
		risks = append(risks, "spec.secret: the Secret "+r.secret()+" is missing; restore it, because a new password "+
			"would lock out the clients of this user")
	}
	changes := planUser(actual, r.desired, prefix+version != r.Memory.SecretVersion)
	if !a.mayApply(ctx, r, changes, risks...) {
		// Without a confirmation, a resource does not start to manage an existing user, because deleting the resource
		// would then revoke that user.
		if version == "" || r.Memory.User != name {
			return nil
		}
		changes = slices.DeleteFunc(changes, plan.Change.Destructive)
	}
	if version == "" {
		password = rand.Text()
		if version, err = a.Kubernetes.CreateSecret(ctx, r.secret(), password); err != nil {
			return err
		}
	}
	if err := a.Kubernetes.Manage(ctx, name); err != nil {
		return err
	}
	r.Memory.User, r.Memory.Secret = name, r.secret()
	errs := cluster.Validate(ctx, changes)
	if len(errs) == 0 {
		var done int
		done, errs = cluster.Execute(ctx, changes, apply.Passwords{name: security.Secret(password)})
		for _, c := range changes[:done] {
			if r.Changes = append(r.Changes, describe(c)); c.Kind == plan.KindUser {
				r.Memory.SecretVersion = prefix + version
			}
		}
	}
	if err = errors.Join(errs...); clientlib.Code(err) == errcode.SecurityDisabled {
		r.fail(Invalid, "spec.rules: authorization is disabled; remove the rules, or set users.secret in the chart")
		return nil
	}
	return err
}

func (r *Resource) secret() string { return cmp.Or(r.text("secret"), r.Name) }

// checkSecret fails a resource unless it may use or create its Secret. Another program provides a Secret that the spec
// names. A Secret that merely has the resource's name may hold the password of something else.
func (a *Applier) checkSecret(ctx context.Context, r *Resource, exists bool) error {
	named := r.text("secret") != ""
	if named && !exists {
		r.fail(SecretMissing, "spec.secret: waiting for the Secret %s; create it with the key password, or remove "+
			"spec.secret to generate a password", r.secret())
	}
	// Earlier releases recorded only the version.
	inUse := r.Memory.Secret == r.secret() || r.Memory.Secret == "" && r.Memory.SecretVersion != ""
	if named || !exists || inUse {
		return nil
	}
	generated, err := a.Kubernetes.Generated(ctx, r.secret())
	if err == nil && !generated {
		r.fail(Conflict, "spec.secret: the Secret %s exists and may belong to something else; to use it, set "+
			"spec.secret to %[1]s, or else name another Secret", r.secret())
	}
	return err
}

// password reads the password from a user's Secret. It skips the read if that version of the Secret has already been
// applied. The version is "" if the Secret does not exist.
func (a *Applier) password(ctx context.Context, r *Resource, prefix string, mechanisms []string) (
	password, version string, err error) {
	secret := r.secret()
	version, err = a.Kubernetes.SecretVersion(ctx, secret)
	if prefix+version == r.Memory.SecretVersion && len(mechanisms) == len(r.desired.Users[r.Target()]) {
		return "", version, err
	}
	password, version, err = a.Kubernetes.Password(ctx, secret)
	switch {
	case err != nil || version == "":
	case password == "":
		r.fail(Invalid, "spec.secret: the Secret %s has no value for the key password; add one", secret)
	case strings.ContainsAny(password, "\r\n"):
		r.fail(Invalid, "spec.secret: the password in the Secret %s contains a line break; remove it", secret)
	}
	return password, version, err
}

// Names returns the users that must not be revoked while the resource exists: the user in the spec, and the user that
// the resource managed last. A typo in spec.name therefore revokes no user, and a renamed user is kept until the new
// user exists.
func (r *Resource) Names() []string { return []string{r.Target(), r.Memory.User} }

// Revoke deletes the credentials, the ACLs and the quota of a user, unless it is reserved.
func (a *Applier) Revoke(ctx context.Context, user string) error {
	if slices.Contains(a.Reserved, user) {
		return nil
	}
	cluster := a.cluster()
	stateOf, err := readUsers(ctx, cluster)
	if err != nil {
		return err
	}
	// Delete the credentials first. A user who can still authenticate would gain access when a DENY ACL is deleted.
	own := stateOf(user)
	credentials := planUser(plan.State{Users: own.Users}, plan.State{}, false)
	own.Users = nil
	_, errs := cluster.Execute(ctx, append(credentials, planUser(own, plan.State{}, false)...), nil)
	return errors.Join(errs...)
}
