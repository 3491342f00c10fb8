package cli

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/internal/aclcheck"
	"odradek/core/access"
	"odradek/core/config"
)

func aclExplain() *cobra.Command {
	var host string
	cmd := onCluster(&cobra.Command{
		Use:   "explain USER OPERATION TYPE:NAME",
		Short: "Check whether a user may perform an operation, and show the deciding ACL",
		Example: `  odradek acl explain alice write topic:orders
  odradek acl explain bob read group:billing --host 10.0.0.7`,
		Args: args(cobra.ExactArgs(3), "a user, an operation and a resource"),
	}, func(ctx context.Context, s *session, given []string) error {
		request, err := asked(given)
		if err == nil && host != "" {
			err = address("host", host)
		}
		if err == nil {
			err = filled(s.cmd, "host")
		}
		if err != nil {
			return err
		}
		checker, err := aclcheck.Load(ctx, s.admin())
		if err != nil {
			return err
		}
		request.Host = host
		d, err := checker.Check(request)
		if err != nil {
			return err
		}
		verdict, why := "denied", d.Reason
		if d.Allowed {
			verdict = "allowed"
		}
		return s.show(map[string]string{"verdict": verdict, "why": why}, []string{"VERDICT", "REASON"},
			[][]string{{verdict, why}}, nil)
	})
	cmd.Flags().StringVar(&host, "host", "", "IP address that the client connects from")
	return cmd
}

// asked parses the arguments of explain.
func asked(given []string) (r aclcheck.Request, err error) {
	user, err := principal(given[0])
	if err != nil {
		return r, err
	}
	r.Principal.Type, r.Principal.Name, _ = strings.Cut(user, ":")
	operation, unknown := kmsg.ParseACLOperation(given[1])
	kind, name, ok := strings.Cut(given[2], ":")
	on, bad := kmsg.ParseACLResourceType(kind)
	if on == kmsg.ACLResourceTypeCluster && bad == nil {
		name, ok = access.ClusterName, true // there is one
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
