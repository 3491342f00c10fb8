package controller

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/request"
	"odradek/core/tier/tiermsg"
)

// elsewhere lists the API keys that the broker, the quorum or the committed image serves instead of the controller.
var elsewhere = []api.Key{api.Produce, api.Fetch, api.ListOffsets, api.Metadata, api.FindCoordinator, api.ApiVersions, api.DeleteRecords, api.InitProducerID, api.OffsetForLeaderEpoch,
	api.JoinGroup, api.SyncGroup, api.Heartbeat, api.LeaveGroup, api.OffsetCommit, api.OffsetFetch, api.OffsetDelete, api.DescribeGroups, api.ListGroups, api.DeleteGroups, api.WriteTxnMarkers, api.AddPartitionsToTxn, api.AddOffsetsToTxn, api.EndTxn, api.TxnOffsetCommit, api.DescribeTransactions, api.ListTransactions, api.ConsumerGroupHeartbeat, api.ConsumerGroupDescribe, api.DescribeACLs, api.DescribeConfigs, api.DescribeLogDirs, api.AlterReplicaLogDirs, api.Vote, api.BeginQuorumEpoch, api.EndQuorumEpoch, api.DescribeQuorum,
	api.Envelope, api.UpdateRaftVoter, api.FetchSnapshot, api.DescribeCluster, api.DescribeProducers, api.ListConfigResources, api.DescribeTopicPartitions, api.SASLHandshake, api.SASLAuthenticate, api.DescribeUserSCRAM, api.DescribeClientQuotas,
	api.DescribeDelegationToken, api.ShareGroupHeartbeat, api.ShareGroupDescribe, api.ShareFetch, api.ShareAcknowledge,
	api.InitializeShareGroupState, api.ReadShareGroupState, api.WriteShareGroupState, api.DeleteShareGroupState,
	api.ReadShareGroupStateSummary, api.DescribeShareGroupOffsets, api.AlterShareGroupOffsets,
	api.DeleteShareGroupOffsets, api.GetTelemetrySubscriptions, api.PushTelemetry, api.StreamsGroupHeartbeat,
	api.StreamsGroupDescribe, api.StreamsGroupTopologyDescriptionUpdate}

// lacks names a field that a row has not.
func lacks(o *Operation) string {
	v := reflect.ValueOf(*o)
	for i := range v.NumField() {
		if f := v.Field(i); f.Kind() == reflect.Func && f.IsNil() {
			return v.Type().Field(i).Name
		}
	}
	return ""
}

// Every served API key has a handler, and every controller operation sets all of its fields.
func TestOperationsAreWhole(t *testing.T) {
	for _, r := range slices.Concat(api.Served, api.ByController) {
		o, ok := Operations[r.Key]
		if known := slices.Contains(elsewhere, r.Key); ok == known {
			t.Errorf("%s: it has a row: %t, it is decided elsewhere: %t", r.Name, ok, known)
		} else if ok && lacks(&o) != "" {
			t.Errorf("%s: its row lacks %s", r.Name, lacks(&o))
		} else if ok && request.ErrorResponse(kmsg.RequestForKey(int16(r.Key)), errcode.None, nil) == nil {
			t.Errorf("%s: it cannot be refused: core/request has no row for it", r.Name)
		}
	}
	o := Operations[api.CreateTopics]
	if o.Decide = nil; lacks(&o) != "Decide" {
		t.Errorf("without Decide a row lacks %q", lacks(&o))
	}
}

// A former controller returns the error in every part of a response, and no results.
func TestRefusalsHaveEveryPart(t *testing.T) {
	img := image.Empty()
	for key, o := range Operations { // any order: each by itself
		req := tiermsg.RequestForKey(key)
		req.SetVersion(req.MaxVersion())
		parts := 1
		switch r := req.(type) {
		case *kmsg.CreateTopicsRequest:
			r.Topics, parts = []kmsg.CreateTopicsRequestTopic{{Topic: "a"}, {Topic: "b"}}, 2
		case *kmsg.DeleteTopicsRequest:
			a, b := "a", "b"
			r.Topics, parts = []kmsg.DeleteTopicsRequestTopic{{Topic: &a}, {Topic: &b}}, 2
		case *kmsg.CreatePartitionsRequest:
			r.Topics, parts = []kmsg.CreatePartitionsRequestTopic{{Topic: "a", Count: 2}, {Topic: "b", Count: 2}}, 2
		case *kmsg.CreateACLsRequest:
			r.Creations, parts = make([]kmsg.CreateACLsRequestCreation, 2), 2
		case *kmsg.DeleteACLsRequest:
			r.Filters, parts = make([]kmsg.DeleteACLsRequestFilter, 2), 2
		case *kmsg.AlterClientQuotasRequest:
			r.Entries, parts = make([]kmsg.AlterClientQuotasRequestEntry, 2), 2
		case *kmsg.AlterUserSCRAMCredentialsRequest:
			r.Deletions, parts = []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "a"}, {Name: "b"}}, 2
		case *kmsg.AlterConfigsRequest:
			r.Resources, parts = []kmsg.AlterConfigsRequestResource{{ResourceType: 2, ResourceName: "a"}, {ResourceType: 2, ResourceName: "b"}}, 2
		case *kmsg.IncrementalAlterConfigsRequest:
			r.Resources, parts = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: 2, ResourceName: "a"}, {ResourceType: 2, ResourceName: "b"}}, 2
		}
		answer := o.Refuse(state(t), img, req)
		o.Fail(answer, errcode.NotController)
		codes := 0
		request.VisitErrors(answer, func(code *int16, message **string) {
			if codes++; errcode.Code(*code) != errcode.NotController || message != nil && *message != nil {
				t.Errorf("%s: a part says %v", kmsg.NameForKey(int16(key)), errcode.Code(*code))
			}
		})
		if codes != parts || o.FirstCode(answer) != errcode.NotController {
			t.Errorf("%s: %d parts say why, want %d; the first says %v", kmsg.NameForKey(int16(key)), codes, parts, o.FirstCode(answer))
		}
	}
}
