package console

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
)

func TestSecurityPages(t *testing.T) {
	c := useSecured(t, startNode(t, append([]string{"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT"},
		securedSettings[1:]...)...))
	admin := c.signIn("admin", false)
	c.rejectsBadInput(admin)
	c.deletesExactlyOneACL(admin)
	c.searchesAndPages(admin)
	c.explainsAccess(admin)
	c.editsQuotas(admin)
	c.warnsOfLockout(admin)
	viewer, mallory := c.signIn("viewer", false), c.signIn("mallory", false)
	for path, lacks := range map[string]string{"/users": "ALTER", "/acls": "ALTER", "/quotas": "ALTER_CONFIGS"} {
		page := viewer.get(path)
		viewer.wantText(page, "you need the "+lacks+" permission")
		if _, main, _ := strings.Cut(page, "<main"); strings.Contains(main, `method="post"`) {
			t.Errorf("%s offers a change to a user without the permission", path)
		}
		mallory.wantText(mallory.getStatus(http.StatusForbidden, path), "AUTHORIZATION_FAILED")
	}
	mallory.getStatus(http.StatusForbidden, "/access", "user", "admin", "operation", "ALTER", "type", "CLUSTER")
}

func TestSecurityPagesWithoutAuthorizer(t *testing.T) {
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: startNode(t)}})
	for _, path := range []string{"/users", "/user", "/acls", "/access"} {
		p.wantText(p.get(path, "name", "t", "user", "u", "operation", "READ", "type", "TOPIC"), "has no authorizer")
	}
	p.wantText(p.get("/backup"), "Continuous backup is not enabled.", "No broker has an object store.")
}

// with returns a form in which the given fields come first, and so take precedence.
func with(form []string, fields ...string) []string { return slices.Concat(fields, form) }

var readOrders = []string{"principal", "User:alice", "permission", "ALLOW", "operation", "READ", "type", "TOPIC",
	"pattern", "LITERAL", "name", "orders", "host", "*"}

func (c *securedCluster) rejectsBadInput(p *browser) {
	user := []string{"name", "bob", "password", "a", "repeated", "a"}
	for _, test := range []struct {
		path string
		form []string
		want string
	}{
		{"/acls/create", with(readOrders, "principal", "User: "), "name is empty"},
		{"/acls/create", with(readOrders, "principal", "a\nb"), "control characters"},
		{"/acls/create", with(readOrders, "principal", "CN=a, O=b"), "write CN=a,O=b"},
		{"/acls/create", with(readOrders, "principal", strings.Repeat("a", securityNameMax+1)), "at most 1024"},
		{"/acls/create", with(readOrders, "permission", "ANY"), "expected ALLOW or DENY"},
		{"/acls/create", with(readOrders, "pattern", "MATCH"), "expected LITERAL or PREFIXED"},
		{"/acls/create", with(readOrders, "type", "ANY"), "invalid resource type"},
		{"/acls/create", with(readOrders, "type", "CLUSTER"), "the cluster has no name"},
		{"/acls/create", with(readOrders, "name", ""), "resource name is empty"},
		{"/acls/create", with(readOrders, "name", "orders*"), "not a wildcard"},
		{"/acls/create", with(readOrders, "name", "a,b"), "invalid topic name"},
		{"/acls/create", with(readOrders, "host", "web-1"), "expected a single IP address"},
		{"/acls/create", with(readOrders, "operation", "CLUSTER_ACTION"), "does not apply to a TOPIC"},
		{"/acls/create", slices.Delete(slices.Clone(readOrders), 4, 6), "no operation is selected"},
		{"/users/create", with(user, "name", "User:bob"), "without User:"},
		{"/users/create", with(user, "repeated", sampleSecret), "passwords differ"},
		{"/users/create", with(user, "password", ""), "1 to 1024 bytes"},
		{"/user/password", with(user, "repeated", sampleSecret, "confirmed", "1"), "passwords differ"},
		{"/user/delete", with(user, "typed", "bo", "confirmed", "1"), "you typed"},
		{"/user/groups/add", with(user, "groups", strings.Repeat("g\n", groupsMax+1)), "at most 100"},
		{"/quota/set", []string{"produce", "1MB"}, "no quota entity"},
		{"/quota/set", []string{"user", "a"}, "no quota specified"},
		{"/quota/set", []string{"user", "a", "default-user", "1", "produce", "1MB"}, "both a name and the default"},
		{"/quota/set", []string{"user", "*", "produce", "1MB"}, "not a wildcard"},
		{"/quota/set", []string{"user", "a", "ip", "10.0.0.1", "produce", "1MB"}, "cannot be combined"},
		{"/quota/set", []string{"ip", "web-1", "connections", "1"}, "invalid IP address"},
		{"/quota/set", []string{"ip", "10.0.0.1", "connections", "1.5"}, "invalid connection rate"},
		{"/quota/set", []string{"user", "a", "connections", "1"}, "does not apply"},
		{"/quota/set", []string{"user", "a", "produce", "10Mb"}, "bits or bytes"},
		{"/quota/set", []string{"user", "a", "produce", "0"}, "remove the quota"},
		{"/quota/set", []string{"user", "a", "request", "NaN"}, "invalid request time"},
	} {
		page := p.post(http.StatusBadRequest, test.path, test.form...)
		if p.wantText(page, test.want); strings.Contains(page, sampleSecret) {
			c.t.Errorf("%s repeats a password", test.path)
		}
	}
	p.wantText(p.get("/acls", "principal", "User:alice"), "0 ACLs")
	p.wantText(p.get("/quotas"), "0 entities")
}

