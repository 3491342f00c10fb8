package query

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
)

// Without an authorizer, ACL requests return SECURITY_DISABLED, once for each creation or filter.
func TestACLsWithoutAnAuthorizer(t *testing.T) {
	create, drop := kmsg.NewPtrCreateACLsRequest(), kmsg.NewPtrDeleteACLsRequest()
	create.Creations, drop.Filters = make([]kmsg.CreateACLsRequestCreation, 2), make([]kmsg.DeleteACLsRequestFilter, 3)
	for _, c := range []struct {
		req  kmsg.Request
		want int
	}{{kmsg.NewPtrDescribeACLsRequest(), 1}, {create, 2}, {drop, 3}} {
		var codes []int16
		body, _ := Answer(view(t), c.req, api.Reached{})
		switch r := body.(type) {
		case *kmsg.DescribeACLsResponse:
			codes = append(codes, r.ErrorCode)
		case *kmsg.CreateACLsResponse:
			for _, result := range r.Results {
				codes = append(codes, result.ErrorCode)
			}
		case *kmsg.DeleteACLsResponse:
			for _, result := range r.Results {
				codes = append(codes, result.ErrorCode)
			}
		}
		if len(codes) != c.want {
			t.Errorf("%T: %v, want %d results", c.req, codes, c.want)
		}
		for _, code := range codes {
			if errcode.Code(code) != errcode.SecurityDisabled {
				t.Errorf("%T: %v", c.req, errcode.Code(code))
			}
		}
	}
}
