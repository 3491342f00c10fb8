package state

import "fmt"

// Error is an error of the REST API. The first three digits of its code are the HTTP status.
type Error struct {
	Code    int    `json:"error_code"`
	Message string `json:"message"`
}

func (e *Error) Error() string { return e.Message }

// The error codes of the REST API.
const (
	Forbidden             = 40301
	SubjectNotFound       = 40401
	VersionNotFound       = 40402
	SchemaNotFound        = 40403
	SubjectSoftDeleted    = 40404
	SubjectNotSoftDeleted = 40405
	VersionSoftDeleted    = 40406
	VersionNotSoftDeleted = 40407
	ConfigNotFound        = 40408
	ModeNotFound          = 40409
	Incompatible          = 40901
	InvalidSchema         = 42201
	InvalidVersion        = 42202
	InvalidLevel          = 42203
	InvalidMode           = 42204
	NotPermitted          = 42205
	StillReferenced       = 42206
	InvalidSubject        = 42208
	TooLarge              = 42209
	StoreError            = 50001
	Timeout               = 50002
)

// Errorf returns an Error with a formatted message.
func Errorf(code int, format string, args ...any) *Error {
	return &Error{code, fmt.Sprintf(format, args...)}
}

// Clients match the first words of the following messages.

func subjectNotFound(subject string) *Error {
	return Errorf(SubjectNotFound, "Subject '%s' not found.", subject)
}

func versionNotFound(subject string, number int32) *Error {
	return Errorf(VersionNotFound, "Version %d not found in subject '%s'.", number, subject)
}

func schemaNotFound(subject string) *Error {
	return Errorf(SchemaNotFound, "Schema not found in subject '%s'.", subject)
}

func invalidSchema(format string, args ...any) *Error {
	return Errorf(InvalidSchema, "Invalid schema: "+format, args...)
}
