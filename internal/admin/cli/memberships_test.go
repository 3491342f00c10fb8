package cli

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

// pruneMemberships deletes memberships of sam as another tool would, with one exact filter for each group.
func pruneMemberships(t *testing.T, address string, groups ...string) (codes []errcode.Code) {
	check := func(_ int, err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	req, resp := &kmsg.DeleteACLsRequest{Version: 1}, &kmsg.DeleteACLsResponse{Version: 1}
	for _, group := range groups {
		a := clientlib.MembershipACL("sam", group)
		req.Filters = append(req.Filters, kmsg.DeleteACLsRequestFilter{ResourceType: a.Type, ResourceName: &a.Name,
			ResourcePatternType: a.Pattern, Principal: &a.Principal, Host: &a.Host, Operation: a.Operation,
			PermissionType: a.Permission})
	}
	conn, err := net.Dial("tcp", address)
	check(0, err)
	defer conn.Close()
	check(0, conn.SetDeadline(time.Now().Add(time.Minute)))
	check(conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, req, 1)))
	var header [8]byte // the size and the correlation ID
	check(io.ReadFull(conn, header[:]))
	body := make([]byte, binary.BigEndian.Uint32(header[:])-4)
	check(io.ReadFull(conn, body))
	check(0, resp.ReadFrom(body))
	for _, r := range resp.Results {
		codes = append(codes, errcode.Code(r.ErrorCode))
	}
	return codes
}

// One of the two brokers forwards the requests to the other.
func TestOtherToolsCannotRemoveMembersOfDeniedGroups(t *testing.T) {
	s, nodes := newClusterShell(t, testcluster.Config{Nodes: 2,
		Settings: []string{standardAuthorizer, "super.users=User:ANONYMOUS"}})
	s.run("acl add --deny Group:temps --operation read --topic t", 0)
	const ok, rejected = errcode.None, errcode.PolicyViolation
	for id := 1; id <= 2; id++ {
		n := nodes.Node(id)
		s.run("user groups add sam eng temps ops", 0)
		awaitACLCount(t, n.Image, 4)
		got := fmt.Sprint(pruneMemberships(t, n.Address(), "eng", "temps", "ops"),
			pruneMemberships(t, n.Address(), "temps"))
		if want := fmt.Sprint([]errcode.Code{ok, rejected, ok}, []errcode.Code{rejected}); got != want {
			t.Fatalf("broker %d returned %s, want %s", id, got, want)
		}
		s.eventuallyPrints("user groups list", "^sam\ttemps\n$")
		s.run("user groups remove sam temps -X client.id=script", 0)
		awaitACLCount(t, n.Image, 1)
	}
}

func awaitACLCount(t *testing.T, current func() *image.Image, want int) {
	need.Eventually(t, fmt.Sprint("the broker has ", want, " ACL entries"),
		func() bool { return len(slices.Collect(current().ACLs())) == want })
}
