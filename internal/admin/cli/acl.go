package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/security/access"
	"odradek/internal/admin/validate"
	"odradek/internal/base/input/cmdclass"
)

func aclCommand() *cobra.Command {
	return also(group("acl", "Manage ACLs (authorization)", aclAdd(), aclList(), aclDelete(), aclExplain()), "acls")
}

const operationNames = "read, write, create, delete, alter, describe, cluster_action, describe_configs, " +
	"alter_configs, idempotent_write, create_tokens, describe_tokens, all"

// resources holds the flags that select the resources of ACLs. The flag names are those of kafka-acls.
type resources struct {
	topics, groups, txns []string
	cluster              bool
	pattern              string
	operations           []string
	tokenResources
	entryFilter
}

func (r *resources) add(cmd *cobra.Command, pattern string) {
	f := cmd.Flags()
	f.StringArrayVar(&r.topics, "topic", nil, "topic name, or * for all topics (repeatable)")
	f.StringArrayVar(&r.groups, "group", nil, "consumer group ID, or * for all groups (repeatable)")
	f.StringArrayVar(&r.txns, "transactional-id", nil, "transactional ID, or * for all IDs (repeatable)")
	f.BoolVar(&r.cluster, "cluster", false, "use the cluster as the ACL's resource")
	r.addTokenFlags(cmd)
	f.StringVar(&r.pattern, "resource-pattern-type", pattern,
		"resource pattern type: literal for an exact name, prefixed for a prefix"+
			map[bool]string{true: "; to filter, also match (all ACLs that apply to the name) or any (every " +
				"pattern type)"}[pattern == "any"])
	f.StringSliceVar(&r.operations, "operation", nil, "comma-separated operations: "+operationNames)
}

// selected returns one partial ACL for each resource that the flags select, with the requested pattern type.
func (r *resources) selected(cmd *cobra.Command) (out []clientlib.ACL, err error) {
	if err := rejectEmptyFlags(cmd, "operation", "resource-pattern-type", "user", "allow", "deny", "host"); err != nil {
		return nil, err
	}
	pattern, err := kmsg.ParseACLResourcePatternType(r.pattern)
	if err != nil {
		return nil, usagef("invalid --resource-pattern-type %s: expected literal or prefixed, or in a filter match "+
			"or any", r.pattern)
	}
	for _, flags := range []struct {
		kind  kmsg.ACLResourceType
		names []string
	}{{kmsg.ACLResourceTypeTopic, r.topics}, {kmsg.ACLResourceTypeGroup, r.groups}, {kmsg.ACLResourceTypeTransactionalId, r.txns}} {
		for _, name := range flags.names {
			out = append(out, clientlib.ACL{Type: flags.kind, Name: strings.TrimSpace(name), Pattern: pattern})
		}
	}
	if r.cluster {
		out = append(out, clientlib.ACL{Type: kmsg.ACLResourceTypeCluster, Name: access.ClusterName, Pattern: kmsg.ACLResourcePatternTypeLiteral})
	}
	return r.appendTokenResources(cmd, out, pattern)
}

func (r *resources) parseOperations() (out []kmsg.ACLOperation, err error) {
	for _, name := range r.operations {
		operation, err := kmsg.ParseACLOperation(name)
		if err != nil || operation <= kmsg.ACLOperationAny {
			return nil, usagef("unknown --operation %s: expected %s", name, operationNames)
		}
		out = append(out, operation)
	}
	return out, nil
}

func aclAdd() *cobra.Command {
	var flags resources
	var allow, deny, hosts []string
	var producer, consumer bool
	cmd := onCluster(&cobra.Command{
		Use: "add", Short: "Create ACLs that allow or deny operations",
		Long: "Create ACLs that allow or deny the operations in --operation on each named resource. --producer and " +
			"--consumer select the operations that a producer or a consumer needs.\n\n" +
			"A DENY ACL takes precedence over every ALLOW ACL. READ, WRITE, DELETE and ALTER each imply DESCRIBE.",
		Example: `  odradek acl add --allow alice --producer --topic orders
  odradek acl add --allow bob --consumer --topic orders --group billing
  odradek acl add --allow carol --operation read,describe --topic logs- --resource-pattern-type prefixed
  odradek acl add --allow Group:billing --producer --topic invoices
  odradek acl add --deny '*' --operation delete --topic orders`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Sensitive.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		var acls []clientlib.ACL
		for _, host := range distinctOr(hosts, "*") {
			forHost, err := flags.newACLs(s.cmd, allow, deny, host, producer, consumer)
			if err != nil {
				return err
			}
			acls = append(acls, forHost...)
		}
		if err := s.admin().CreateACLs(ctx, acls...); err != nil {
			return err
		}
		s.warnIneffectiveACLs(ctx, acls)
		return s.showACLs(acls)
	})
	flags.add(cmd, "literal")
	cmd.Flags().StringArrayVar(&allow, "allow", nil, "user or Group:NAME to allow, or * for all users (repeatable)")
	cmd.Flags().StringArrayVar(&deny, "deny", nil, "user or Group:NAME to deny, or * for all users (repeatable)")
	cmd.Flags().StringArrayVar(&hosts, "host", nil,
		"client IP address that the ACL applies to, or a range such as 10.0.0.0/8 (repeatable; default: *)")
	cmd.Flags().BoolVar(&producer, "producer", false, "select the operations that a producer needs on each resource")
	cmd.Flags().BoolVar(&consumer, "consumer", false, "select the operations that a consumer needs on each resource")
	return cmd
}

