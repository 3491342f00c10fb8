package console

import (
	"html"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/odradektest"
	"odradek/clientlib/schema"
	"odradek/core/security"
	"odradek/internal/admin/aclcheck"
)

var hiddenInput = regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)">`)

// hiddenFields returns what a browser submits for the hidden fields in a part of a page.
func hiddenFields(part string) (fields []string) {
	for _, m := range hiddenInput.FindAllStringSubmatch(part, -1) {
		value := strings.ReplaceAll(html.UnescapeString(m[2]), "\r\n", "\n")
		fields = append(fields, m[1], strings.ReplaceAll(value, "\n", "\r\n"))
	}
	return fields
}

// TestOpenCluster uses a cluster with allow.everyone.if.no.acl.found. The user viewer may alter the cluster, but may
// not read its configs.
func TestOpenCluster(t *testing.T) {
	c := useSecured(t, startNode(t, slices.Concat(securedSettings[1:], []string{
		"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT", "allow.everyone.if.no.acl.found=true",
		"tier.url=file://" + t.TempDir(), "backup.enable=true", "backup.exclude.topics=tmp-.*"})...))
	_, err := c.admin.DeleteACLs(t.Context(), clientlib.ACLFilter{Principal: "User:viewer"})
	must(t, err, c.admin.CreateACLs(t.Context(),
		rule(kmsg.ACLPermissionTypeAllow, "User:viewer", kmsg.ACLOperationAlter, kmsg.ACLResourceTypeCluster)))
	admin := c.signIn("admin", false)
	admin.wantText(admin.get("/backup"), "Topics that match tmp-.* are not backed up")
	for name, test := range map[string]func(*securedCluster, *browser){
		"cluster permission": (*securedCluster).agreesOnClusterPermissions,
		"unusual ACLs":       (*securedCluster).deletesUnusualACLs,
		"unusual quotas":     (*securedCluster).namesUnusualQuotas,
		"stale confirmation": (*securedCluster).asksAgainAfterAChange,
		"hidden configs":     (*securedCluster).warnsWithoutConfigs,
		"lists of names":     (*securedCluster).rejectsListsOfNames,
		"ended session":      (*securedCluster).returnsAfterSignIn,
	} {
		t.Run(name, func(t *testing.T) {
			own, p := *c, *admin
			own.t, p.t = t, t
			test(&own, &p)
		})
	}
}

func (c *securedCluster) agreesOnClusterPermissions(p *browser) {
	denied := rule(kmsg.ACLPermissionTypeDeny, "User:mallory", kmsg.ACLOperationAll, kmsg.ACLResourceTypeTopic)
	denied.Name = "salaries"
	must(c.t, c.admin.CreateACLs(c.t.Context(), denied,
		rule(kmsg.ACLPermissionTypeAllow, "User:mallory", kmsg.ACLOperationAll, kmsg.ACLResourceTypeCluster)))
	p.awaitText("/acls", "User:mallory ALLOW ALL CLUSTER")
	client, err := clientlib.New(clientlib.Config{Bootstrap: c.options.Cluster.Bootstrap,
		Login: &security.Credentials{Mechanism: "PLAIN", User: "mallory", Password: "mallory"}})
	must(c.t, err)
	defer client.Close()
	_, err = client.Admin().CreateTopics(c.t.Context(), false,
		clientlib.NewTopic{Name: "salaries", Partitions: 1, ReplicationFactor: 1})
	must(c.t, err)
	_, err = client.Admin().DeleteTopics(c.t.Context(), "salaries")
	must(c.t, err)
	ask := []string{"user", "mallory", "type", "TOPIC", "name", "salaries"}
	for _, operation := range []string{"CREATE", "DELETE"} {
		p.wantText(p.get("/access", with(ask, "operation", operation)...), "Allowed.", "covers every topic",
			"User:mallory ALLOW ALL CLUSTER")
	}
	p.wantText(p.get("/access", with(ask, "operation", "READ")...), "Denied.")
}

