// Package state forwards to odradek/internal/services/registry/state.
//
// Deprecated: This package is not part of the client library. It only keeps existing programs compiling.
package state

import "odradek/internal/services/registry/state"

const (
	AlterConfigs          = state.AlterConfigs
	Append                = state.Append
	CatchUp               = state.CatchUp
	CheckCompatibility    = state.CheckCompatibility
	Committed             = state.Committed
	ConfigNotFound        = state.ConfigNotFound
	Delete                = state.Delete
	DeleteConfig          = state.DeleteConfig
	DeleteMode            = state.DeleteMode
	DeleteSubject         = state.DeleteSubject
	DeleteVersion         = state.DeleteVersion
	Describe              = state.Describe
	Forbidden             = state.Forbidden
	GetByGUID             = state.GetByGUID
	GetByID               = state.GetByID
	GetByMetadata         = state.GetByMetadata
	GetConfig             = state.GetConfig
	GetMode               = state.GetMode
	GetVersion            = state.GetVersion
	Incompatible          = state.Incompatible
	InvalidLevel          = state.InvalidLevel
	InvalidMode           = state.InvalidMode
	InvalidSchema         = state.InvalidSchema
	InvalidSubject        = state.InvalidSubject
	InvalidVersion        = state.InvalidVersion
	Latest                = state.Latest
	ListContexts          = state.ListContexts
	ListIDs               = state.ListIDs
	ListReferrers         = state.ListReferrers
	ListSchemas           = state.ListSchemas
	ListSubjects          = state.ListSubjects
	ListUses              = state.ListUses
	ListVersions          = state.ListVersions
	Lookup                = state.Lookup
	ModeNotFound          = state.ModeNotFound
	NotAppended           = state.NotAppended
	NotPermitted          = state.NotPermitted
	Register              = state.Register
	Rejected              = state.Rejected
	Respond               = state.Respond
	SchemaNotFound        = state.SchemaNotFound
	SetConfig             = state.SetConfig
	SetMode               = state.SetMode
	StillReferenced       = state.StillReferenced
	StoreError            = state.StoreError
	SubjectNotFound       = state.SubjectNotFound
	SubjectNotSoftDeleted = state.SubjectNotSoftDeleted
	SubjectSoftDeleted    = state.SubjectSoftDeleted
	Timeout               = state.Timeout
	TooLarge              = state.TooLarge
	Unknown               = state.Unknown
	VersionNotFound       = state.VersionNotFound
	VersionNotSoftDeleted = state.VersionNotSoftDeleted
	VersionSoftDeleted    = state.VersionSoftDeleted
	Write                 = state.Write
	WriteIDHeader         = state.WriteIDHeader
)

var ErrIDConflict = state.ErrIDConflict

type (
	Access     = state.Access
	Action     = state.Action
	Assigned   = state.Assigned
	Config     = state.Config
	Error      = state.Error
	Evidence   = state.Evidence
	Formats    = state.Formats
	GUID       = state.GUID
	Kind       = state.Kind
	Matcher    = state.Matcher
	Operation  = state.Operation
	Options    = state.Options
	Outcome    = state.Outcome
	Parsed     = state.Parsed
	Permission = state.Permission
	Record     = state.Record
	Reference  = state.Reference
	Request    = state.Request
	Response   = state.Response
	Schema     = state.Schema
	State      = state.State
	Stats      = state.Stats
	Step       = state.Step
	StoreCheck = state.StoreCheck
	Version    = state.Version
	View       = state.View
)

func Confirmations(replicas, inSync, minISR int) int {
	return state.Confirmations(replicas, inSync, minISR)
}

func Errorf(code int, format string, args ...any) *Error {
	return state.Errorf(code, format, args...)
}

func New(options Options) *State {
	return state.New(options)
}

func NewOperation(request Request, writeID string) *Operation {
	return state.NewOperation(request, writeID)
}

func ParseAssigned(text string) (a Assigned, err error) {
	return state.ParseAssigned(text)
}

func ParseGUID(text string) (guid GUID, ok bool) {
	return state.ParseGUID(text)
}

func Qualify(parent, subject string) string {
	return state.Qualify(parent, subject)
}

func SplitSubject(subject string) (context, name string) {
	return state.SplitSubject(subject)
}
