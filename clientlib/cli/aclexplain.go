package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/access"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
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
		who, on, name, operations, err := asked(given)
		if err == nil && host != "" {
			err = address("host", host)
		}
		if err == nil {
			err = filled(s.cmd, "host")
		}
		if err != nil {
			return err
		}
		rules, err := s.rules(ctx)
		if err != nil {
			return err
		}
		subject := &access.Subject{Principal: who, Host: host}
		verdict, why := "allowed", ""
		for _, operation := range operations {
			if why = rules.Why(subject, operation, on, name); !rules.Allows(subject, operation, on, name) {
				verdict = "denied"
				break
			}
		}
		return s.show(map[string]string{"verdict": verdict, "why": why}, []string{"VERDICT", "REASON"},
			[][]string{{verdict, why}}, nil)
	})
	cmd.Flags().StringVar(&host, "host", "", "IP address that the client connects from")
	return cmd
}

// asked reads the arguments of explain: who wants to do what, and with which resource. All stands
// for each operation.
func asked(given []string) (who access.Principal, on kmsg.ACLResourceType, name string, operations []kmsg.ACLOperation,
	err error) {
	user, err := principal(given[0])
	if err != nil {
		return who, 0, "", nil, err
	}
	who.Type, who.Name, _ = strings.Cut(user, ":")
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
	case operation == kmsg.ACLOperationAll:
		operations = access.Operations(on)
	default:
		operations = []kmsg.ACLOperation{operation}
	}
	return who, on, name, operations, err
}

// rules are those of the cluster, as a broker has them.
func (s *session) rules(ctx context.Context) (*access.Rules, error) {
	acls, err := s.admin().ACLs(ctx, clientlib.ACLFilter{})
	if err != nil {
		return nil, err
	}
	d := image.Empty().Draft()
	for i, a := range acls {
		r := &image.AccessControlEntryRecord{ID: record.UUID{1, byte(i >> 16), byte(i >> 8), byte(i)},
			ResourceType: int8(a.Type), ResourceName: a.Name, PatternType: int8(a.Pattern), Principal: a.Principal,
			Host: a.Host, Operation: int8(a.Operation), PermissionType: int8(a.Permission)}
		if err := d.Replay(r); err != nil {
			return nil, err
		}
	}
	img, err := d.Freeze(image.At{})
	if err != nil {
		return nil, err
	}
	settings, err := s.rightsSettings(ctx)
	if err != nil {
		return nil, err
	}
	return access.NewRules(settings, img, true), nil
}

// rightsSettings asks a broker for what holds beside the ACLs.
func (s *session) rightsSettings(ctx context.Context) (*access.Settings, error) {
	cluster, err := s.admin().Cluster(ctx)
	if err != nil || len(cluster.Brokers) == 0 {
		return nil, err
	}
	configs, err := s.admin().Configs(ctx, clientlib.BrokerResource(cluster.Brokers[0].ID), "super.users",
		"allow.everyone.if.no.acl.found")
	if err != nil {
		return nil, err
	}
	given := map[string]string{} // Apache Kafka tells neither
	for _, c := range configs {
		if c.Value != nil {
			given[c.Name] = *c.Value
		}
	}
	settings, bad := access.ReadSettings(given["super.users"], given["allow.everyone.if.no.acl.found"] == "true")
	if bad != "" {
		return nil, fmt.Errorf("cannot parse the entry %q in the broker's super.users", bad)
	}
	return settings, nil
}
