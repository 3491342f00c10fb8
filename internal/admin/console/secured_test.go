package console

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/security"
	"odradek/core/security/access"
	"odradek/internal/testkit/testcluster"
)

// securedCluster is a cluster with an authorizer. The PLAIN users admin, viewer and mallory have their name as their
// password. admin is a super user, viewer may describe everything, and mallory has no permissions.
type securedCluster struct {
	t       *testing.T
	nodes   testcluster.LocalCluster // set only if the test needs them
	options Options
	client  *clientlib.Client // authenticated as admin
	admin   *clientlib.Admin
	audit   *testcluster.Output // the audit log of the consoles
}

var securedSettings = []string{
	"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
	"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256", "sasl.mechanism.inter.broker.protocol=PLAIN",
	"inter.broker.listener.name=PLAINTEXT",
	`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" ` +
		`password="admin" user_admin="admin" user_viewer="viewer" user_mallory="mallory";`,
	"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
	"super.users=User:admin;User:ANONYMOUS", "offsets.topic.num.partitions=1", "offsets.topic.replication.factor=1",
	"share.coordinator.state.topic.num.partitions=1", "share.coordinator.state.topic.replication.factor=1",
	"share.coordinator.state.topic.min.isr=1",
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func rule(permission kmsg.ACLPermissionType, principal string, operation kmsg.ACLOperation, on kmsg.ACLResourceType,
) clientlib.ACL {
	a := clientlib.ACL{Principal: principal, Host: "*", Operation: operation, Permission: permission, Type: on,
		Pattern: kmsg.ACLResourcePatternTypeLiteral, Name: "*"}
	if on == kmsg.ACLResourceTypeCluster {
		a.Name = access.ClusterName
	}
	return a
}

// useSecured connects to a cluster that was started with securedSettings.
func useSecured(t *testing.T, bootstrap string) *securedCluster {
	c := &securedCluster{t: t, audit: new(testcluster.Output)}
	c.options = Options{Cluster: clientlib.Config{Bootstrap: bootstrap}, Mechanisms: []string{"PLAIN", "SCRAM-SHA-256"},
		Log: slog.New(slog.NewJSONHandler(c.audit, nil))}
	var err error
	c.client, err = clientlib.New(clientlib.Config{Bootstrap: bootstrap,
		Login: &security.Credentials{Mechanism: "PLAIN", User: "admin", Password: "admin"}})
	must(t, err)
	t.Cleanup(c.client.Close)
	c.admin = c.client.Admin()
	var acls []clientlib.ACL
	for _, kind := range resourceKinds {
		for _, operation := range []kmsg.ACLOperation{kmsg.ACLOperationDescribe, kmsg.ACLOperationDescribeConfigs} {
			acls = append(acls, rule(kmsg.ACLPermissionTypeAllow, "User:viewer", operation, kind.Type))
		}
	}
	must(t, c.admin.CreateACLs(t.Context(), acls...))
	return c
}

// signIn opens a console as one of the PLAIN users.
func (c *securedCluster) signIn(user string, readOnly bool) *browser {
	return c.signInWith("PLAIN", user, user, readOnly)
}

func (c *securedCluster) signInWith(mechanism, user, password string, readOnly bool) *browser {
	c.t.Helper()
	options := c.options
	options.ReadOnly = readOnly
	p := openConsole(c.t, options)
	p.Jar, _ = cookiejar.New(nil)
	p.post(http.StatusOK, "/login", "user", user, "password", password, "mechanism", mechanism,
		"next", "/docs/README.md")
	return p
}
