package cli

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/security/access"
	"odradek/internal/testkit/testcerts"
)

// TestACLsForGroups follows the steps in the manual. The certificates of the users ann and tim name the group eng, and
// the certificate of tim also names the group temps.
func TestACLsForGroups(t *testing.T) {
	ca := testcerts.New(t)
	at := startNodeWith(t, "listeners=SSL://127.0.0.1:0", "inter.broker.listener.name=SSL", "ssl.client.auth=required",
		"ssl.keystore.location="+ca.Identity("admin"), "ssl.truststore.location="+ca.Path("ca.pem"),
		"ssl.principal.mapping.rules=RULE:^CN=([^,]*).*$/$1/", "authorizer.class.name="+config.StandardAuthorizer,
		"super.users=User:admin", config.GroupsAttributeKey+"=OU", "offsets.topic.num.partitions=1",
		"share.coordinator.state.topic.num.partitions=1")
	ca.Identity("ann", "eng")
	ca.Identity("tim", "eng", "temps")
	ca.Identity("sam")
	ca.Write("password", []byte("secret\n"))
	ca.Write("eng.yaml", []byte("kind: UserGroup\nname: eng\nmembers: [bob]\n"))
	const prune = "apply -f DIR/eng.yaml --prune --yes --scope acls=Group:temps"
	for _, c := range []struct {
		who, line       string
		code            int
		wantOutput, not string
	}{
		{"admin", "topic create orders", 0, "", ""},
		{"admin", "config alter --group workers share.auto.offset.reset=earliest", 0, "", ""},
		{"admin", "acl add --allow Group:eng --producer --consumer --topic orders --group *", 0, "", "no members"},
		{"admin", "acl add --deny Group:temps --operation all --topic ord --resource-pattern-type prefixed", 0, "", ""},
		{"ann", "produce orders", 0, "", ""},
		{"ann", "consume orders --group readers -n 1", 0, "record", ""},
		{"ann", "consume orders --share workers -n 1", 0, "record", ""},
		{"tim", "produce orders", exitAuth, "TOPIC_AUTHORIZATION_FAILED", ""},
		{"sam", "produce orders", exitAuth, "TOPIC_AUTHORIZATION_FAILED", ""},
		{"sam", "user groups add sam eng", exitAuth, "CLUSTER_AUTHORIZATION_FAILED", ""},
		{"admin", "acl add --allow sam --operation alter_configs,describe,create --cluster", 0, "", ""},
		{"sam", "user groups add sam eng", exitAuth, "CLUSTER_AUTHORIZATION_FAILED", ""},
		{"sam", "config alter --brokers authorizer.groups.certificate.attribute=O", exitFailed, "dynamic", ""},
		{"admin", "user groups add User:sam Group:eng", 0, "sam\teng\n", "ignore"},
		{"sam", "produce orders", 0, "", ""},
		{"admin", "acl list", 0, "Group:eng", "Member:"},
		{"admin", "acl explain sam write topic:orders", 0, "allowed\tALLOW LITERAL orders for Group:eng (a stored", ""},
		{"admin", "acl explain tim write topic:orders", 0, "name them with --member-of", ""},
		{"admin", "acl explain tim write topic:orders --member-of eng --member-of temps", 0,
			"denied\tDENY PREFIXED ord for Group:temps (a group of the token or certificate)", ""},
		{"admin", "acl explain sam write topic:orders --delegation-token -o json", 0, `"unknown"`, "allowed"},
		{"admin", "user groups add sam temps", 0, "", ""},
		{"sam", "produce orders", exitAuth, "TOPIC_AUTHORIZATION_FAILED", ""},
		{"admin", "user add sam --new-password-file DIR/password", 0, "", ""},
		{"admin", "user delete sam", 0, "keeps its stored groups (eng, temps)", ""},
		{"admin", "user groups list sam", 0, "sam\teng\nsam\ttemps\n", ""},
		{"admin", "export --scope acls=Group:eng", 0, "kind: UserGroup\nname: eng\nmembers:\n  - sam\n", "temps"},
		{"admin", prune, 0, "Group:eng has member User:bob", ""},
		{"admin", "user groups list", 0, "bob\teng\nsam\teng\n", "temps"},
		{"admin", "user groups remove sam eng ops", 0, "ops is not a stored group of sam", ""},
		{"sam", "produce orders", exitAuth, "TOPIC_AUTHORIZATION_FAILED", ""},
		{"admin", "user groups add sam a,b", exitUsage, "name each group separately", ""},
		{"admin", "user groups add Group:eng sam", exitUsage, "the user comes first", ""},
		{"admin", "user groups add sam *", exitUsage, "not a group name", ""},
	} {
		own := ca.Path(c.who + ".pem")
		r := runLine(t, strings.ReplaceAll(c.line, "DIR", ca.Dir)+" --timeout 30s --bootstrap "+at+
			" -X security.protocol=ssl -X ssl.ca.location="+ca.Path("ca.pem")+" -X ssl.certificate.location="+own+
			" -X ssl.key.location="+own)
		if out := r.stdout + r.stderr; r.code != c.code || !strings.Contains(out, c.wantOutput) ||
			c.not != "" && strings.Contains(out, c.not) {
			t.Errorf("%s: %s: exit code %d\n%s", c.who, c.line, r.code, out)
		}
	}
}

