package e2e

import (
	"context"
	"encoding/base64"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/security"
	"odradek/internal/base/units"
	"odradek/internal/e2e/browser"
	"odradek/internal/testkit/need"
)

// consoleSession is a browser that is connected to the console of a secured node with backup and a schema registry.
type consoleSession struct {
	*keyboardBrowser
	node   *node
	store  string
	count  int // the number of generated topics, and also of generated ACLs
	client *clientlib.Client
	admin  *clientlib.Admin
}

// TestConsolePages uses the pages for security, schemas, records and backup. It enters HTML markup in every field to
// check that the pages escape it. With ODRADEK_LONG=1, it creates 1,000 topics and 1,000 ACLs. If SCREENSHOTS names a
// directory, it saves a screenshot of each page there.
func TestConsolePages(t *testing.T) {
	t.Parallel()
	needBrowser(t)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	page, err := browser.Open(ctx, browser.Find())
	if err != nil {
		t.Fatal(err)
	}
	defer page.Close()
	c := startConsoleSession(&keyboardBrowser{t, ctx, page})
	c.signIn("admin", "admin", "PLAIN")
	c.checkUserPages()
	c.checkACLPages()
	c.checkQuotaPages()
	c.checkSchemaPages()
	c.checkRecordPages()
	c.checkDeadLetterPages()
	c.checkBackupPage()
	c.checkLockoutWarnings()
	c.must(page.Close())
	for _, e := range page.Errors {
		if !strings.Contains(e, "the server responded with a status of 4") {
			t.Errorf("an error in the browser: %s", e)
		}
	}
	const audited = `msg="console change" user=admin host=127.0.0.1 request=/acls/create command=`
	if log := c.node.Said(); !strings.Contains(log, audited) || strings.Contains(log, "pw"+markup[2:]) {
		t.Errorf("the node's log lacks the audit event, or has a password")
	}
}

func startConsoleSession(h *keyboardBrowser) *consoleSession {
	c := &consoleSession{keyboardBrowser: h, store: h.t.TempDir(), count: need.Count(101, 1000)}
	c.node = start(h.t, "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT", "cluster.name=shop-prod",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256", "sasl.mechanism.inter.broker.protocol=PLAIN",
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" `+
			`password="admin" user_admin="admin";`, "inter.broker.listener.name=PLAINTEXT", "super.users=User:admin",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"schema.registry.listener=127.0.0.1:0", "offsets.topic.num.partitions=1",
		"share.coordinator.state.topic.num.partitions=1", "tier.url=file://"+c.store, "backup.enable=true",
		"backup.interval.ms=3600000", "remote.log.storage.system.enable=true", "tier.segment.bytes=4096",
		"remote.log.manager.task.interval.ms=200", "log.retention.check.interval.ms=200")
	var err error
	c.client, err = clientlib.New(clientlib.Config{Bootstrap: c.node.address, Timeout: time.Minute,
		Login: &security.Credentials{Mechanism: "PLAIN", User: "admin", Password: "admin"}})
	c.must(err)
	h.t.Cleanup(c.client.Close)
	c.admin = c.client.Admin()
	topics := []clientlib.NewTopic{{Name: "orders"}, {Name: "history", Configs: []clientlib.ConfigValue{
		{Name: "remote.storage.enable", Value: "true"}, {Name: "local.retention.bytes", Value: "1"}}},
		{Name: "dlq.orders", Configs: []clientlib.ConfigValue{
			{Name: "errors.deadletterqueue.group.enable", Value: "true"}}}}
	var acls []clientlib.ACL
	for i := range c.count {
		name := fmt.Sprintf("team-%d.events-%03d", i%7, i)
		topics = append(topics, clientlib.NewTopic{Name: name})
		acls = append(acls, clientlib.ACL{Principal: fmt.Sprintf("User:service-%03d", i%250), Host: "*",
			Operation: kmsg.ACLOperationRead + kmsg.ACLOperation(i%2), Permission: kmsg.ACLPermissionTypeAllow,
			Type: kmsg.ACLResourceTypeTopic, Pattern: kmsg.ACLResourcePatternTypeLiteral, Name: name})
	}
	_, err = c.admin.CreateTopics(h.ctx, false, topics...)
	c.must(err)
	c.must(c.admin.CreateACLs(h.ctx, acls...))
	return c
}

// open visits a page. query holds alternating parameter names and values.
func (c *consoleSession) open(path string, query ...string) {
	c.t.Helper()
	q := url.Values{}
	for i := 0; i < len(query); i += 2 {
		q.Set(query[i], query[i+1])
	}
	c.must(c.Visit(c.ctx, "http://"+c.node.admin+path+"?"+q.Encode()))
}