// deletesUnusualACLs deletes ACLs that only other tools can create. For these ACLs, odradek acl delete would delete a
// different one.
func (c *securedCluster) deletesUnusualACLs(p *browser) {
	for shown, edit := range map[string]func(*clientlib.ACL){
		`"User:odd "`:      func(a *clientlib.ACL) { a.Principal = "User:odd " },
		`"User: odd"`:      func(a *clientlib.ACL) { a.Principal = "User: odd" },
		"user:odd":         func(a *clientlib.ACL) { a.Principal = "user:odd" },
		`" t"`:             func(a *clientlib.ACL) { a.Name = " t" },
		`"t\n"`:            func(a *clientlib.ACL) { a.Name = "t\n" },
		"TWO_PHASE_COMMIT": func(a *clientlib.ACL) { a.Operation = 15 },
	} {
		a := rule(kmsg.ACLPermissionTypeAllow, "User:odd", kmsg.ACLOperationWrite, kmsg.ACLResourceTypeTransactionalId)
		edit(&a)
		must(c.t, c.admin.CreateACLs(c.t.Context(), a))
		p.awaitText("/acls", "odd")
		list := p.get("/acls", "q", "odd")
		p.wantText(list, shown)
		asked := p.post(http.StatusOK, "/acls/delete", hiddenFields(list)...)
		p.wantText(asked, shown, "Equivalent command: #")
		p.wantText(p.post(http.StatusOK, "/acls/delete", hiddenFields(asked)...), "The ACL was deleted.", "0 ACLs")
	}
}

func (c *securedCluster) namesUnusualQuotas(p *browser) {
	for name, shown := range map[string]string{"<default>": `user="<default>"`, "User:bob": "user=User:bob",
		"bob ": `user="bob "`} {
		must(c.t, c.admin.AlterQuotas(c.t.Context(), clientlib.QuotaEntity{"user": name},
			map[string]float64{"producer_byte_rate": 1}))
		p.awaitText("/quotas", shown)
		p.wantText(p.post(http.StatusOK, "/quota/delete", "user", name), shown, "Equivalent command: #")
	}
}

func (c *securedCluster) asksAgainAfterAChange(p *browser) {
	first, second := with(readOrders, "name", "stale"), with(readOrders, "name", "stale", "principal", "User:bob")
	p.post(http.StatusOK, "/acls/create", with(first, "confirmed", "1")...)
	p.post(http.StatusOK, "/acls/create", second...)
	asked := p.post(http.StatusOK, "/acls/delete", first...)
	p.post(http.StatusOK, "/acls/delete", with(second, "confirmed", "1")...)
	asked = p.post(http.StatusConflict, "/acls/delete", hiddenFields(asked)...)
	p.wantText(asked, "opens the resource to all users")
	p.wantText(p.post(http.StatusOK, "/acls/delete", hiddenFields(asked)...), "The ACL was deleted.")

	p.post(http.StatusOK, "/quota/set", "user", "stale", "produce", "1MB")
	asked = p.post(http.StatusOK, "/quota/delete", "user", "stale")
	p.post(http.StatusOK, "/quota/set", "user", "stale", "consume", "2MB")
	p.wantText(p.post(http.StatusConflict, "/quota/delete", hiddenFields(asked)...), "Fetch rate: 2.0 MiB/s")
}

func (c *securedCluster) warnsWithoutConfigs(admin *browser) {
	last := with(readOrders, "name", "last")
	admin.post(http.StatusOK, "/acls/create", with(last, "confirmed", "1")...)
	p := c.signIn("viewer", false)
	p.wantText(p.post(http.StatusOK, "/acls/delete", last...), "cannot read allow.everyone.if.no.acl.found",
		"opens the resource to all users")
	p.wantText(p.post(http.StatusOK, "/user/password", "name", "admin"), "cannot read super.users")
}

func (c *securedCluster) rejectsListsOfNames(p *browser) {
	deny := with(readOrders, "permission", "DENY", "confirmed", "1")
	p.wantText(p.post(http.StatusBadRequest, "/acls/create", with(deny, "principal", "ann,bea")...), "contains a comma")
	p.post(http.StatusOK, "/acls/create", with(deny, "principal", "User:ann,bea")...)
	p.wantText(p.post(http.StatusBadRequest, "/user/groups/add", "name", "ann", "groups", "a,b"), "contains a comma")
	p.wantText(p.post(http.StatusOK, "/user/groups/add", "name", "Svc:ann", "groups", "Group:a,b"),
		"odradek user groups add User:Svc:ann Group:a,b")
	p.wantText(p.post(http.StatusBadRequest, "/user/password", "name", "User:ann", "password", "a", "repeated", "a",
		"confirmed", "1"), "without User:")
	p.wantText(p.getStatus(http.StatusBadRequest, "/access", "user", "ann", "operation", "READ", "type", "TOPIC",
		"name", "t",
		"delegated", "1", "groups", "g"), "carries no groups")
}

