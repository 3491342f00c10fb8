package reconfiguretest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/core/errcode"
)

func TestTopicPolicyRejectsNewTopicsAndReportsOldOnes(t *testing.T) {
	b := newBroker(t)
	create := func(name string) error {
		_, err := b.client.Admin().CreateTopics(t.Context(), false, clientlib.NewTopic{Name: name, Partitions: 3})
		return err
	}
	if err := create("old"); err != nil {
		t.Fatal(err)
	}
	b.restart("topic.policy.rules=partitions<=2")
	err := create("new")
	if clientlib.Code(err) != errcode.PolicyViolation || !strings.Contains(err.Error(), "rule partitions<=2") {
		t.Errorf("got %v, want a violation that names the rule", err)
	}
	report, err := (&health.Checker{Client: b.client, Patience: time.Minute}).Check(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(report.Troubles, func(t health.Trouble) bool {
		return t.Urgency == health.Watch && strings.HasSuffix(t.Text, "partitions<=2 is broken by 1 topic: old")
	}) {
		t.Errorf("no notice names the old topic: %+v", report.Troubles)
	}
}