func (c *consoleSession) signIn(user, password, mechanism string) {
	c.open("/login", "next", "/topics")
	c.submit("Sign in", "user", user, "password", password, "mechanism", mechanism)
}

const (
	userWithMarkup  = "u" + markup
	groupWithMarkup = "g" + markup
)

func (c *consoleSession) checkUserPages() {
	c.expectPageText("topics", "page 1 of")
	c.tabTo("Users")
	c.enter("Create a user")
	c.submit("Create", "name", userWithMarkup, "password", "pw"+markup, "repeated", "other")
	c.expectPageText("users-rejected", "the two passwords differ")
	c.submit("Create", "password", "pw"+markup, "repeated", "pw"+markup)
	c.expectPageText("user-created", "The user was created.", "User "+userWithMarkup,
		`odradek user add 'u"'\''></textarea>`)
	c.submit("Add", "groups", groupWithMarkup+"\nengineering")
	c.submit("Remove from engineering")
	c.expectPageText("group-confirm", "Remove "+userWithMarkup+" from group engineering")
	c.submit("Remove")
	c.submit("Set password…")
	c.expectPageText("password", "Set the password of "+userWithMarkup)
	c.submit("Set password", "password", "second", "repeated", "second")
	c.open("/users")
	c.expectPageText("users", "page 1 of")
	c.submit("Apply", "q", markup)
	c.expectPageText("users-found", "1 user found", userWithMarkup, groupWithMarkup)
}

func (c *consoleSession) checkACLPages() {
	c.open("/acls")
	c.expectPageText("acls", "page 1 of")
	c.tabTo("Next")
	c.enter("page 2 of")
	c.submit("Create", "principal", "Group:"+groupWithMarkup, "host", markup, "type", "GROUP", "name", markup,
		"operation", "READ")
	c.expectPageText("acls-rejected", "No ACL was created: invalid host")
	c.submit("Create", "host", "")
	c.expectPageText("acls-created", "The ACLs were created.", "1 ACL of Group:"+groupWithMarkup)
	c.submit("Create", "principal", userWithMarkup, "type", "CLUSTER", "operation", "ALTER")
	c.submit("Create", "permission", "DENY", "type", "GROUP", "pattern", "PREFIXED", "name", markup+"-private",
		"operation", "ALL")
	c.expectPageText("deny-confirm", "A DENY takes precedence", markup+"-private")
	c.submit("Create")
	c.submit("Apply", "q", markup+" deny")
	c.expectPageText("acls-found", "1 ACL of User:"+userWithMarkup)

	c.open("/access")
	c.submit("Check", "user", userWithMarkup, "type", "GROUP", "name", markup)
	c.expectPageText("access-allowed", "Allowed.", "through the group "+groupWithMarkup)
	c.submit("Check", "name", markup+"-private-1", "groups", markup)
	c.expectPageText("access-denied", "Denied.", "DENY ALL GROUP "+markup+"-private prefix")
	c.submit("Check", "host", markup)
	c.expectPageText("access-rejected", "invalid host")
}

func (c *consoleSession) checkQuotaPages() {
	c.open("/quota")
	c.submit("Save", "user", userWithMarkup, "client-id", markup, "produce", markup, "consume", "1Gi")
	c.expectPageText("quota-rejected", "No quota was set: invalid produce rate")
	c.submit("Save", "produce", "10MB/s", "request", "50%")
	c.tabTo("user=")
	c.enter("Quotas of user=" + userWithMarkup + ",client-id=" + markup)
	c.expectPageText("quota", "10 MiB/s", "1.0 GiB/s")
	c.submit("Remove Fetch rate")
	c.expectPageText("quota-confirm", "Fetch rate: 1.0 GiB/s")
	c.submit("Remove")
	c.must(c.admin.AlterQuotas(c.ctx, clientlib.QuotaEntity{"ip": ""},
		map[string]float64{"connection_creation_rate": 1000}))
	c.open("/quotas")
	c.expectPageText("quotas", "client-id="+markup+" 10 MiB/s 50%")
	c.open("/user", "name", userWithMarkup)
	c.expectPageText("user", "Group:"+groupWithMarkup+" ALLOW READ", "client-id="+markup)
}