func (c *securedCluster) returnsAfterSignIn(admin *browser) {
	for from, next := range map[string]string{"/acls?q=a": "/acls?q=a", "/acls/delete": "/"} {
		p := &browser{t: c.t, baseURL: admin.baseURL}
		p.Jar, _ = cookiejar.New(nil)
		req, err := http.NewRequest("POST", p.baseURL+"/acls/delete", nil)
		must(c.t, err)
		req.Header.Set("Referer", p.baseURL+from)
		resp, err := p.Do(req)
		page := p.read(resp, err, http.StatusOK)
		if p.wantText(page, "Nothing was changed"); !slices.Equal(hiddenFields(page), []string{"next", next}) {
			c.t.Errorf("after a form on %s, the sign-in page has the fields %q", from, hiddenFields(page))
		}
	}
}

func TestSchemaChangesAndOutages(t *testing.T) {
	broker := odradektest.Start(t, odradektest.Registry(), odradektest.Topic("orders", 1))
	options := Options{Cluster: clientlib.Config{Bootstrap: broker.Addr()}}
	p := openConsole(t, options)
	// check returns what the Register button submits.
	check := func(p *browser, name string, want ...string) []string {
		form := []string{"subject", "orders-value", "type", "AVRO", "schema",
			`{"type":"record","name":"O","fields":[{"name":"` + name + `","type":"int","default":0}]}`}
		page := p.post(http.StatusOK, "/schema/register", form...)
		p.wantText(page, want...)
		return slices.Concat(form, hiddenFields(page), []string{"checked", registerButton.FindStringSubmatch(page)[1]})
	}
	p.post(http.StatusOK, "/schema/register", check(p, "id")...)
	p.post(http.StatusOK, "/produce", "topic", "orders", "value-kind", "schema", "value", `{"id":7}`)
	t.Run("another version", func(t *testing.T) {
		p := openConsole(t, options)
		mine := check(p, "mine")
		p.post(http.StatusOK, "/schema/register", check(p, "theirs")...)
		p.wantText(p.post(http.StatusConflict, "/schema/register", mine...), "has changed since your check",
			`- "name": "theirs",`)
	})
	failing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasPrefix(r.URL.Path, "/compatibility"):
			_, _ = w.Write([]byte(`{"is_compatible":true}`))
		case strings.HasSuffix(r.URL.Path, "/latest"):
			_, _ = w.Write([]byte(`{"version":1,"schema":"\"int\""}`))
		case r.Method == http.MethodPut || strings.HasSuffix(r.URL.Path, "/versions"):
			w.WriteHeader(http.StatusInternalServerError)
		default:
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	defer failing.Close()
	options.Registry = schema.ClientConfig{URL: failing.URL}
	p = openConsole(t, options)
	p.download("records-orders-partial.jsonl", "topic", "orders", "filter", "$.id = 7", "download", "jsonl")
	p.download("records-orders.jsonl", "topic", "orders", "download", "jsonl")
	p.wantText(p.get("/messages", "topic", "orders"), "omits the records of aborted and open transactions")
	p.wantText(p.post(http.StatusBadGateway, "/schema/register", check(p, "new", "cannot read the level")...),
		"may have been registered")
	p.wantText(p.post(http.StatusBadGateway, "/schema/config", "subject", "s", "level", "FULL"),
		"may have been applied")
}

// TestAccessOnKafka renders the verdicts for Apache Kafka, which ignores groups and hides its authorizer properties.
func TestAccessOnKafka(t *testing.T) {
	on := func(principal, topic string) clientlib.ACL {
		a := rule(kmsg.ACLPermissionTypeAllow, principal, kmsg.ACLOperationRead, kmsg.ACLResourceTypeTopic)
		a.Name = topic
		return a
	}
	acls := []clientlib.ACL{on("Group:eng", "plans"), on("User:al", "own"), clientlib.MembershipACL("al", "eng")}
	for topic, want := range map[string]string{"own": "Allowed. al may perform READ on TOPIC own .",
		"plans": "may not perform READ on TOPIC plans , unless the user is in super.users. ",
		"other": "unless the user is in super.users or allow.everyone.if.no.acl.found is true."} {
		page := &accessPage{Form: form([]string{"user", "al", "operation", "READ", "type", "TOPIC", "name", topic})}
		var err error
		page.Request, err = parseAccess(page.Form)
		must(t, err, page.evaluate(acls, &aclcheck.Authorizer{SuperUsersUnknown: true, EveryoneUnknown: true}, true))
		w := httptest.NewRecorder()
		_ = new(Console).show(w, httptest.NewRequest("GET", "/access", nil), nil, "access", "Check access", page)
		(&browser{t: t}).wantText(w.Body.String(), want, kafkaIgnoresGroups)
	}
}
