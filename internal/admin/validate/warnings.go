package validate

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"odradek/clientlib"
	"odradek/core/security/access"
	"odradek/internal/admin/aclcheck"
)

// literalWarning returns a warning if a valid name resembles a pattern or a list, and otherwise "".
func literalWarning(what, name string) string {
	switch {
	case name != "*" && strings.Contains(name, "*"):
		return fmt.Sprintf("%s is not a wildcard, and matches only the %s with exactly this name: name each %[2]s",
			name, what)
	case LooksLikeList(name):
		return fmt.Sprintf("%s is one %s, not a list: name each %[2]s separately", name, what)
	}
	return ""
}

// WarnOfLiterals logs a warning for each name that resembles a pattern or a list.
func WarnOfLiterals(log func(format string, args ...any), what string, names ...string) {
	for _, name := range names {
		if warning := literalWarning(what, name); warning != "" {
			log("odradek: warning: %s", warning)
		}
	}
}

// PatternWarning returns a warning if NAME or PREFIX* resembles a regular expression or a list, and otherwise "".
func PatternWarning(pattern string) string {
	if stem, ok := strings.CutSuffix(pattern, ".*"); ok {
		return fmt.Sprintf("%s is not a regular expression, so it requires the dot; %s* does not", pattern, stem)
	}
	if LooksLikeList(pattern) || strings.ContainsAny(pattern, "|^?[") {
		return pattern + " is not a list or a regular expression: give each NAME or PREFIX* separately"
	}
	return ""
}

// ACLWarnings returns the reasons why a new ACL may not match what the user intended. The checker may be nil.
func ACLWarnings(a clientlib.ACL, checker *aclcheck.Checker) []string {
	warnings := []string{principalWarning(a.Principal, checker), literalWarning("resource", a.Name)}
	if address, _ := netip.ParseAddr(a.Host); address.IsUnspecified() {
		warnings = append(warnings, "host "+a.Host+" matches no client: for all addresses, use *")
	}
	return slices.DeleteFunc(warnings, func(warning string) bool { return warning == "" })
}

func principalWarning(principal string, checker *aclcheck.Checker) string {
	switch kind, name, _ := strings.Cut(principal, ":"); {
	case kind == "User" && strings.HasPrefix(strings.ToLower(name), "group:"):
		return principal + " is a user: for a group, write Group:NAME"
	case name == "*" || kind == access.GroupType && checker != nil && checker.HasMembers(name):
		return ""
	default:
		return literalWarning(strings.ToLower(kind), principal)
	}
}