func (c *consoleSession) checkSchemaPages() {
	doc := strings.ReplaceAll(markup, `"`, `\"`)
	order := func(fields string) string {
		return `{"type":"record","name":"Order","doc":"` + doc + `","fields":[{"name":"id","type":"long"}` +
			fields + `]}`
	}
	c.open("/schemas")
	c.tabTo("Register a schema")
	c.enter("Definition")
	c.submit("Check compatibility", "subject", markup, "schema", markup, "references", markup)
	c.expectPageText("schema-rejected", "invalid reference")
	c.submit("Check compatibility", "schema", order(""), "references", "")
	c.expectPageText("schema-new", "The subject is new")
	c.submit("Register")
	c.tabTo("New version")
	c.enter("Definition")
	c.submit("Check compatibility", "schema", order(`,{"name":"note","type":"string"}`))
	c.expectPageText("schema-incompatible", "Not compatible at the level BACKWARD",
		"READER_FIELD_MISSING_DEFAULT_VALUE")
	c.expectTrue(`document.querySelector("[name=checked]") === null`)
	c.submit("Check compatibility", "schema", order(`,{"name":"note","type":"string","default":"`+doc+`"}`))
	c.expectPageText("schema-compatible", "Compatible at the level BACKWARD")
	c.submit("Register")
	c.expectPageText("schema-registered", "The schema was registered.", "Version 2", doc)
	c.submit("Save", "level", "NONE")
	c.expectPageText("schema-confirm", "Turn off compatibility checks for "+markup)
}

func (c *consoleSession) produce(messages ...clientlib.Message) {
	client, err := clientlib.New(clientlib.Config{Bootstrap: c.node.address,
		Login: &security.Credentials{Mechanism: "PLAIN", User: "admin", Password: "admin"}})
	c.must(err)
	defer client.Close()
	producer, err := client.NewProducer(clientlib.ProducerConfig{})
	c.must(err)
	for i := range messages {
		_, err := producer.ProduceWait(c.ctx, &messages[i])
		c.must(err)
	}
}

func (c *consoleSession) checkRecordPages() {
	value := `{"id":9007199254740993,"paid":true,"note":"` + strings.ReplaceAll(markup, `"`, `\"`) +
		`","tags":[null,-1.5e3]}`
	long := []byte(`{"text":"` + strings.Repeat("<b>long</b> ", 500) + `"}`)
	c.produce(clientlib.Message{Topic: "orders", Key: []byte("=1+1"), Value: []byte(value)},
		clientlib.Message{Topic: "orders", Key: []byte(markup), Value: long,
			Headers: []clientlib.Header{{Key: markup, Value: long}}},
		clientlib.Message{Topic: "orders", Value: []byte("panic: first\n\tsecond\n\tthird\n\tfourth")})
	c.open("/messages", "topic", "orders")
	c.expectPageText("messages", value, "clipped, 5.9 KiB", "third… clipped")
	const texts = `[...document.querySelectorAll("tbody tr:last-child .json-%s")]` +
		`.map((e) => e.textContent).join() === %q`
	c.expectTrue(fmt.Sprintf(texts, "key", `"id","paid","note","tags"`))
	c.expectTrue(fmt.Sprintf(texts, "number", "9007199254740993,-1.5e3"))
	c.expectTrue(fmt.Sprintf(texts, "literal", "true,null"))
	const file = `fetch(document.querySelector("a[href*='download=%s']").href).then((r) => r.text()).then((t) => %s)`
	c.expectTrue(fmt.Sprintf(file, "csv", `t.includes("\"'=1+1\"")`))
	c.expectTrue(fmt.Sprintf(file, "jsonl", `JSON.parse(t.split("\n")[1]).value.length === `+fmt.Sprint(len(long))))
	const longValue = `document.querySelector("[data-expands=value-1]")`
	c.expectTrue(longValue + `.querySelector("button").click() === undefined`)
	c.must(c.Until(c.ctx, longValue+`.innerText.split("<b>long</b>").length === 501`))
	c.expectPageText("messages-expanded", "Collapse")
	c.expectTrue(longValue + `.querySelector("button").click() === undefined`)
	c.expectPageText("messages", "clipped, 5.9 KiB")
	c.open("/live", "topic", "orders")
	c.expectPageText("live", "=1+1")
	// The end of a long key is in an element of its own.
	c.expectTrue(fmt.Sprintf(`document.body.textContent.includes(%q)`, markup))
	c.open("/topic", "name", "orders")
	c.expectPageText("topic", "Empty topic")
	c.open("/record", "topic", "orders", "partition", "0", "offset", "0")
	c.expectPageText("record", `"id": 9007199254740993`)
	c.expectTrue(`document.querySelectorAll("pre .json-key").length === 4`)
	c.open("/record", "topic", "orders", "partition", "0", "offset", "1")
	c.expectPageText("record-clipped", markup)
	c.expectTrue(`document.querySelectorAll(".clipped").length === 2`)
}

