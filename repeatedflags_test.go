package main

import (
	"slices"
	"strings"
	"testing"

	"odradek/internal/checks/need"
	"odradek/internal/input/repeatflag/flagtest"
	"odradek/internal/testcluster"
)

func TestRepeatedFlags(t *testing.T) {
	need.Slow(t)
	flagtest.Run(t, root, onRepeatedFlag)
}

func TestEveryCommandHasRepeatedFlagPolicy(t *testing.T) {
	unused := slices.Concat(rejectingCommands, warningCommands)
	for _, cmd := range flagtest.Commands(root()) {
		name := commandName(cmd)
		if i := slices.Index(unused, name); i >= 0 {
			unused = slices.Delete(unused, i, i+1)
		} else if cmd.HasFlags() {
			t.Errorf("add %q to rejectingCommands or warningCommands", name)
		}
		security := strings.HasPrefix(name, "acl ") || strings.HasPrefix(name, "user ")
		if (security || cmd.Name() == "delete" || cmd.Name() == "remove") && slices.Contains(warningCommands, name) {
			t.Errorf("%q is a security or destructive command: move it to rejectingCommands", name)
		}
		for _, flag := range rejectingFlags[name] {
			if cmd.Flags().Lookup(flag) == nil {
				t.Errorf("rejectingFlags: %q has no flag --%s", name, flag)
			}
		}
	}
	if len(unused) > 0 {
		t.Errorf("these commands do not exist or are listed twice: %q", unused)
	}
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
