package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// tierSpecs are the requests that Odradek adds for tiered storage and backup.
var tierSpecs = []*Spec{&alterTierSpec, &manageTierSpec, &restoreBackupSpec}

var alterTierSpec = Spec{
	Key: api.AlterTier,
	Shape: Shape{Fixed(12), Array(Fixed(24), Struct(Fixed(tier.PointerBytes))), Fixed(18), List(Fixed(16)), Fixed(10),
		Struct(Fixed(tier.PackBytes)), Fixed(18)},
	Needs:  nodesOnly,
	Errors: tierErrors(func(r *tiermsg.AlterTierResponse) (*errcode.Code, *string) { return &r.ErrorCode, &r.Message }),
}

var manageTierSpec = Spec{
	Key:   api.ManageTier,
	Shape: Shape{Fixed(2), List(Text())},
	Needs: []Need{
		{Always, []Right{{describe, cluster}}, Whole, clusterDenied},
		{Others, []Right{{alter, cluster}}, Whole, clusterDenied},
	},
	Authorize: authorizeManageTier,
	Errors: tierErrors(func(r *tiermsg.ManageTierResponse) (*errcode.Code, *string) {
		return &r.ErrorCode, &r.Message
	}),
	Audit: &Audit{
		Skips: func(q kmsg.Request) bool { return q.(*tiermsg.ManageTierRequest).Action == tiermsg.Status },
		Resources: auditResources(func(a *Act, q *tiermsg.ManageTierRequest) {
			a.addResource([...]string{"status", "verify", "claim", "create-point", "compare",
				"delete-kept", "release-point", "release-lost-key", "accept-corruption",
				"unknown"}[min(q.Action, tiermsg.AcceptCorruption+1)])
		}),
	},
}

func authorizeManageTier(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	n := s.need(Others, cluster)
	if r.(*tiermsg.ManageTierRequest).Action == tiermsg.Status {
		n = s.need(Always, cluster)
	}
	if j.permits(n, "") {
		return nil, nil
	}
	return s.reject(r, n.Code), nil
}

var restoreBackupSpec = Spec{
	Key: api.RestoreBackup,
	Shape: Shape{Fixed(2),
		Array(Text(), Fixed(6), Array(Text(), Text()),
			Struct(Struct(Text(), Fixed(40)), List(Fixed(8)), Array(Fixed(tier.RestoredPartitionBytes)))),
		List(Bytes()), Fixed(8), List(Fixed(16))},
	Needs: altersCluster,
	Errors: tierErrors(func(r *tiermsg.RestoreBackupResponse) (*errcode.Code, *string) {
		return &r.ErrorCode, &r.Message
	}),
	Audit: &Audit{
		Skips: func(r kmsg.Request) bool {
			q := r.(*tiermsg.RestoreBackupRequest)
			return q.ValidateOnly || q.Action == tiermsg.RestoreDescribe
		},
		Resources: auditResources(func(a *Act, q *tiermsg.RestoreBackupRequest) {
			if len(q.Settings) > 0 || q.NextProducerID > 0 {
				a.addResource("cluster settings")
			}
			for i := range q.Topics {
				a.addResource(q.Topics[i].Name)
			}
			for _, id := range q.Finish {
				a.addResource(id.String())
			}
		}),
	},
}

// tierErrors returns the ErrorForm of a response with a single error code and a message that is never null.
func tierErrors[T any, A interface {
	*T
	kmsg.Response
}](fields func(A) (*errcode.Code, *string)) *ErrorForm {
	return &ErrorForm{
		parts: func(r kmsg.Response, visit Visit) {
			code, text := fields(r.(A))
			var message *string
			if *text != "" {
				message = text
			}
			if visit((*int16)(code), &message); message == nil {
				*text = ""
			} else if message != text {
				*text = *message
			}
		},
		clear: func(r kmsg.Response) {
			version := r.GetVersion()
			*r.(A) = *new(T)
			r.SetVersion(version)
		},
	}
}
