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

// servedElsewhere lists the API keys that the broker, the quorum or the committed metadata image serves instead of the
// controller.
var servedElsewhere = []api.Key{api.Produce, api.Fetch, api.ListOffsets, api.Metadata, api.FindCoordinator,
	api.ApiVersions, api.DeleteRecords, api.InitProducerID, api.OffsetForLeaderEpoch,
	api.JoinGroup, api.SyncGroup, api.Heartbeat, api.LeaveGroup, api.OffsetCommit, api.OffsetFetch, api.OffsetDelete, api.DescribeGroups, api.ListGroups, api.DeleteGroups, api.WriteTxnMarkers, api.AddPartitionsToTxn, api.AddOffsetsToTxn, api.EndTxn, api.TxnOffsetCommit, api.DescribeTransactions, api.ListTransactions, api.ConsumerGroupHeartbeat, api.ConsumerGroupDescribe, api.DescribeACLs, api.DescribeConfigs, api.DescribeLogDirs, api.AlterReplicaLogDirs, api.Vote, api.BeginQuorumEpoch, api.EndQuorumEpoch, api.DescribeQuorum,
	api.Envelope, api.UpdateRaftVoter, api.FetchSnapshot, api.DescribeCluster, api.DescribeProducers, api.ListConfigResources, api.DescribeTopicPartitions, api.SASLHandshake, api.SASLAuthenticate, api.DescribeUserSCRAM, api.DescribeClientQuotas,
	api.DescribeDelegationToken, api.ShareGroupHeartbeat, api.ShareGroupDescribe, api.ShareFetch, api.ShareAcknowledge,
	api.InitializeShareGroupState, api.ReadShareGroupState, api.WriteShareGroupState, api.DeleteShareGroupState,
	api.ReadShareGroupStateSummary, api.DescribeShareGroupOffsets, api.AlterShareGroupOffsets,
	api.DeleteShareGroupOffsets, api.GetTelemetrySubscriptions, api.PushTelemetry, api.StreamsGroupHeartbeat,
	api.StreamsGroupDescribe, api.StreamsGroupTopologyDescriptionUpdate}

// missingField returns the name of the first function field of an operation that is nil, or "".
func missingField(o *Operation) string {
	v := reflect.ValueOf(*o)
	for i := range v.NumField() {
		if f := v.Field(i); f.Kind() == reflect.Func && f.IsNil() {
			return v.Type().Field(i).Name
		}
	}
	return ""
}

// Every served API key has a handler, and every controller operation sets all of its fields.
func TestEveryOperationIsComplete(t *testing.T) {
	for _, r := range slices.Concat(api.Served, api.ByController) {
		o, ok := Operations[r.Key]
		if known := slices.Contains(servedElsewhere, r.Key); ok == known {
			t.Errorf("%s: has an operation: %t, is served elsewhere: %t", r.Name, ok, known)
		} else if ok && missingField(&o) != "" {
			t.Errorf("%s: its row lacks %s", r.Name, missingField(&o))
		} else if ok && request.ErrorResponse(kmsg.RequestForKey(int16(r.Key)), errcode.None, nil) == nil {
			t.Errorf("%s: it cannot be rejected: core/request has no row for it", r.Name)
		}
	}
	o := Operations[api.CreateTopics]
	if o.Decide = nil; missingField(&o) != "Decide" {
		t.Errorf("without Decide a row lacks %q", missingField(&o))
	}
}

// A former controller returns the error in every part of a response, and no results.
func TestNotControllerErrorCoversEveryEntry(t *testing.T) {
	img := image.Empty()
	for key, o := range Operations { // any order: independent cases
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
		response := o.Refuse(state(t), img, req)
		o.Fail(response, errcode.NotController)
		codes := 0
		request.VisitErrors(response, func(code *int16, message **string) {
			if codes++; errcode.Code(*code) != errcode.NotController || message != nil && *message != nil {
				t.Errorf("%s: an entry has the error %v", kmsg.NameForKey(int16(key)), errcode.Code(*code))
			}
		})
		if codes != parts || o.FirstCode(response) != errcode.NotController {
			t.Errorf("%s: %d entries have an error, want %d; the first has %v", kmsg.NameForKey(int16(key)), codes,
				parts, o.FirstCode(response))
		}
	}
}
