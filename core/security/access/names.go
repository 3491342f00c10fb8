package access

import (
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// dnSpaces matches the spaces that openssl prints around the parts of a distinguished name. Java omits them.
var dnSpaces = regexp.MustCompile(`^([A-Z]+) *= *|, *([A-Z]+) *= *`)

// CertificateName converts a distinguished name from the format of openssl to that of Java by removing the extra
// spaces. It returns any other name unchanged.
func CertificateName(name string) string {
	first := dnSpaces.FindStringIndex(name)
	if first == nil || first[0] != 0 {
		return name
	}
	return dnSpaces.ReplaceAllStringFunc(name, func(part string) string { return strings.ReplaceAll(part, " ", "") })
}

// Supports reports whether an operation is valid for a resource type. An ACL for any other operation has no effect.
func Supports(on kmsg.ACLResourceType, operation kmsg.ACLOperation) bool {
	of, known := operations[on]
	return !known || operation == kmsg.ACLOperationAll || slices.Contains(of, operation)
}

// Operations returns the valid operations of a resource type.
func Operations(on kmsg.ACLResourceType) []kmsg.ACLOperation { return slices.Clone(operations[on]) }
