package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/security/access"
)

// tokenOperations lists the operations of the resource types that control delegation tokens.
var tokenOperations = map[kmsg.ACLResourceType][]kmsg.ACLOperation{
	kmsg.ACLResourceTypeDelegationToken: {kmsg.ACLOperationDescribe},
	kmsg.ACLResourceTypeUser:            {kmsg.ACLOperationCreateTokens, kmsg.ACLOperationDescribeTokens},
}

func supportedOperations(on kmsg.ACLResourceType) []kmsg.ACLOperation {
	return append(access.Operations(on), tokenOperations[on]...)
}

func supports(on kmsg.ACLResourceType, operation kmsg.ACLOperation) bool {
	return operation == kmsg.ACLOperationAll || slices.Contains(supportedOperations(on), operation)
}

// tokenResources are the flags that name delegation tokens and their owners.
type tokenResources struct{ tokens, owners []string }

func (r *tokenResources) addTokenFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&r.tokens, "delegation-token", nil,
		"delegation token ID, or * for all tokens (repeatable)")
	cmd.Flags().StringArrayVar(&r.owners, "user-principal", nil,
		"user whose delegation tokens are the ACL's resource, or * for all users (repeatable)")
}

func (r *tokenResources) appendTokenResources(cmd *cobra.Command, list []clientlib.ACL,
	pattern kmsg.ACLResourcePatternType) ([]clientlib.ACL, error) {
	if err := rejectEmptyFlags(cmd, "delegation-token", "user-principal"); err != nil {
		return nil, err
	}
	for _, id := range r.tokens {
		list = append(list,
			clientlib.ACL{Type: kmsg.ACLResourceTypeDelegationToken, Name: strings.TrimSpace(id), Pattern: pattern})
	}
	for _, owner := range r.owners {
		name, err := principal(owner)
		switch {
		case err != nil:
			return nil, err
		case strings.HasPrefix(name, groupPrefix): // such entries store the members of a group
			return nil, usagef("invalid --user-principal %s: expected a user, because a group owns no tokens", owner)
		case name == "User:*":
			name = "*"
		}
		list = append(list, clientlib.ACL{Type: kmsg.ACLResourceTypeUser, Name: name, Pattern: pattern})
	}
	return list, nil
}

// entryFilter holds the flags of acl list and acl delete that select a host and a permission.
type entryFilter struct {
	hosts      []string
	permission string
}

func (e *entryFilter) addFilterFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&e.hosts, "host", nil,
		"select only the ACLs with exactly this host, such as 10.0.0.7 or * (repeatable)")
	cmd.Flags().StringVar(&e.permission, "permission", "", "select only the ACLs of this type: allow or deny")
}

// narrow returns a copy of the filters for each selected host, restricted to the selected permission.
func (e *entryFilter) narrow(cmd *cobra.Command, filters []clientlib.ACLFilter) (out []clientlib.ACLFilter, _ error) {
	if err := rejectEmptyFlags(cmd, "host", "permission"); err != nil {
		return nil, err
	}
	permission, known := map[string]kmsg.ACLPermissionType{"": kmsg.ACLPermissionTypeAny,
		"allow": kmsg.ACLPermissionTypeAllow, "deny": kmsg.ACLPermissionTypeDeny}[strings.ToLower(e.permission)]
	if !known {
		return nil, usagef("invalid --permission %s: expected allow or deny", e.permission)
	}
	for _, f := range filters {
		for _, host := range distinctOr(e.hosts, "") {
			f.Host, f.Permission = strings.TrimSpace(host), permission
			out = append(out, f)
		}
	}
	return out, nil
}