// newACLs returns the ACLs that the flags of acl add specify.
func (r *resources) newACLs(cmd *cobra.Command, allow, deny []string, host string, producer, consumer bool) (
	acls []clientlib.ACL, err error) {
	selected, err := r.selected(cmd)
	if err != nil {
		return nil, err
	}
	operations, err := r.parseOperations()
	if err != nil {
		return nil, err
	}
	if len(allow)+len(deny) == 0 || len(selected) == 0 || len(operations) == 0 && !producer && !consumer {
		return nil, usagef("incomplete ACL: specify --allow or --deny NAME, a resource such as --topic NAME, and " +
			"--operation, --producer or --consumer")
	}
	if allow, err = principals("allow", allow); err != nil {
		return nil, err
	}
	if deny, err = principals("deny", deny); err != nil {
		return nil, err
	}
	if err := validate.Host(host); err != nil {
		return nil, usagef("invalid --host %s: %w", host, err)
	}
	for _, operation := range operations {
		if !slices.ContainsFunc(selected, func(a clientlib.ACL) bool { return supports(a.Type, operation) }) {
			return nil, usagef("--operation %s does not apply to a %s resource; %s", operation, selected[0].Type,
				operationsOf(selected[0].Type))
		}
	}
	for _, a := range selected {
		if err := checkNewACL(&a, cmd.Flags().Changed("resource-pattern-type")); err != nil {
			return nil, err
		}
		wanted := slices.Concat(operations, roleOperations(a.Type, producer, consumer))
		if !slices.ContainsFunc(wanted, func(operation kmsg.ACLOperation) bool {
			return supports(a.Type, operation)
		}) {
			return nil, usagef("none of the selected operations applies to %s %s: %s", a.Type, a.Name,
				operationsOf(a.Type))
		}
		a.Host = host
		for _, a.Operation = range wanted {
			for _, a.Principal = range allow {
				a.Permission = kmsg.ACLPermissionTypeAllow
				acls = append(acls, a)
			}
			for _, a.Principal = range deny {
				a.Permission = kmsg.ACLPermissionTypeDeny
				acls = append(acls, a)
			}
		}
	}
	return acls, nil
}

// operationsOf returns a hint that lists the operations of a resource type.
func operationsOf(on kmsg.ACLResourceType) string {
	var names []string
	for _, operation := range supportedOperations(on) {
		if name := operation.String(); name != "UNKNOWN" { // kmsg has no name for the newest operations
			names = append(names, strings.ToLower(name))
		}
	}
	return fmt.Sprintf("a %s resource supports --operation %s or all", on, strings.Join(names, ", "))
}

// roleOperations returns the operations that kafka-acls allows for --producer and --consumer.
func roleOperations(on kmsg.ACLResourceType, producer, consumer bool) (out []kmsg.ACLOperation) {
	if producer && on == kmsg.ACLResourceTypeTopic {
		out = append(out, kmsg.ACLOperationWrite, kmsg.ACLOperationDescribe, kmsg.ACLOperationCreate)
	}
	if producer && on == kmsg.ACLResourceTypeTransactionalId {
		out = append(out, kmsg.ACLOperationWrite, kmsg.ACLOperationDescribe)
	}
	if consumer && on == kmsg.ACLResourceTypeTopic {
		out = append(out, kmsg.ACLOperationRead, kmsg.ACLOperationDescribe)
	}
	if consumer && on == kmsg.ACLResourceTypeGroup {
		out = append(out, kmsg.ACLOperationRead)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

type aclJSON struct {
	Principal  string `json:"principal"`
	Permission string `json:"permission"`
	Operation  string `json:"operation"`
	Type       string `json:"type"`
	Name       string `json:"name"`
	Pattern    string `json:"pattern"`
	Host       string `json:"host"`
}

func jsonOfACL(a clientlib.ACL) aclJSON {
	return aclJSON{a.Principal, a.Permission.String(), a.Operation.String(), a.Type.String(), a.Name,
		a.Pattern.String(), a.Host}
}

func (s *session) showACLs(acls []clientlib.ACL) error {
	slices.SortFunc(acls, func(a, b clientlib.ACL) int {
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Pattern, b.Pattern), cmp.Compare(a.Principal, b.Principal), cmp.Compare(a.Permission, b.Permission),
			cmp.Compare(a.Operation, b.Operation), cmp.Compare(a.Host, b.Host))
	})
	list := []aclJSON{}
	var lines [][]string
	for _, a := range acls {
		l := jsonOfACL(a)
		list = append(list, l)
		lines = append(lines, []string{l.Principal, l.Permission, l.Operation, l.Type, l.Name, l.Pattern, l.Host})
	}
	return s.show(list, []string{"PRINCIPAL", "PERMISSION", "OPERATION", "TYPE", "NAME", "PATTERN", "HOST"}, lines, nil)
}

