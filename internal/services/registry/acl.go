package registry

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/security/access"
	"odradek/internal/services/registry/state"
	"odradek/node/httpapi"
)

var aclOperations = map[state.Permission]kmsg.ACLOperation{
	state.Describe:     kmsg.ACLOperationDescribe,
	state.Write:        kmsg.ACLOperationWrite,
	state.Delete:       kmsg.ACLOperationDelete,
	state.AlterConfigs: kmsg.ACLOperationAlterConfigs,
}

// resourceOf returns the resource whose ACLs protect a subject. Subjects have no resource type of their own, because
// Apache Kafka could not read metadata that contains one. A whole context, like the registry, belongs to the cluster.
func resourceOf(subject string) (kmsg.ACLResourceType, string) {
	context, name := state.SplitSubject(subject)
	if name == "" {
		return kmsg.ACLResourceTypeCluster, access.ClusterName
	}
	for _, suffix := range []string{"-key", "-value"} {
		if topic, ok := strings.CutSuffix(name, suffix); ok && topic != "" {
			name = topic
			break
		}
	}
	if context != "." {
		name = context[1:] + "." + name
	}
	return kmsg.ACLResourceTypeTopic, strings.Map(func(r rune) rune {
		if 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '.' || r == '-' {
			return r
		}
		return '_'
	}, name)
}

// topicAccess implements state.Access for one request.
type topicAccess struct {
	caller            *httpapi.Caller
	missingPermission string
}

func (a *topicAccess) Allows(permission state.Permission, subject string) bool {
	on, name := resourceOf(subject)
	return a.caller.Allows(aclOperations[permission], on, name)
}

func (a *topicAccess) Denial(permission state.Permission, subject string) string {
	on, name := resourceOf(subject)
	a.missingPermission = fmt.Sprintf("%s %s %s", permission, on, name)
	return fmt.Sprintf("%s lacks %s permission on the %s %s; grant it with odradek acl add.", a.caller.Principal,
		permission, strings.ToLower(on.String()), name)
}

// audit logs a denied request or an attempted change. Registering a version that already exists is not a change.
func (a *topicAccess) audit(c *call, appended bool) {
	changes := c.route.kind == state.Register || c.route.method == http.MethodPut || c.route.method == http.MethodDelete
	switch err := c.response.Err; {
	case c.response.Changed:
		a.caller.AuditChange(c.route.name, c.describeChange(), "done")
	case err == nil:
	case err.Code == state.Forbidden:
		a.caller.AuditDenial(c.route.name, cmp.Or(a.missingPermission, "DESCRIBE on a topic that uses the schema"))
	case err.Code == state.Timeout && appended:
		a.caller.AuditChange(c.route.name, c.describeChange(), "unknown")
	case changes:
		a.caller.AuditChange(c.route.name, c.describeChange(), strconv.Itoa(err.Code))
	}
}

func (c *call) describeChange() string {
	r := &c.request
	text := cmp.Or(r.Subject, "(global)")
	switch v := c.response.Version; {
	case v != nil:
		text = fmt.Sprintf("%s version=%d id=%d", v.Subject, v.Number, v.ID)
	case r.Kind == state.SetMode:
		text += " mode=" + r.Mode
	case r.Kind == state.SetConfig:
		config, _ := json.Marshal(r.Config)
		text += " " + string(config)
	}
	if r.Permanent {
		text += " permanent"
	}
	return text
}
