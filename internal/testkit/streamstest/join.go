// Package streamstest lets a test join a streams group without Kafka Streams.
package streamstest

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
)

// Join adds a member with its own process ID to a streams group. The topology has one subtopology, which reads a topic
// into a table. The topic is also the table's changelog, so the group needs no internal topics. The member sends only
// one heartbeat.
func Join(t testing.TB, bootstrap, group, member, topic string) {
	t.Helper()
	client, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap, ClientID: member})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := client.Admin().AlterConfigs(ctx, clientlib.GroupResource(group), false,
		clientlib.ConfigChange{Name: config.StreamsInitialDelay, Op: clientlib.ConfigSet, Value: "0"},
		clientlib.ConfigChange{Name: config.StreamsStandbys, Op: clientlib.ConfigSet, Value: "1"}); err != nil {
		t.Fatal(err)
	}
	none := []kmsg.TaskIDs{}
	q := &kmsg.StreamsGroupHeartbeatRequest{Group: group, MemberID: member, ProcessID: new("process-" + member),
		ActiveTasks: none, StandbyTasks: none, WarmupTasks: none, Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0",
				SourceTopics: []string{topic}, StateChangelogTopics: []kmsg.TopicInfo{{Topic: topic}}}}}}
	code := func(r kmsg.Response) errcode.Code {
		return errcode.Code(r.(*kmsg.StreamsGroupHeartbeatResponse).ErrorCode)
	}
	resp, err := client.Do(ctx, clientlib.Operation{Request: q, Refused: code,
		Target: proto.Coordinator(proto.GroupCoordinator, group)})
	if err != nil || code(resp) != errcode.None {
		t.Fatalf("cannot join streams group %s: %v, response %+v", group, err, resp)
	}
}
