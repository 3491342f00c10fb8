package state

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	defaultContext  = "."
	allContexts     = ":*:"
	globalContext   = ":.__GLOBAL:" // newer Confluent releases store defaults for all contexts under this name
	maxSubjectBytes = 1024
)

// SplitSubject splits ":.context:name" into ".context" and "name". Any other subject is in the default context, ".".
func SplitSubject(subject string) (context, name string) {
	if !strings.HasPrefix(subject, ":.") {
		return defaultContext, subject
	}
	context, name, _ = strings.Cut(subject[1:], ":")
	return context, name
}

func joinSubject(context, name string) string {
	if context == defaultContext {
		return name
	}
	return ":" + context + ":" + name
}

func contextOf(subject string) string {
	context, _ := SplitSubject(subject)
	return context
}

// Qualify returns the full name of a subject that the parent subject mentions, for example in a reference. A subject
// without a context is in its parent's context.
func Qualify(parent, subject string) string {
	if strings.HasPrefix(subject, ":.") {
		return joinSubject(SplitSubject(subject))
	}
	return joinSubject(contextOf(parent), subject)
}

// checkScope validates a subject, a context (":.name:") or the global scope ("") before it is written.
func checkScope(subject string) *Error {
	context, name := SplitSubject(subject)
	switch {
	case len(subject) > maxSubjectBytes:
		return Errorf(InvalidSubject, "The subject name has %d bytes; the limit is %d.", len(subject), maxSubjectBytes)
	case !utf8.ValidString(subject) || strings.ContainsFunc(subject, unicode.IsControl):
		return Errorf(InvalidSubject, "The subject %q contains a control character or invalid UTF-8.", subject)
	case name == "__GLOBAL" || name == "__EMPTY" || strings.HasPrefix(name, allContexts) ||
		strings.HasPrefix(name, ":."):
		return Errorf(InvalidSubject, "The subject name %q is reserved; choose another name.", name)
	case strings.ContainsFunc(context, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-", r)
	}):
		return Errorf(InvalidSubject, "The context %q is invalid; use letters, digits, '.', '_' and '-'.", context)
	}
	return nil
}

func describeScope(subject string) string {
	switch context, name := SplitSubject(subject); {
	case subject == "":
		return "The registry"
	case name == "":
		return "Context '" + context + "'"
	}
	return "Subject '" + subject + "'"
}
