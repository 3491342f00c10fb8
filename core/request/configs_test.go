package request

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security/access"
)

// Kafka 4.4 checks the permission before it checks that the request names the receiving broker.
func TestConfiguringAnyBrokerNeedsPermission(t *testing.T) {
	const broker = kmsg.ConfigResourceTypeBroker
	for _, name := range []string{"", "1", "2", "x"} {
		for _, req := range []kmsg.Request{
			&kmsg.AlterConfigsRequest{
				Resources: []kmsg.AlterConfigsRequestResource{{ResourceType: broker, ResourceName: name}}},
			&kmsg.IncrementalAlterConfigsRequest{
				Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: broker, ResourceName: name}}},
		} {
			authorizer := &Judge{Rules: access.NewRules(&access.Settings{}, image.Empty(), true),
				Subject: user("alice"),
				Image:   image.Empty()}
			got := fmt.Sprint(authorizationCodes(t, authorizer, req))
			if want := fmt.Sprint([]errcode.Code{errcode.ClusterAuthorizationFailed}); got != want {
				t.Errorf("%s for broker %q: got %s, want %s", kmsg.NameForKey(req.Key()), name, got, want)
			}
		}
	}
}