// withoutGroupSupport responds as Apache Kafka or an earlier release does. It stores that sam is in the group eng,
// which may read the topic t.
func withoutGroupSupport(at string) answers {
	known := healthyBroker(at)
	known[29] = func(req kmsg.Request) kmsg.Response {
		resp := req.ResponseKind().(*kmsg.DescribeACLsResponse)
		rule := clientlib.ACL{Principal: "Group:eng", Host: "*", Operation: kmsg.ACLOperationRead, Name: "t",
			Permission: kmsg.ACLPermissionTypeAllow, Type: kmsg.ACLResourceTypeTopic,
			Pattern: kmsg.ACLResourcePatternTypeLiteral}
		for _, a := range []clientlib.ACL{rule, clientlib.MembershipACL("sam", "eng")} {
			resp.Resources = append(resp.Resources, kmsg.DescribeACLsResponseResource{ResourceType: a.Type,
				ResourceName: a.Name, ResourcePatternType: a.Pattern, ACLs: []kmsg.DescribeACLsResponseResourceACL{
					{Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.Permission}}})
		}
		return resp
	}
	known[30] = func(req kmsg.Request) kmsg.Response {
		resp := req.ResponseKind().(*kmsg.CreateACLsResponse)
		resp.Results = make([]kmsg.CreateACLsResponseResult, len(req.(*kmsg.CreateACLsRequest).Creations))
		return resp
	}
	known[32] = func(req kmsg.Request) kmsg.Response {
		resp, asked := req.ResponseKind().(*kmsg.DescribeConfigsResponse), req.(*kmsg.DescribeConfigsRequest)
		resp.Resources = []kmsg.DescribeConfigsResponseResource{{ResourceType: asked.Resources[0].ResourceType,
			ResourceName: asked.Resources[0].ResourceName}}
		return resp
	}
	return known
}

func TestCommandsReportBrokersThatIgnoreGroups(t *testing.T) {
	const ignored = "the brokers ignore ACLs for groups"
	runSteps(t, []cliStep{
		{"acl explain sam read topic:t", 0, "denied", "allowed"},
		{"acl explain sam read topic:t", 0, ignored, ""},
		{"acl add --deny Group:temps --operation read --topic t", 0, ignored, "user groups add"},
		{"acl add --deny tim --operation read --topic t", 0, "User:tim", ignored},
		{"user groups add tim temps", 0, ignored, ""},
	}, "--bootstrap", broken(t, withoutGroupSupport))
}

// Both brokers would accept the ACL, as an earlier release does under a controller of that release.
func TestGroupDenyIsRejectedDuringAnUpgrade(t *testing.T) {
	var brokers atomic.Pointer[[]kmsg.MetadataResponseBroker]
	var list []kmsg.MetadataResponseBroker
	var address string
	for id := int32(1); id <= 2; id++ {
		address = broken(t, func(at string) answers {
			known := withoutGroupSupport(at)
			metadata := known[3]
			self := metadata(kmsg.NewPtrMetadataRequest()).(*kmsg.MetadataResponse).Brokers[0]
			self.NodeID = id
			list = append(list, self)
			known[3] = func(req kmsg.Request) kmsg.Response {
				resp := metadata(req).(*kmsg.MetadataResponse)
				resp.Brokers = *brokers.Load()
				return resp
			}
			known[35] = func(req kmsg.Request) kmsg.Response {
				resp := req.ResponseKind().(*kmsg.DescribeLogDirsResponse)
				if id == 1 {
					resp.UnknownTags.Set(access.GroupsTag, nil)
				}
				return resp
			}
			return known
		})
	}
	brokers.Store(&list)
	runSteps(t, []cliStep{
		{"acl add --deny Group:temps --operation read --topic t", exitFailed, "broker 2 ignores ACLs for groups", ""},
		{"acl add --allow Group:temps --operation read --topic t", 0, "Group:temps", ""},
	}, "--bootstrap", address)
}

func TestHealthNamesBrokersThatIgnoreGroupDeny(t *testing.T) {
	const ignoring, sourceless = 10_085, 10_086 // the tagged fields, which other releases also read
	for tag, want := range map[uint32]cliStep{
		ignoring:   {"cluster health", exitUnhealthy, "broker 7 ignores the cluster's DENY ACLs for groups", ""},
		sourceless: {"cluster health", 0, "broker 7 reads no groups from tokens or certificates", ""},
	} {
		runSteps(t, []cliStep{want}, "--bootstrap", broken(t, func(at string) answers {
			known := healthyBroker(at)
			known[35] = func(req kmsg.Request) kmsg.Response {
				resp := req.ResponseKind().(*kmsg.DescribeLogDirsResponse)
				resp.UnknownTags.Set(tag, []byte{0, 0, 0, 7})
				return resp
			}
			return known
		}))
	}
}