// filters returns the filters for acl list and acl delete, one for each selected resource and operation.
func (r *resources) filters(cmd *cobra.Command, user string) (out []clientlib.ACLFilter, err error) {
	selected, err := r.selected(cmd)
	if err != nil {
		return nil, err
	}
	if user != "" {
		if user, err = principal(user); err != nil {
			return nil, err
		}
	}
	if len(selected) == 0 {
		pattern, _ := kmsg.ParseACLResourcePatternType(r.pattern) // validated by selected
		selected = []clientlib.ACL{{Pattern: pattern}}
	}
	operations, err := r.parseOperations()
	if err != nil {
		return nil, err
	}
	if len(operations) == 0 {
		operations = []kmsg.ACLOperation{kmsg.ACLOperationAny}
	}
	for _, a := range selected {
		for _, operation := range operations {
			f := clientlib.ACLFilter(a)
			f.Operation, f.Principal = operation, user
			out = append(out, f)
		}
	}
	return out, nil
}

// filtersForUsers returns the filters for each user, or for all users if none is given.
func (r *resources) filtersForUsers(cmd *cobra.Command, users []string) (all []clientlib.ACLFilter, err error) {
	for _, user := range distinctOr(users, "") {
		filters, err := r.filters(cmd, user)
		if err != nil {
			return nil, err
		}
		all = append(all, filters...)
	}
	return r.narrow(cmd, all)
}

// distinctOr returns the values of a list flag without duplicates, or its default if the flag was not given.
func distinctOr(values []string, fallback string) []string {
	if len(values) == 0 {
		return []string{fallback}
	}
	return slices.Compact(slices.Sorted(slices.Values(values)))
}

func aclList() *cobra.Command {
	var flags resources
	var users []string
	cmd := onCluster(&cobra.Command{
		Use: "list", Short: "List ACLs",
		Example: `  odradek acl list
  odradek acl list --user alice
  odradek acl list --topic orders --resource-pattern-type match    # include prefixed and * ACLs`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Sensitive.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		filters, err := flags.filtersForUsers(s.cmd, users)
		if err != nil {
			return err
		}
		var all []clientlib.ACL
		for _, f := range filters {
			found, err := s.admin().ACLs(ctx, f)
			if err != nil {
				return err
			}
			all = append(all, found...)
		}
		if len(all) == 0 {
			validate.WarnOfLiterals(s.say, "principal", users...)
			validate.WarnOfLiterals(s.say, "resource", slices.Concat(flags.topics, flags.groups, flags.txns)...)
		}
		return s.showACLs(withoutMemberships(all))
	})
	flags.add(cmd, "any")
	flags.addFilterFlags(cmd)
	cmd.Flags().StringArrayVar(&users, "user", nil, "list only the ACLs of this user or Group:NAME (repeatable)")
	return cmd
}

func aclDelete() *cobra.Command {
	var flags resources
	var users []string
	cmd := onCluster(&cobra.Command{
		Use: "delete", Short: "Delete ACLs and print the deleted entries",
		Example: `  odradek acl delete --user alice --topic orders
  odradek acl delete --topic logs- --resource-pattern-type prefixed --operation write
  odradek acl delete --user bob --permission deny --host 10.0.0.7`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Destructive.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		filters, err := flags.filtersForUsers(s.cmd, users)
		if err != nil {
			return err
		}
		if len(users) == 0 && filters[0].Name == "" {
			return usagef("this command would delete all ACLs: specify --user, or a resource such as --topic NAME")
		}
		if s.isDryRun() {
			return s.previewACLDeletion(ctx, filters)
		}
		var deleted []clientlib.ACL
		for _, f := range filters {
			found, err := s.admin().DeleteACLs(ctx, f)
			if deleted = append(deleted, found...); err != nil {
				return err
			}
		}
		if len(deleted) == 0 {
			s.say("odradek: no ACL matches the filter; nothing was deleted")
		}
		return s.showACLs(deleted)
	})
	flags.add(cmd, "any")
	flags.addFilterFlags(cmd)
	cmd.Flags().StringArrayVar(&users, "user", nil, "delete only the ACLs of this user or Group:NAME (repeatable)")
	return cmdclass.WithDryRun(cmd)
}
