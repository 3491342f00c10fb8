package registry

import (
	"net/http"
	"strings"

	"odradek/internal/services/registry/state"
)

// route is one operation of the REST API.
type route struct {
	method string
	path   string     // {name} matches one segment, and a final * matches the rest
	name   string     // for metrics and the audit log
	kind   state.Kind // zero if the response does not depend on the schemas
	body   func([]byte, *state.Request) *state.Error
	render func(*call) any // see writeResult
}

const versionPath = "subjects/{subject}/versions/{version}"

var routes = []route{
	{"GET", "schemas/ids/{id}", "GetSchema", state.GetByID, nil, renderSchema},
	{"GET", "schemas/ids/{id}/schema", "GetSchema", state.GetByID, nil, renderText},
	{"GET", "schemas/ids/{id}/subjects", "ListSchemaUses", state.ListUses, nil, renderUsingSubjects},
	{"GET", "schemas/ids/{id}/versions", "ListSchemaUses", state.ListUses, nil, renderUsingVersions},
	{"GET", "schemas/guids/{guid}", "GetSchema", state.GetByGUID, nil, renderSchema},
	{"GET", "schemas/guids/{guid}/ids", "ListSchemaUses", state.ListIDs, nil, renderContextIDs},
	{"GET", "schemas", "ListSchemas", state.ListSchemas, nil, renderVersions},
	{"GET", "schemas/types", "ListTypes", 0, nil, constant([]string{"JSON", "PROTOBUF", "AVRO"})},

	{"GET", "subjects", "ListSubjects", state.ListSubjects, nil, renderNames},
	{"POST", "subjects/{subject}", "LookupSchema", state.Lookup, parseSchemaBody, renderVersion},
	{"DELETE", "subjects/{subject}", "DeleteSubject", state.DeleteSubject, nil, renderNumbers},
	{"GET", "subjects/{subject}/metadata", "GetVersion", state.GetByMetadata, nil, renderVersion},
	{"GET", "subjects/{subject}/versions", "ListVersions", state.ListVersions, nil, renderNumbers},
	{"POST", "subjects/{subject}/versions", "RegisterSchema", state.Register, parseSchemaBody, renderRegistered},
	{"GET", versionPath, "GetVersion", state.GetVersion, nil, renderVersion},
	{"DELETE", versionPath, "DeleteVersion", state.DeleteVersion, nil, renderNumber},
	{"GET", versionPath + "/schema", "GetVersion", state.GetVersion, nil, renderText},
	{"GET", versionPath + "/referencedby", "ListReferrers", state.ListReferrers, nil, renderNumbers},

	{"POST", "compatibility/subjects/{subject}/versions", "CheckCompatibility", state.CheckCompatibility,
		parseSchemaBody, renderCompatibility},
	{"POST", "compatibility/" + versionPath, "CheckCompatibility", state.CheckCompatibility,
		parseSchemaBody, renderCompatibility},

	{"GET", "config", "GetConfig", state.GetConfig, nil, renderConfig},
	{"PUT", "config", "SetConfig", state.SetConfig, parseConfigBody, renderConfigUpdate},
	{"DELETE", "config", "DeleteConfig", state.DeleteConfig, nil, renderConfig},
	{"GET", "config/{subject}", "GetConfig", state.GetConfig, nil, renderConfig},
	{"PUT", "config/{subject}", "SetConfig", state.SetConfig, parseConfigBody, renderConfigUpdate},
	{"DELETE", "config/{subject}", "DeleteConfig", state.DeleteConfig, nil, renderConfig},
	{"GET", "mode", "GetMode", state.GetMode, nil, renderMode},
	{"PUT", "mode", "SetMode", state.SetMode, parseModeBody, renderMode},
	{"DELETE", "mode", "DeleteMode", state.DeleteMode, nil, renderMode},
	{"GET", "mode/{subject}", "GetMode", state.GetMode, nil, renderMode},
	{"PUT", "mode/{subject}", "SetMode", state.SetMode, parseModeBody, renderMode},
	{"DELETE", "mode/{subject}", "DeleteMode", state.DeleteMode, nil, renderMode},

	{"GET", "", "Root", 0, nil, constant(struct{}{})},
	{"GET", "contexts", "ListContexts", state.ListContexts, nil, renderNames},
	{"GET", "v1/metadata/id", "GetClusterID", 0, nil, renderClusterID},
	{"GET", "associations/resources/*", "ListAssociations", 0, nil, constant([]string{})},
}

// findRoute returns the route for a request. It does not use http.ServeMux, which would redirect some paths that
// clients send and would return errors as plain text.
func findRoute(method string, segments []string) (*route, *state.Error) {
	if method == http.MethodHead {
		method = http.MethodGet
	}
	var allowed []string
	for i := range routes {
		if r := &routes[i]; r.matches(segments) {
			if r.method == method {
				return r, nil
			}
			allowed = append(allowed, r.method)
		}
	}
	if len(allowed) > 0 {
		return nil, state.Errorf(http.StatusMethodNotAllowed, "This path supports only %s.",
			strings.Join(allowed, ", "))
	}
	return nil, state.Errorf(http.StatusNotFound, "The schema registry has no such path. Write a slash in a subject "+
		"name as %%2F.")
}

func (r *route) matches(segments []string) bool {
	rest := r.path
	for _, segment := range segments {
		var want string
		if want, rest, _ = strings.Cut(rest, "/"); want == "*" {
			return true
		}
		if segment == "" || want != segment && !strings.HasPrefix(want, "{") {
			return false
		}
	}
	return rest == ""
}