func (c *securedCluster) deletesExactlyOneACL(p *browser) {
	p.post(http.StatusOK, "/acls/create", readOrders...)
	p.post(http.StatusOK, "/acls/create", with(readOrders, "host", "10.0.0.7")...)
	for i := 0; i < len(readOrders); i += 2 { // in a filter, these values match everything
		for _, value := range []string{"", "ANY"} {
			p.post(http.StatusNotFound, "/acls/delete", with(readOrders, readOrders[i], value, "confirmed", "1")...)
		}
	}
	p.wantText(p.post(http.StatusOK, "/acls/delete", readOrders...), "Nothing has been changed yet",
		"ALLOW User:alice READ on LITERAL TOPIC orders from host *")
	p.wantText(p.get("/acls", "q", "ALICE orders"), "2 ACLs found")
	p.wantText(p.post(http.StatusOK, "/acls/delete", with(readOrders, "confirmed", "1")...), "1 ACL of User:alice",
		"orders 10.0.0.7", "--permission allow --host '*' --topic orders")
}

func (c *securedCluster) searchesAndPages(p *browser) {
	var acls []clientlib.ACL
	for i := range 2*perPage + 1 {
		acls = append(acls, rule(kmsg.ACLPermissionTypeAllow, fmt.Sprintf("User:app-%03d", i), kmsg.ACLOperationRead,
			kmsg.ACLResourceTypeGroup))
	}
	must(c.t, c.admin.CreateACLs(c.t.Context(), acls...))
	p.awaitText("/users", "205 users")
	for _, path := range []string{"/acls", "/users"} {
		page := p.get(path, "q", "app-", "page", "2")
		if p.wantText(page, "app-100", "app-199", "page 2 of 3"); strings.Contains(page, "app-200") {
			c.t.Errorf("%s has a row on two pages", path)
		}
	}
	p.wantText(p.get("/acls", "q", "app-", "type", "TOPIC"), "0 ACLs found")
}

