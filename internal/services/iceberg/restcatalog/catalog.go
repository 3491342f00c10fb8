// Package restcatalog is a client of Iceberg's REST catalog protocol. Start reading at Catalog.
package restcatalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"odradek/internal/base/aws/awskeys"
	"odradek/internal/services/iceberg/table"
)

// Options configures a Catalog.
type Options struct {
	File        string        // iceberg.catalog.file
	Credentials string        // the source of AWS keys for SigV4, as in iceberg.url
	Region      string        // the default of rest.signing-region
	Timeout     time.Duration // of one call, including authentication
	WantsKeys   bool          // ask for vended credentials, even if the file does not
}

// Catalog implements table.Catalog and table.Browser. It reads its properties file before each call.
type Catalog struct {
	options Options
	client  *http.Client
	lock    chan struct{} // guards session; unlike with a mutex, a wait ends with its context
	session session
	grants  sync.Map // from the UUID of a table to its latest *grant

	lowercases atomic.Bool // follows the session, which the call that loads a table has configured
}

// New reads no file and makes no request. While the file is invalid, each call fails.
func New(o Options) *Catalog {
	// A redirect could send the credentials to another host.
	client := &http.Client{Transport: awskeys.NewTransport(http.ProxyFromEnvironment),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return &Catalog{options: o, client: client, lock: make(chan struct{}, 1)}
}

// CheckFile reports an invalid properties file. It makes no request.
func (c *Catalog) CheckFile() error { return (&Catalog{options: c.options}).reload(true) }

type object = map[string]any

// namespacePath treats the dots of a namespace as separators of levels.
func namespacePath(namespace string) string {
	return "/namespaces/" + strings.ReplaceAll(url.PathEscape(namespace), ".", levelSeparator)
}

func tablesPath(name table.Name) string { return namespacePath(name.Namespace) + "/tables" }

func tablePath(name table.Name) string { return tablesPath(name) + "/" + url.PathEscape(name.Table) }

// Load implements table.Catalog.
func (c *Catalog) Load(ctx context.Context, name table.Name, _ *table.Metadata) (*table.Metadata, error) {
	m, err := c.callForGrant(ctx, name, operation{method: http.MethodGet, path: tablePath(name)})
	if statusOf(err) == http.StatusNotFound {
		return nil, fmt.Errorf("%v: %w", name, table.ErrNoTable)
	}
	return m, err
}

// Create implements table.Catalog.
func (c *Catalog) Create(ctx context.Context, name table.Name, d table.Definition) (*table.Metadata, error) {
	// Some catalogs accept a table without its namespace, but do not list it. The principal may lack the permission to
	// create an existing namespace, so an error counts only if the namespace turns out to be missing.
	var namespaceErr error
	levels := strings.Split(name.Namespace, ".")
	for i := range levels {
		_, namespaceErr = c.call(ctx, operation{method: http.MethodPost, path: "/namespaces",
			body: object{"namespace": levels[:i+1], "properties": object{}}})
	}
	properties := map[string]string{"format-version": "2"}
	maps.Copy(properties, d.Properties)
	request := object{"name": name.Table, "location": d.Location, "schema": &d.Schema, "stage-create": false,
		"properties": properties, "partition-spec": d.Spec}
	m, err := c.createTable(ctx, name, maps.Clone(request))
	if len(d.Spec.Fields) > 0 && rejectsPartitioning(err) {
		request["partition-spec"] = table.Spec{}
		m, err = c.createTable(ctx, name, request)
	}
	if statusOf(err) == http.StatusNotFound && namespaceErr != nil {
		return nil, namespaceErr
	}
	return m, err
}

// createTable leaves the location to a catalog that rejects the request with one. Some catalogs require a location,
// and others forbid it.
func (c *Catalog) createTable(ctx context.Context, name table.Name, request object) (*table.Metadata, error) {
	op := operation{method: http.MethodPost, path: tablesPath(name), body: request}
	m, rejection := c.callForGrant(ctx, name, op)
	if !isRejection(statusOf(rejection)) {
		return m, rejection
	}
	delete(request, "location")
	m, err := c.callForGrant(ctx, name, op)
	if isRejection(statusOf(err)) && err.Error() != rejection.Error() {
		return nil, fmt.Errorf("%w; without a location: %w", rejection, err)
	}
	return m, err
}

// rejectsPartitioning reports whether a catalog has rejected the partition spec of a new table. Some catalogs that lay
// out tables themselves accept no time transform.
func rejectsPartitioning(err error) bool {
	response, ok := errors.AsType[*statusError](err)
	if !ok || !isRejection(response.status) {
		return false
	}
	message := strings.ToLower(err.Error())
	return strings.Contains(message, "partition") || strings.Contains(message, "transform")
}

func isRejection(status int) bool {
	return status == http.StatusBadRequest || status == http.StatusForbidden || status == http.StatusUnprocessableEntity
}

// Commit implements table.Catalog.
func (c *Catalog) Commit(ctx context.Context, name table.Name, base *table.Metadata,
	change table.Change) (*table.Metadata, error) {
	if c.lowercases.Load() {
		change = withLowercaseColumns(base, change)
	}
	var response tableResponse
	op := operation{method: http.MethodPost, path: tablePath(name), result: &response, table: c.grantOf(base.UUID).own,
		body: object{"identifier": object{"namespace": strings.Split(name.Namespace, "."), "name": name.Table},
			"requirements": requirements(base, change), "updates": updatesWithKnownSchema(base, change)}}
	_, err := c.call(ctx, op)
	if op.table["token"] != "" && isDenial(statusOf(err)) { // a load renews the table's token
		if _, err = c.Load(ctx, name, nil); err == nil {
			op.table = c.grantOf(base.UUID).own
			_, err = c.call(ctx, op)
		}
	}
	return response.parse(err)
}

func requirements(base *table.Metadata, change table.Change) []object {
	var parent *int64
	if base.Current != nil {
		parent = &base.Current.ID
	}
	list := []object{
		{"type": "assert-table-uuid", "uuid": base.UUID},
		{"type": "assert-current-schema-id", "current-schema-id": base.Schema.ID},
		{"type": "assert-last-assigned-field-id", "last-assigned-field-id": base.LastColumnID},
		{"type": "assert-default-spec-id", "default-spec-id": base.SpecID},
		{"type": "assert-ref-snapshot-id", "ref": table.MainBranch, "snapshot-id": parent},
	}
	if change.Spec != nil {
		list = append(list,
			object{"type": "assert-last-assigned-partition-id", "last-assigned-partition-id": base.LastPartitionID})
	}
	for _, ref := range base.RefNames() {
		if ref != table.MainBranch && len(change.Expire)+len(change.RemoveRefs) > 0 {
			list = append(list,
				object{"type": "assert-ref-snapshot-id", "ref": ref, "snapshot-id": base.Refs[ref].SnapshotID})
		}
	}
	return list
}

func updates(base *table.Metadata, change table.Change) (list []any) {
	if change.Schema != nil {
		const lastAdded = -1
		list = append(list,
			object{"action": "add-schema", "schema": change.Schema, "last-column-id": change.LastColumnID},
			object{"action": "set-current-schema", "schema-id": lastAdded})
	}
	if s := change.Spec; s != nil && base.Spec(s.ID) == nil {
		list = append(list, object{"action": "add-spec", "spec": s},
			object{"action": "set-default-spec", "spec-id": -1})
	} else if s != nil {
		list = append(list, object{"action": "set-default-spec", "spec-id": s.ID})
	}
	for _, name := range change.RemoveRefs {
		list = append(list, object{"action": "remove-snapshot-ref", "ref-name": name})
	}
	if change.Snapshot != nil {
		ref := base.Refs[table.MainBranch] // keeps the branch's retention settings
		ref.SnapshotID, ref.Type = change.Snapshot.ID, "branch"
		list = append(list, object{"action": "add-snapshot", "snapshot": change.Snapshot}, struct {
			Action string `json:"action"`
			Name   string `json:"ref-name"`
			table.Ref
		}{"set-snapshot-ref", table.MainBranch, ref})
	}
	if len(change.Properties) > 0 {
		list = append(list, object{"action": "set-properties", "updates": change.Properties})
	}
	for _, id := range change.Expire { // older catalogs accept only one ID in each update
		list = append(list, object{"action": "remove-snapshots", "snapshot-ids": []int64{id}})
	}
	return list
}

// tableResponse is the result of a load, a creation or a commit.
type tableResponse struct {
	Metadata    json.RawMessage     `json:"metadata"`
	Config      config              `json:"config"`
	Credentials []storageCredential `json:"storage-credentials"`
}

// parse takes the error of the call.
func (r *tableResponse) parse(err error) (*table.Metadata, error) {
	if statusOf(err) == http.StatusConflict {
		return nil, fmt.Errorf("%w: %w", table.ErrConflict, err)
	} else if err != nil {
		return nil, err
	}
	return table.Parse(r.Metadata)
}

// Publish implements table.Catalog. A commit to a REST catalog has only one step, so nothing remains to be done.
func (c *Catalog) Publish(context.Context, table.Name, *table.Metadata) error { return nil }

// ExpireVersions implements table.Catalog. A REST catalog owns its metadata files, and deletes them according to the
// table property write.metadata.delete-after-commit.enabled.
func (c *Catalog) ExpireVersions(context.Context, table.Name, *table.Metadata, int64, int) error {
	return nil
}
