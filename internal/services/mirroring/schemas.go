package mirroring

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/mirror"
)

// failoverLosesSchemas reports whether, after a failover of the selected topics, a local registry could assign an ID
// that the source has assigned too.
func (v *mirrorView) failoverLosesSchemas(patterns []string) bool {
	selected := slices.DeleteFunc(v.selectTopics(patterns), func(t *mirror.TopicDescription) bool {
		return !t.ReadOnly()
	})
	if t := v.topic(cmp.Or(v.Coverage.SchemasTopic, defaultSchemasTopic)); t != nil && t.ReadOnly() {
		return slices.Contains(selected, t)
	}
	return v.Coverage.SchemasTopic != "" && len(selected) > 0
}

// skipSchemaIDs makes the local registry skip ahead, as it does after a restore. A record with an ID of the source then
// fails to decode, instead of decoding with another schema. A missing permission must not prevent a failover, so a
// permanent error is returned as a gap.
func (s *Session) skipSchemaIDs(v *mirrorView) (gaps []string, err error) {
	mark := fmt.Sprintf("mirror-%s@%d", v.Name, v.now)
	req := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: config.RegistryRestoredKey, Op: kmsg.IncrementalAlterConfigOpSet, Value: &mark}}}}}
	resp, err := sendRequest[*kmsg.IncrementalAlterConfigsResponse](s, call{to: proto.Any(), req: req})
	for i := 0; err == nil && i < len(resp.Resources); i++ {
		r := &resp.Resources[i]
		err = errorForCode(Local, "IncrementalAlterConfigs", noPartition, r.ErrorCode, stringOrEmpty(r.ErrorMessage))
	}
	if err == nil || isTemporary(err) {
		return nil, err
	}
	return []string{fmt.Sprintf("the schema registry may reuse IDs of the source: %v; before you register schemas, "+
		"run odradek config alter --brokers %s=%s", err, config.RegistryRestoredKey, mark)}, nil
}
