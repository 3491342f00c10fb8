package schema

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Latest selects the newest version of a subject.
const Latest = -1

// Schema is a schema as the REST API represents it. To register one, set Type, Text and References.
type Schema struct {
	Subject    string          `json:"subject,omitempty"`
	Version    int             `json:"version,omitempty"`
	ID         int             `json:"id,omitempty"`
	GUID       string          `json:"guid,omitempty"`
	Type       Type            `json:"schemaType,omitempty"`
	Text       string          `json:"schema"`
	References []Reference     `json:"references,omitempty"`
	Metadata   json.RawMessage `json:"metadata,omitempty"`
	RuleSet    json.RawMessage `json:"ruleSet,omitempty"`
}

// EscapeSubject escapes a subject for use in the path of [Client.Do].
func EscapeSubject(subject string) string {
	if subject == "." || subject == ".." {
		return strings.Repeat("%2E", len(subject))
	}
	return url.PathEscape(subject)
}

func versionsPath(subject string) string { return "/subjects/" + EscapeSubject(subject) + "/versions" }

func versionPath(subject string, version int) string {
	if version == Latest {
		return versionsPath(subject) + "/latest"
	}
	return versionsPath(subject) + "/" + strconv.Itoa(version)
}

func (c *Client) getSchema(ctx context.Context, path string) (Schema, error) {
	var s Schema
	err := c.Do(ctx, http.MethodGet, path, nil, &s)
	s.Type = cmp.Or(s.Type, Avro)
	return s, err
}

// Subjects lists the subjects in sorted order. Set deleted to include those that are soft-deleted.
func (c *Client) Subjects(ctx context.Context, deleted bool) ([]string, error) {
	return list[string](ctx, c, "/subjects", deleted)
}

// Versions lists the versions of a subject in ascending order. Set deleted to include those that are soft-deleted.
func (c *Client) Versions(ctx context.Context, subject string, deleted bool) ([]int, error) {
	return list[int](ctx, c, versionsPath(subject), deleted)
}

// list reads all pages. Some registries truncate long lists without notice, and others ignore the offset.
func list[T cmp.Ordered](ctx context.Context, c *Client, path string, deleted bool) (all []T, err error) {
	const smallestPage = 100
	for {
		var page []T
		known := len(all)
		query := "?deleted=" + strconv.FormatBool(deleted) + "&offset=" + strconv.Itoa(known)
		if err := c.Do(ctx, http.MethodGet, path+query, nil, &page); err != nil {
			return nil, err
		}
		all = append(all, page...)
		slices.Sort(all)
		if all = slices.Compact(all); len(all)-known < smallestPage {
			return all, nil
		}
	}
}

// Version returns a version of a subject, or the [Latest] one.
func (c *Client) Version(ctx context.Context, subject string, version int) (Schema, error) {
	return c.getSchema(ctx, versionPath(subject, version))
}

// ByID returns the schema with an ID.
func (c *Client) ByID(ctx context.Context, id int) (Schema, error) {
	s, err := c.getSchema(ctx, "/schemas/ids/"+strconv.Itoa(id))
	s.ID = id
	return s, err
}

// Register adds a version to a subject, unless the subject already has that schema. The result has the ID. Older
// registries do not return the version.
func (c *Client) Register(ctx context.Context, subject string, s Schema, normalize bool) (Schema, error) {
	s.Subject, s.GUID = "", ""
	registered := Schema{Subject: subject, Type: cmp.Or(s.Type, Avro), Text: s.Text}
	path := versionsPath(subject)
	if normalize { // an explicit false could override the subject's configuration
		path += "?normalize=true"
	}
	err := c.Do(ctx, http.MethodPost, path, s, &registered)
	return registered, err
}
