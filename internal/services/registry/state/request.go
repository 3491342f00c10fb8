package state

import "slices"

// Latest is the version number that selects the last version of a subject.
const Latest = -1

// Kind is the type of a request.
type Kind int

// The kinds of requests. In each comment, the Request fields that the kind uses come before the colon, and the Response
// fields that it sets come after it.
const (
	Register           Kind = iota + 1 // Subject, Schema, Normalize, ID, Version: Version
	Lookup                             // Subject, Schema, Normalize, Deleted: Version
	CheckCompatibility                 // Subject, Schema, Version (0: as the level requires): Differences
	GetVersion                         // Subject, Version, Deleted: Version
	GetByID                            // ID, Subject, FetchMaxID: Version, MaxID, Use
	GetByGUID                          // GUID: Version
	GetByMetadata                      // Subject, Properties, Deleted: Version
	ListSubjects                       // Prefix, Deleted, DeletedOnly: Names
	ListVersions                       // Subject, Deleted, DeletedOnly: Numbers
	ListSchemas                        // Prefix, Deleted, LatestOnly: Versions
	ListUses                           // ID, Subject, Deleted: Versions
	ListReferrers                      // Subject, Version: Numbers (schema IDs)
	ListContexts                       // no fields: Names
	DeleteSubject                      // Subject, Permanent: Numbers
	DeleteVersion                      // Subject, Version, Permanent: Version
	GetConfig                          // Subject, DefaultToGlobal: Config
	SetConfig                          // Subject, Config: Config
	DeleteConfig                       // Subject: Config
	GetMode                            // Subject, DefaultToGlobal: Mode
	SetMode                            // Subject, Mode, Force: Mode
	DeleteMode                         // Subject: Mode
	ListIDs                            // GUID: Versions (one for each context)
)

// Request is a request of the REST API.
type Request struct {
	Kind       Kind
	Subject    string // for configs and modes, also ":.context:", or empty for the whole registry
	Prefix     string // starts with ":*:" to match in all contexts
	Version    int32
	ID         int32
	GUID       GUID
	Schema     Schema
	Config     Config
	Mode       string
	Properties map[string]string
	RuleType   string // ListSchemas returns only the versions that have such a rule

	Normalize, Deleted, DeletedOnly, LatestOnly, Permanent, Force, DefaultToGlobal, FetchMaxID bool
	Aliases, DeletedAsNegative, Verbose                                                        bool
	// KeepIndexes turns normalization off for a schema whose Protobuf messages it would renumber.
	KeepIndexes bool

	Access Access // nil allows everything
}

// Response is the result of a Request. If Err is set, the other fields have no meaning.
type Response struct {
	Err         *Error
	Version     *Version
	Versions    []*Version
	Names       []string
	Numbers     []int32
	Differences []string
	Config      Config
	Mode        string
	MaxID       int32
	Use         *Version            // a version that has the ID, if the request names a subject or a context
	Aliases     map[string][]string // by the subject that they name

	Changed bool // the request appended records
	Stale   bool // the node could not catch up, and responded from memory
	// provisional is set if the response came from a fallback search in other contexts. It is valid only if the
	// requested subject has no match of its own.
	provisional bool
}

// decision holds the state of one call to View.Decide: the request, the response and the records to append.
type decision struct {
	view       *View
	request    Request
	response   Response
	records    []Record
	unreadable map[*Version]bool // caches negative results of the method readable
}

// handlers describes each kind of request.
var handlers = map[Kind]struct {
	run     func(*decision) *Error
	needs   Permission // on the subject; empty if run checks the permissions
	aliased bool       // the subject may be an alias
}{
	Register:           {(*decision).register, Describe, true},
	Lookup:             {(*decision).lookup, Describe, true},
	CheckCompatibility: {(*decision).checkCompatibility, Describe, true},
	GetVersion:         {(*decision).getVersion, "", true},
	GetByID:            {(*decision).getByID, "", true},
	GetByGUID:          {(*decision).getByGUID, "", false},
	GetByMetadata:      {(*decision).getByMetadata, Describe, true},
	ListSubjects:       {(*decision).listSubjects, "", false},
	ListVersions:       {(*decision).listVersions, Describe, true},
	ListSchemas:        {(*decision).listSchemas, "", false},
	ListUses:           {(*decision).listVersionsWithID, "", true},
	ListReferrers:      {(*decision).listReferrers, "", true},
	ListIDs:            {(*decision).listIDs, "", false},
	ListContexts:       {(*decision).listContexts, "", false},
	DeleteSubject:      {(*decision).deleteSubject, Delete, true},
	DeleteVersion:      {(*decision).deleteVersion, Delete, true},
	GetConfig:          {(*decision).getConfig, "", false},
	SetConfig:          {(*decision).setConfig, AlterConfigs, false},
	DeleteConfig:       {(*decision).deleteConfig, AlterConfigs, false},
	GetMode:            {(*decision).getMode, "", false},
	SetMode:            {(*decision).setMode, AlterConfigs, false},
	DeleteMode:         {(*decision).deleteMode, AlterConfigs, false},
}

// Decide evaluates a request. If it returns records, the response is valid only after the records have been appended,
// as one batch, exactly at offset End.
func (v *View) Decide(request Request) (Response, []Record) {
	d := decision{view: v, request: request}
	if err := d.run(); err != nil {
		return Response{Err: err}, nil
	}
	d.response.Changed = len(d.records) > 0
	return d.response, d.records
}

func (d *decision) run() *Error {
	r := &d.request
	handler, ok := handlers[r.Kind]
	if !ok {
		return Errorf(NotPermitted, "Unknown kind of request: %d.", r.Kind)
	}
	given := r.Subject
	if r.Subject = Qualify("", given); r.Subject != Qualify("", r.Subject) || contextOf(given) != contextOf(r.Subject) {
		return Errorf(InvalidSubject, "The subject %q names more than one context.", given)
	}
	if own := d.view.setting(keyConfig, r.Subject); handler.aliased && own != nil && own.config.hasAlias() {
		r.Subject = Qualify(r.Subject, *own.config.Alias)
	}
	if handler.needs != "" {
		if err := d.require(handler.needs, r.Subject); err != nil {
			return err
		}
	}
	return handler.run(d)
}

// write adds a record for every known encoding of the key. Otherwise, compaction would keep an outdated record whose
// key is encoded differently.
func (d *decision) write(key recordKey, value []byte) {
	standard := key.encode()
	for form := range d.view.keyEncodings.within(func(f keyEncoding) int { return f.key.compare(key) }) {
		if other := []byte(form.bytes); !slices.Equal(other, standard) {
			d.records = append(d.records, Record{Key: other, Value: value})
		}
	}
	d.records = append(d.records, Record{Key: standard, Value: value})
}
