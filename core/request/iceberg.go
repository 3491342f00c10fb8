package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/icebergmsg"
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