func (c *securedCluster) explainsAccess(p *browser) {
	p.post(http.StatusOK, "/acls/create", with(readOrders, "principal", "Group:eng")...)
	p.post(http.StatusOK, "/acls/create",
		with(readOrders, "principal", "Group:interns", "permission", "DENY", "confirmed", "1")...)
	ask := []string{"user", "alice", "operation", "READ", "type", "TOPIC", "name", "orders"}
	p.wantText(p.get("/access", ask...), "Denied. alice may not perform READ on TOPIC orders",
		"odradek acl explain User:alice read topic:orders")
	p.wantText(p.get("/access", with(ask, "host", "10.0.0.7")...), "Allowed.",
		"User:alice ALLOW READ TOPIC orders 10.0.0.7")
	p.wantText(p.post(http.StatusOK, "/user/groups/add", "name", "alice", "groups", "eng"), "Group:eng ALLOW READ")
	p.wantText(p.get("/access", ask...), "Allowed.", "through the group eng , which is one of the user's stored groups")
	p.wantText(p.get("/access", with(ask, "groups", "interns")...), "Denied.",
		"Group:interns DENY READ", "that you entered")
	p.wantText(p.get("/access", with(ask, "user", "admin")...), "Allowed.", "super.users")
	p.wantText(p.getStatus(http.StatusBadRequest, "/access", with(ask, "user", "Group:eng")...), "is not one user")
	p.wantText(p.get("/users", "q", "ENG"), "1 user found", "alice none eng 1")
	p.wantText(p.get("/acls", "q", "member:"), "0 ACLs found")
}

func (c *securedCluster) editsQuotas(p *browser) {
	p.wantText(p.post(http.StatusOK, "/quota/set", "user", "alice", "produce", "1Mi", "request", "50%"),
		"user=alice 1.0 MiB/s 50%")
	p.wantText(p.post(http.StatusOK, "/quota/set", "user", "alice", "consume", "2MB/s"), "1.0 MiB/s 2.0 MiB/s 50%")
	p.wantText(p.post(http.StatusOK, "/quota/set", "default-user", "1", "request", "1"), "your own session")
	p.wantText(p.post(http.StatusOK, "/quota/delete", "user", "alice"), "Nothing has been changed yet",
		"Request time: 50%")
	p.post(http.StatusOK, "/quota/delete", "user", "alice", "only", "consume", "confirmed", "1")
	p.wantText(p.get("/user", "name", "alice"), "user=alice 1.0 MiB/s 50%")
	p.post(http.StatusNotFound, "/quota/delete", "user", "alice", "only", "typo", "confirmed", "1")
	p.post(http.StatusOK, "/quota/delete", "user", "alice", "confirmed", "1")
	p.wantText(p.get("/quotas"), "0 entities")
}

func (c *securedCluster) warnsOfLockout(admin *browser) {
	manage := []string{"principal", "User:carol", "permission", "ALLOW", "operation", "ALL", "type", "CLUSTER",
		"pattern", "LITERAL", "name", "kafka-cluster", "host", "*"}
	create := []string{"name", "carol", "password", "first", "repeated", "first"}
	admin.post(http.StatusOK, "/users/create", create...)
	admin.wantText(admin.post(http.StatusConflict, "/users/create", create...), "already has a password")
	admin.post(http.StatusOK, "/acls/create", manage...)
	admin.wantText(admin.post(http.StatusOK, "/user/password", "name", "admin"), "disconnects all of them")

	p := c.signInWith("SCRAM-SHA-256", "carol", "first", false)
	p.wantText(p.post(http.StatusOK, "/user/delete", "name", "carol"), "You will lock yourself out")
	p.wantText(p.post(http.StatusOK, "/user/password", "name", "carol"), "This is your own password")
	p.wantText(p.post(http.StatusOK, "/user/password", "name", "carol", "password", "second", "repeated", "second",
		"confirmed", "1"), "Your password was changed.", "odradek user add carol")
	p.wantText(p.get("/users"), "Sign in")

	p = c.signInWith("SCRAM-SHA-256", "carol", "second", false)
	p.wantText(p.post(http.StatusOK, "/acls/delete", with(manage, "confirmed", "1")...), "You will lock yourself out",
		"Type carol to confirm")
	p.post(http.StatusBadRequest, "/acls/delete", with(manage, "confirmed", "1", "typed", "yes")...)
	p.wantText(p.post(http.StatusForbidden, "/acls/delete", with(manage, "confirmed", "1", "typed", "carol")...),
		"The ACL was deleted.", "AUTHORIZATION_FAILED")
}
