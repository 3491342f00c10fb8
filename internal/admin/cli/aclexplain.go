package cli

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/security/access"
	"odradek/internal/admin/aclcheck"
	"odradek/internal/base/input/cmdclass"
)

func aclExplain() *cobra.Command {
	var host string
	var groups []string
	var delegated bool
	cmd := onCluster(&cobra.Command{
		Use:   "explain USER OPERATION TYPE:NAME",
		Short: "Check whether a user may perform an operation, and show the deciding ACL",
		Long: "Check whether a user may perform an operation, and show the deciding ACL and group. The command reads " +
			"the user's stored groups from the cluster. Name the groups of a token or a certificate with --member-of.",
		Example: `  odradek acl explain alice write topic:orders
  odradek acl explain bob read group:billing --host 10.0.0.7
  odradek acl explain carol read topic:salaries --member-of finance --member-of contractors`,
		Args: args(cobra.ExactArgs(3), "a user, an operation and a resource"),

		Annotations: cmdclass.Sensitive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		request, err := parseExplainArgs(given)
		if err == nil && host != "" {
			err = checkHost("host", host)
		}
		if err == nil {
			err = rejectEmptyFlags(s.cmd, "host", "member-of")
		}
		if err == nil {
			request.Groups, err = groupNames(groups)
		}
		if err == nil && delegated && len(groups) > 0 {
			err = usagef("a delegation token carries no groups: omit --member-of or --delegation-token")
		}
		if err != nil {
			return err
		}
		request.Host, request.DelegationToken = host, delegated
		return s.explainRequest(ctx, request)
	})
	cmd.Flags().StringVar(&host, "host", "", "IP address that the client connects from")
	cmd.Flags().StringArrayVar(&groups, "member-of", nil, "group in the client's token or certificate (repeatable)")
	cmd.Flags().BoolVar(&delegated, "delegation-token", false, "the client uses a delegation token of the user")
	return cmd
}

type decisionJSON struct {
	Verdict     string   `json:"verdict"`
	Why         string   `json:"why"`
	Rule        *aclJSON `json:"rule,omitempty"`
	Group       string   `json:"group,omitempty"`
	GroupSource string   `json:"groupSource,omitempty"`
}

func (s *session) explainRequest(ctx context.Context, r aclcheck.Request) error {
	checker, err := aclcheck.Load(ctx, s.admin())
	if err != nil {
		return err
	}
	d, err := checker.Check(r)
	if err != nil {
		return usagef("invalid --member-of: %v", err)
	}
	switch reads := checker.CredentialGroups(); {
	case checker.GroupsIgnored && (checker.HasGroupACLs() || len(r.Groups) > 0):
		s.say("odradek: %s", groupsIgnored)
	case reads && len(r.Groups) == 0 && !r.DelegationToken && r.Principal.Type == "User":
		s.say("odradek: this result omits the groups of the user's token or certificate; name them with --member-of")
	case !reads && len(r.Groups) > 0:
		s.say("odradek: the brokers read no groups from tokens or certificates yet; set %s or %s",
			config.GroupsClaimKey, config.GroupsAttributeKey)
	}
	out := decisionJSON{Verdict: "denied", Why: d.Reason, Group: d.Group}
	if d.Allowed {
		out.Verdict = "allowed"
	}
	if d.Rule != nil {
		out.Rule = new(jsonOfACL(*d.Rule))
	}
	reason := d.Reason
	if d.Group != "" && r.Principal.Type == "User" {
		var source string
		switch {
		case d.Stored:
			out.GroupSource, source = "stored", "a stored group"
		case r.DelegationToken:
			out.GroupSource, source = "unknown", "the groups of a delegation token are unknown"
		default:
			out.GroupSource, source = "credential", "a group of the token or certificate"
		}
		reason += " for " + groupPrefix + d.Group + " (" + source + ")"
	}
	return s.show(out, []string{"VERDICT", "REASON"}, [][]string{{out.Verdict, reason}}, nil)
}

// parseExplainArgs parses the arguments of acl explain.
func parseExplainArgs(given []string) (r aclcheck.Request, err error) {
	user, err := principal(given[0])
	if err != nil {
		return r, err
	}
	r.Principal.Type, r.Principal.Name, _ = strings.Cut(user, ":")
	operation, unknown := kmsg.ParseACLOperation(given[1])
	kind, name, ok := strings.Cut(given[2], ":")
	on, bad := kmsg.ParseACLResourceType(kind)
	if on == kmsg.ACLResourceTypeCluster && bad == nil {
		name, ok = access.ClusterName, true // the cluster resource has a fixed name
	}
	switch {
	case unknown != nil || bad != nil || !ok || name == "" || operation == kmsg.ACLOperationAny ||
		on == kmsg.ACLResourceTypeAny:
		err = usagef("invalid arguments %s %s: expected an operation and a resource, such as write topic:orders",
			given[1], given[2])
	case !access.Supports(on, operation):
		err = usagef("operation %s does not apply to %s; %s", given[1], given[2], operationsOf(on))
	case on == kmsg.ACLResourceTypeTopic && config.CheckTopicName(name) != nil:
		err = usagef("%s does not contain a valid topic name", given[2])
	}
	r.Operation, r.Type, r.Name = operation, on, name
	return r, err
}
