package console

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/internal/admin/validate"
)

// securityNameMax is the maximum length in bytes of a user, group, client ID or resource name in a form.
const securityNameMax = 1024

// checkName rejects a new name that is empty, or that would look like another name on a page.
func checkName(what, name string) error {
	if len(name) > securityNameMax {
		return badRequest("the %s has %d bytes: the console accepts at most %d", what, len(name), securityNameMax)
	}
	return asBadRequest(validate.Name(what, name))
}

// asBadRequest converts an error of package validate, which may be nil.
func asBadRequest(err error) error {
	if err == nil {
		return nil
	}
	return badRequest("%v", err)
}

// editing specifies whether the templates of the security pages offer changes.
type editing struct {
	Editable bool
	Lacks    string // the permission on the cluster that the user would need; empty in read-only mode
}

// mayEdit checks read-only mode and the user's permission on the cluster. If the broker does not report the user's
// permissions, the page offers its forms, and the broker decides when one is sent.
func (c *Console) mayEdit(ctx context.Context, s *session, needs kmsg.ACLOperation) editing {
	if c.options.ReadOnly {
		return editing{}
	}
	ctx, cancel := s.admin().WithTimeout(ctx, brokerTimeout)
	defer cancel()
	req := kmsg.NewPtrDescribeClusterRequest()
	req.EndpointType, req.IncludeClusterAuthorizedOperations = 1, true
	resp, err := s.client.Do(ctx, clientlib.Operation{Request: req, Target: proto.Any()})
	if err != nil {
		return editing{Editable: true}
	}
	// The operations are negative if the broker omits them, and 0 for a user without DESCRIBE.
	allowed := resp.(*kmsg.DescribeClusterResponse).ClusterAuthorizedOperations
	if allowed > 0 && allowed>>needs&1 == 0 {
		return editing{Lacks: needs.String()}
	}
	return editing{Editable: true}
}

// allACLs returns the ACLs and the stored group memberships. enabled is false if the cluster has no authorizer.
func (s *session) allACLs(ctx context.Context) (acls []clientlib.ACL, enabled bool, err error) {
	acls, err = s.admin().ACLs(ctx, clientlib.ACLFilter{})
	if clientlib.Code(err) == errcode.SecurityDisabled {
		return nil, false, nil
	}
	return acls, true, err
}

// awaitVisible waits briefly until a broker reports a change, so that the next page shows it. The controller
// acknowledges a change before the brokers have applied it. An error also ends the wait.
func awaitVisible(r *http.Request, visible func(context.Context) (bool, error)) {
	ctx, cancel := context.WithTimeout(r.Context(), 2*time.Second)
	defer cancel()
	for {
		if ok, err := visible(ctx); ok || err != nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// securityTab returns the tab of the security pages that a path belongs to, or "".
func securityTab(path string) string {
	for _, tab := range []string{"user", "acl", "quota", "access"} {
		if strings.HasPrefix(path, "/"+tab) {
			return tab
		}
	}
	return ""
}
