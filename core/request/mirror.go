package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/mirror"
)

// mirrorSpecs are the requests that Odradek adds for cluster mirroring.
var mirrorSpecs = []*Spec{&mirrorAppendSpec, &alterMirrorSpec, &describeMirrorsSpec}

func mirrorSpecShape() Field {
	return Struct(List(Text()), List(Text()), List(Text()), List(Text()), Fixed(10), Array(Text(), Text()))
}

var mirrorAppendSpec = Spec{
	Key:   api.MirrorAppend,
	Shape: Shape{Fixed(4), Array(Fixed(53), List(Bytes()))},
	Needs: nodesOnly,
	Errors: tierErrors(func(r *mirror.AppendResponse) (*errcode.Code, *string) {
		return &r.ErrorCode, &r.Message
	}),
}

var alterMirrorSpec = Spec{
	Key: api.AlterMirror,
	Shape: Shape{Fixed(3), Text(), Fixed(8), Text(), mirrorSpecShape(), Fixed(24),
		Array(Text(), Fixed(39), Text(), Array(Text(), Text()), Array(Fixed(24)))},
	Needs: []Need{
		{AtController, []Right{{clusterAction, cluster}}, Whole, clusterDenied},
		{Always, []Right{{alter, cluster}}, Whole, clusterDenied},
	},
	Errors: tierErrors(func(r *mirror.AlterResponse) (*errcode.Code, *string) {
		return &r.ErrorCode, &r.Message
	}),
	Audit: &Audit{
		Skips: func(r kmsg.Request) bool {
			q := r.(*mirror.AlterRequest)
			return q.ValidateOnly || q.Action == mirror.SetPoint || q.Action == mirror.ReportSeals
		},
		Resources: auditResources(func(a *Act, q *mirror.AlterRequest) {
			a.addResource(q.Action.String() + " " + q.Name)
			for i := range q.Topics {
				a.addResource(q.Topics[i].Name)
			}
		}),
	},
}

var describeMirrorsSpec = Spec{
	Key:   api.DescribeMirrors,
	Shape: Shape{Text(), Fixed(8), mirrorSpecShape()},
	Needs: []Need{
		{Always, []Right{{describe, cluster}}, Whole, clusterDenied},
		{Others, []Right{{alter, cluster}}, Whole, clusterDenied},
	},
	Authorize: authorizeDescribeMirrors,
	Errors: tierErrors(func(r *mirror.DescribeResponse) (*errcode.Code, *string) {
		return &r.ErrorCode, &r.Message
	}),
}

// authorizeDescribeMirrors requires Alter for a probe, which uses the source's credentials.
func authorizeDescribeMirrors(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	n := s.need(Always, cluster)
	if r.(*mirror.DescribeRequest).Probe != 0 {
		n = s.need(Others, cluster)
	}
	if j.permits(n, "") {
		return nil, nil
	}
	return s.reject(r, n.Code), nil
}
