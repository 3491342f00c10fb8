package commands

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/repeatflag/flagtest"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

func TestRepeatedFlags(t *testing.T) {
	need.Slow(t)
	flagtest.Run(t, func() *cobra.Command { return Root(nil) }, cmdclass.OnRepeatedFlag)
}

func TestRepeatedACLFlags(t *testing.T) {
	cluster := testcluster.InProcess(t, testcluster.Config{ClusterID: testcluster.ClusterID, Settings: []string{
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"}})
	const deny = "acl add --deny ann --deny bob --deny eve --operation all --topic t "
	for _, step := range []struct {
		line       string
		code, acls int
	}{
		{deny + "--host 10.0.0.7 --host invalid", exitUsage, 0},
		{deny + "--resource-pattern-type prefixed --resource-pattern-type literal", exitUsage, 0},
		{"acl list", 0, 0},
		{deny + "--host 10.0.0.7 --host 10.0.0.8 --host 10.0.0.7", 0, 6},
		{"acl list --user ann --user bob", 0, 4},
		{"acl delete --user ann --user=", exitUsage, 0},
		{"acl delete --user ann --principal bob", 0, 4},
		{"acl list", 0, 2},
	} {
		r := runCommand(t, "", append(strings.Fields(step.line), "--bootstrap", cluster.Node(1).Address())...)
		if r.code != step.code || strings.Count(r.stdout, "10.0.0.") != step.acls {
			t.Errorf("%s: %+v, want exit code %d and %d ACLs", step.line, r, step.code, step.acls)
		}
	}
}
