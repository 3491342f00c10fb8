package registry

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"odradek/internal/services/registry/state"
)

// call holds the state of one HTTP request while the server handles it.
type call struct {
	store         *Store
	route         *route
	query         url.Values
	offset, limit int    // of a list; a negative limit means all
	language      string // see clientLanguage
	request       state.Request
	response      state.Response
}

// parseURL selects the route, and fills in the request from the path and the query. It ignores unknown parameters.
func (c *call) parseURL(method string, u *url.URL) (err *state.Error) {
	var segments []string
	if path := strings.Trim(u.EscapedPath(), "/"); path != "" {
		segments = strings.Split(path, "/")
	}
	for i, segment := range segments {
		segments[i], _ = url.PathUnescape(segment) // EscapedPath returns only valid escapes
	}
	scope := ""
	if len(segments) > 2 && segments[0] == "contexts" {
		scope, segments = ":."+strings.TrimPrefix(strings.Trim(segments[1], ":"), ".")+":", segments[2:]
	}
	if c.route, err = findRoute(method, segments); err != nil {
		return err
	}
	c.query = u.Query()
	if err := c.parseQuery(scope); err != nil {
		return err
	}
	for i, name := range strings.Split(c.route.path, "/") {
		if strings.HasPrefix(name, "{") {
			err = cmp.Or(err, c.parseSegment(name, segments[i]))
		}
	}
	if !strings.HasPrefix(c.request.Subject, ":.") {
		c.request.Subject = scope + c.request.Subject
	}
	return err
}

func (c *call) parseSegment(name, value string) *state.Error {
	r := &c.request
	switch name {
	case "{subject}":
		r.Subject = value
	case "{version}":
		number, err := strconv.ParseInt(value, 10, 32)
		if strings.EqualFold(value, "latest") {
			number, err = state.Latest, nil
		}
		if r.Version = int32(number); err != nil || number < 1 && number != state.Latest { // clients match the message
			return state.Errorf(state.InvalidVersion, "The specified version %.40q is not a valid version id; use a "+
				`positive number or "latest".`, value)
		}
	case "{id}":
		id, err := strconv.ParseInt(value, 10, 32)
		if r.ID, r.Subject = int32(id), c.query.Get("subject"); err != nil {
			return state.Errorf(state.SchemaNotFound, "Schema %.40q not found; an ID is a 32-bit number.", value)
		}
	case "{guid}":
		var ok bool
		if r.GUID, ok = state.ParseGUID(value); !ok {
			return state.Errorf(state.SchemaNotFound, "Schema %.40q not found; a GUID has the form of a UUID.", value)
		}
	}
	return nil
}

func (c *call) flag(name string) bool { return strings.EqualFold(c.query.Get(name), "true") }

func (c *call) parseQuery(scope string) *state.Error {
	c.request = state.Request{Kind: c.route.kind, Prefix: c.query.Get("subjectPrefix"),
		Normalize: c.flag("normalize"), Deleted: c.flag("deleted"), DeletedOnly: c.flag("deletedOnly"),
		LatestOnly: c.flag("latestOnly"), Permanent: c.flag("permanent"), Force: c.flag("force"),
		DefaultToGlobal: c.flag("defaultToGlobal"), FetchMaxID: c.flag("fetchMaxId"), Verbose: c.flag("verbose"),
		Aliases: c.flag("aliases"), DeletedAsNegative: c.flag("deletedAsNegative"), RuleType: c.query.Get("ruleType")}
	r := &c.request
	if r.Kind == state.ListSubjects && !c.query.Has("subjectPrefix") {
		r.Prefix = ":*:"
	}
	if scope != "" {
		r.Prefix = state.Qualify(scope, strings.TrimPrefix(r.Prefix, ":*:"))
	}
	if keys, values := c.query["key"], c.query["value"]; r.Kind == state.GetByMetadata {
		r.Properties = map[string]string{}
		for i, key := range keys[:min(len(keys), len(values))] {
			r.Properties[key] = values[i]
		}
	}
	offset, offsetErr := strconv.Atoi(cmp.Or(c.query.Get("offset"), "0"))
	limit, limitErr := strconv.Atoi(cmp.Or(c.query.Get("limit"), "-1"))
	if offsetErr != nil || limitErr != nil {
		return state.Errorf(http.StatusBadRequest, "The parameters offset and limit must be integers.")
	}
	c.offset, c.limit = max(offset, 0), cmp.Or(limit, -1)
	return nil
}
