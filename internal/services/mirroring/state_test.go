package mirroring

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/mirror"
)

// A new type of metadata record fails this test until the manual states what a mirror does with it.
func TestManualCoversEveryKindOfMetadata(t *testing.T) {
	rows := map[string]string{ // parts of record names, by the row of the manual's table
		"Topics and partitions": "Topic Partition Elr", "Topic configs": "Config", "ACLs": "AccessControl",
		"SCRAM users": "Scram", "quotas": "Quota", "delegation tokens": "DelegationToken",
		"feature levels": "FeatureLevel", "producer IDs": "ProducerIds", "Nodes": "Broker Controller ZkMigration",
		"backups": "Tier Backup Restor", "mirrors": "Mirror", "": "NoOp Transaction", // the last two hold no state
	}
	page, err := os.ReadFile("../../../docs/operations/mirroring.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "## What a mirror copies")
	table, _, _ = strings.Cut(table, "\n#")
	for _, example := range image.Examples() {
		r, ok := example.(image.Record)
		if ok && !slices.ContainsFunc(sortedKeys(rows), func(row string) bool {
			return strings.Contains(table, row) && slices.ContainsFunc(strings.Fields(rows[row]),
				func(part string) bool { return strings.Contains(r.Type().String(), part) })
		}) {
			t.Errorf("the manual has no row for the record %v", r.Type())
		}
	}
}

func TestEveryTopicConfigIsCopiedOrNamed(t *testing.T) {
	for _, k := range append(slices.Clone(config.TopicKeys), config.Key{Name: "redpanda.remote.read"}) {
		rule, known := configRules[k.Name]
		if !known && k.Doc != "" {
			t.Errorf("%s has no rule", k.Name)
		}
		for _, text := range append([]string{"-5", "-1", "0", "2", "0.25", "16384", "2000000", "4294967295",
			"18446744073709551615", "true", "none", "GZIP", "other", ""}, k.Valid...) {
			plan := planConfigs(&mirror.Spec{}, "t", configSet{k.Name: {text, true}}, nil)
			value, set := plan.values[k.Name]
			named := slices.Contains(plan.lacking, k.Name+"="+text)
			translated := k.Check(text) != nil && (strings.EqualFold(value, text) || value == "uncompressed" ||
				value == unlimitedValues[k.Name])
			switch {
			case set && k.Check(value) != nil:
				t.Errorf("%s=%s becomes the invalid value %q", k.Name, text, value)
			case named, rule == ignoreConfig, set && (value == text || translated), !set && text == k.Default:
			default:
				t.Errorf("%s=%s silently becomes %q", k.Name, text, value)
			}
		}
	}
}

func TestConfigDefaults(t *testing.T) {
	for _, c := range []struct {
		name          string
		source, local configValue
		want          string // empty if the config is not set
	}{
		{"min.insync.replicas", configValue{"2", false}, configValue{"1", false}, "2"},
		{"min.insync.replicas", configValue{"1", false}, configValue{"2", true}, ""},
		{"min.insync.replicas", configValue{"1", true}, configValue{"2", false}, "1"},
		{"segment.ms", configValue{"604800000", false}, configValue{"5", false}, ""},
		{"segment.ms", configValue{"604800000", false}, configValue{"5", true}, "604800000"},
		{"flush.messages", configValue{"9223372036854775807", false}, configValue{"1", false}, ""},
		{"delete.retention.ms", configValue{"-1", false}, configValue{}, century},
	} {
		plan := planConfigs(&mirror.Spec{}, "t", configSet{c.name: c.source}, configSet{c.name: c.local})
		if plan.values[c.name] != c.want || strings.Contains(fmt.Sprint(plan.lacking), c.name) {
			t.Errorf("%+v: got %+v", c, plan)
		}
	}
}

func TestSourceWithoutDescribeConfigs(t *testing.T) {
	for _, code := range []errcode.Code{errcode.None, errcode.UnsupportedVersion, errcode.InvalidRequest,
		errcode.PolicyViolation, errcode.TopicAuthorizationFailed} {
		var plan configPlan
		err := runProcedure(func(s *Session) error {
			configs, errs := s.describeConfigs(Source, proto.Any(), []string{"t"})
			plan = planConfigs(&mirror.Spec{}, "t", configs["t"], nil)
			return errs.first()
		}, func(Call) (kmsg.Response, error) {
			if code == errcode.None {
				return nil, &proto.Error{Cause: proto.ErrUnsupported}
			}
			return &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{
				{ResourceName: "t", ErrorCode: int16(code)}}}, nil
		})
		if (err != nil) != (code == errcode.TopicAuthorizationFailed) || len(plan.lacking) != 3 ||
			fmt.Sprint(plan.values) != "map[cleanup.policy:delete retention.bytes:-1 retention.ms:-1]" {
			t.Errorf("%v: got %+v and the error %v", code, plan, err)
		}
	}
}

func TestFencesAreNotCopied(t *testing.T) {
	v := &mirrorView{}
	v.Spec.ACLs = []string{"*"}
	v.Topics = []mirror.TopicDescription{{Name: "copying", Topic: mirror.Topic{State: mirror.Copying}},
		{Name: "promoted", Topic: mirror.Topic{State: mirror.Promoted}}}
	scope := newACLScope(v, &cluster{})
	for _, c := range []struct {
		principal string
		operation kmsg.ACLOperation
		copied    string
	}{
		{"User:*", kmsg.ACLOperationWrite, "[other]"},
		{"User:*", kmsg.ACLOperationAll, "[copying cop* other]"},
		{"User:*", kmsg.ACLOperationDelete, "[* copying cop* pro* other]"},
		{"User:shop", kmsg.ACLOperationWrite, "[* copying cop* pro* other]"},
	} {
		copied := slices.DeleteFunc(strings.Fields("* copying cop* promoted pro* other"), func(name string) bool {
			a := acl{kmsg.ACLResourceTypeTopic, name, kmsg.ACLResourcePatternTypeLiteral, c.principal, "*", c.operation,
				kmsg.ACLPermissionTypeDeny}
			if prefix, ok := strings.CutSuffix(name, "*"); ok && prefix != "" {
				a.name, a.pattern = prefix, kmsg.ACLResourcePatternTypePrefixed
			}
			return scope.excludes(a)
		})
		if fmt.Sprint(copied) != c.copied {
			t.Errorf("%+v: the DENY is copied for %v", c, copied)
		}
	}
}