func (c *consoleSession) checkDeadLetterPages() {
	c.must(c.admin.AlterConfigs(c.ctx, clientlib.GroupResource(markup), false,
		clientlib.ConfigChange{Name: "errors.deadletterqueue.topic.name", Value: "dlq.orders"},
		clientlib.ConfigChange{Name: "share.auto.offset.reset", Value: "earliest"}))
	queue, err := c.client.Share(clientlib.ShareConfig{ID: markup, Topics: []string{"orders"}})
	c.must(err)
	acquired, err := queue.Poll(c.ctx)
	c.must(err)
	queue.Reject(acquired[0])
	c.must(queue.Close(c.ctx))
	c.reloadUntil("In the topic 1", "/group", "id", markup)
	c.expectPageText("share-group", "Share group "+markup, "Awaiting redrive 1")
	c.open("/groups")
	c.expectPageText("groups", markup, "Dead letters")
}

func (c *consoleSession) reloadUntil(text, path string, query ...string) {
	c.t.Helper()
	need.Eventually(c.t, path+" shows "+text, func() bool {
		c.open(path, query...)
		found, err := c.Eval(c.ctx, fmt.Sprintf(`document.body.innerText.replace(/\s+/g, " ").includes(%q)`, text))
		return err == nil && found == "true"
	})
}

func (c *consoleSession) checkBackupPage() {
	for range 6 {
		c.produce(clientlib.Message{Topic: "history", Value: make([]byte, 3000)})
	}
	need.Eventually(c.t, "the first records are only in the store", func() bool {
		brokers, _ := c.admin.TierStatus(c.ctx, "history")
		partitions := clientlib.TierPartitions(brokers)
		return len(partitions) > 0 && partitions[0].LocalStart > 1
	})
	_, err := c.admin.CreateRestorePoint(c.ctx, nil) // this call has a longer timeout than the console
	c.must(err)
	c.open("/backup")
	c.submit("Create a restore point now")
	c.expectPageText("backup", "The restore point was created.", "The newest restorable point is", "Lost offsets 0",
		"page 1 of")
	c.checkRestorePoints()
	c.submit("Apply", "q", markup)
	c.expectPageText("backup-search", "No topics match “"+markup+"”")

	topics, err := c.admin.Topics(c.ctx, "history")
	c.must(err)
	id := base64.RawURLEncoding.EncodeToString(topics[0].ID[:])
	c.must(filepath.WalkDir(c.store, func(path string, _ fs.DirEntry, _ error) error {
		if strings.Contains(path, id) && strings.HasSuffix(path, ".segment") {
			return os.Remove(path)
		}
		return nil
	}))
	_, err = c.admin.VerifyTier(c.ctx, nil, "history")
	c.must(err)
	c.reloadUntil("The newest complete restore point is damaged.", "/backup")
	c.expectPageText("backup-damaged", "The object store lacks", "partition 0: offsets 0 to", "--allow-loss")
}

// checkRestorePoints compares the list of restore points with the files in the store.
func (c *consoleSession) checkRestorePoints() {
	points, err := filepath.Glob(filepath.Join(c.store, "*", "points", "*", "point"))
	if c.must(err); len(points) < 2 {
		c.t.Fatalf("the store has the restore points %q, want at least two", points)
	}
	for _, point := range points {
		files, err := os.ReadDir(filepath.Dir(point))
		c.must(err)
		var size int64
		for _, file := range files {
			info, err := file.Info()
			c.must(err)
			size += info.Size()
		}
		c.awaitText("\t" + units.Size(size) + "\t")
	}
	c.awaitText(fmt.Sprintf("Restore points\n%d\nSize in the store", len(points)))
}

// checkLockoutWarnings signs in as a user whose permission to manage ACLs comes from a single ACL. It checks that the
// console warns before that ACL is deleted.
func (c *consoleSession) checkLockoutWarnings() {
	c.signIn(userWithMarkup, "second", "SCRAM-SHA-256")
	c.open("/user", "name", userWithMarkup)
	c.submit("Set password…")
	c.submit("Set password", "password", "third", "repeated", "third")
	c.expectPageText("disconnected", "Your password was changed.")
	c.signIn(userWithMarkup, "third", "SCRAM-SHA-256")
	c.open("/user", "name", userWithMarkup)
	c.expectPageText("user-restricted", "AUTHORIZATION_FAILED") // the user may not describe quotas
	c.submit("Delete user…")
	c.expectPageText("user-lockout", "You will lock yourself out")
	c.open("/acls", "type", "CLUSTER")
	c.submit("Delete…")
	c.expectPageText("acl-lockout", "You will lock yourself out: User:"+userWithMarkup+" loses the ALTER permission")
	c.submit("Delete", "typed", userWithMarkup)
	c.expectPageText("acls-denied", "The ACL was deleted.", "CLUSTER_AUTHORIZATION_FAILED")
	c.open("/backup")
	c.expectPageText("backup-denied", "AUTHORIZATION_FAILED")
}
