package request

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/icebergmsg"
	"odradek/core/image"
)

var icebergSpecs = []*Spec{{
	Key:   api.ManageIceberg,
	Shape: Shape{Text(), Text(), Fixed(16)},
	Needs: []Need{
		{Always, []Right{{describe, cluster}}, Whole, clusterDenied},
		{Others, []Right{{alter, cluster}}, Whole, clusterDenied},
	},
	Authorize: authorizeManageIceberg,
	Errors: tierErrors(func(r *icebergmsg.Response) (*errcode.Code, *string) {
		return &r.ErrorCode, &r.Message
	}),
	Audit: &Audit{
		Skips: func(r kmsg.Request) bool {
			q := r.(*icebergmsg.Request)
			return q.Action != icebergmsg.Resume || q.Job != 0
		},
		Resources: auditResources(func(a *Act, q *icebergmsg.Request) { a.addResource(q.Action + " " + q.Topic) }),
	},
}}

// authorizeManageIceberg requires Alter for every action that reads records or changes a table.
func authorizeManageIceberg(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	n := s.need(Others, cluster)
	if r.(*icebergmsg.Request).Action == icebergmsg.Status {
		n = s.need(Always, cluster)
	}
	if j.permits(n, "") {
		return nil, nil
	}
	return s.reject(r, n.Code), nil
}

// TableDenied is the error message for a client that may configure a topic, but not give it a table.
const TableDenied = "Topic authorization failed: you need READ on a topic to copy its records into an Iceberg table."

// tableDenials holds the topics of a request whose tables were denied.
type tableDenials map[string]bool

// permitsTable reports whether the client may make the changes to a topic's configs. Topic ACLs do not protect a table,
// so a client that enables or redirects one must be able to read the topic. A tool may repeat the stored values.
func permitsTable[T any](j *Judge, denials tableDenials, topic string, changes []T,
	inspect func(*T) (name string, value *string)) bool {
	for i := range changes {
		name, value := inspect(&changes[i])
		if value == nil || name != config.IcebergModeKey && name != config.IcebergTableKey {
			continue
		}
		stored, _ := j.Image.ConfigValue(image.ResourceTopic, topic, name)
		disables := name == config.IcebergModeKey && strings.TrimSpace(*value) == "off"
		if *value != stored && !disables && !j.permits(&enablesTable, topic) {
			denials[topic] = true
			return false
		}
	}
	return true
}

// explain returns TableDenied if a topic's table was denied, and otherwise the given message.
func (d tableDenials) explain(kind kmsg.ConfigResourceType, name string, message *string) *string {
	if kind == kmsg.ConfigResourceTypeTopic && d[name] {
		return new(TableDenied)
	}
	return message
}
