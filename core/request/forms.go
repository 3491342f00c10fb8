package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// answer is a pointer to one of kmsg's answers.
type answer[T any] interface {
	*T
	kmsg.Response
	Default()
}

// one is the form of an answer that has one code.
func one[T any, A answer[T]](part func(A, Visit)) form {
	return form{
		parts: func(r kmsg.Response, visit Visit) { part(r.(A), visit) },
		clear: func(r kmsg.Response) {
			a, version := r.(A), r.GetVersion()
			*a = *new(T)
			a.Default()
			a.SetVersion(version)
		},
	}
}

// several is the form of an answer with a part for each thing that was asked for. clear is nil
// where a part says nothing but its name and why it failed.
func several[Q kmsg.Request, A kmsg.Response](name func(Q, A), parts func(A, Visit), clear func(A)) form {
	return form{
		name:  func(q kmsg.Request, r kmsg.Response) { name(q.(Q), r.(A)) },
		parts: func(r kmsg.Response, visit Visit) { parts(r.(A), visit) },
		clear: func(r kmsg.Response) {
			if clear != nil {
				clear(r.(A))
			}
		},
	}
}

// forms has a row for each request that may fail as a whole.
var forms = map[api.Key]form{
	// The controller's.
	api.CreateTopics: several(
		func(q *kmsg.CreateTopicsRequest, r *kmsg.CreateTopicsResponse) {
			for i := range q.Topics {
				t := kmsg.NewCreateTopicsResponseTopic()
				t.Topic = q.Topics[i].Topic
				r.Topics = append(r.Topics, t)
			}
		},
		func(r *kmsg.CreateTopicsResponse, visit Visit) {
			for i := range r.Topics {
				visit(&r.Topics[i].ErrorCode, &r.Topics[i].ErrorMessage)
			}
		}, nil),
	api.DeleteTopics: several(
		func(q *kmsg.DeleteTopicsRequest, r *kmsg.DeleteTopicsResponse) {
			for _, name := range q.TopicNames {
				r.Topics = append(r.Topics, kmsg.DeleteTopicsResponseTopic{Topic: &name})
			}
			for _, t := range q.Topics {
				r.Topics = append(r.Topics, kmsg.DeleteTopicsResponseTopic{Topic: t.Topic, TopicID: t.TopicID})
			}
		},
		func(r *kmsg.DeleteTopicsResponse, visit Visit) {
			for i := range r.Topics {
				visit(&r.Topics[i].ErrorCode, &r.Topics[i].ErrorMessage)
			}
		}, nil),
	api.CreatePartitions: several(
		func(q *kmsg.CreatePartitionsRequest, r *kmsg.CreatePartitionsResponse) {
			for i := range q.Topics {
				r.Topics = append(r.Topics, kmsg.CreatePartitionsResponseTopic{Topic: q.Topics[i].Topic})
			}
		},
		func(r *kmsg.CreatePartitionsResponse, visit Visit) {
			for i := range r.Topics {
				visit(&r.Topics[i].ErrorCode, &r.Topics[i].ErrorMessage)
			}
		}, nil),
	api.AlterConfigs: several(
		func(q *kmsg.AlterConfigsRequest, r *kmsg.AlterConfigsResponse) {
			for _, c := range q.Resources {
				r.Resources = append(r.Resources,
					kmsg.AlterConfigsResponseResource{ResourceType: c.ResourceType, ResourceName: c.ResourceName})
			}
		},
		func(r *kmsg.AlterConfigsResponse, visit Visit) {
			for i := range r.Resources {
				visit(&r.Resources[i].ErrorCode, &r.Resources[i].ErrorMessage)
			}
		}, nil),
	api.IncrementalAlterConfigs: several(
		func(q *kmsg.IncrementalAlterConfigsRequest, r *kmsg.IncrementalAlterConfigsResponse) {
			for _, c := range q.Resources {
				r.Resources = append(r.Resources, kmsg.IncrementalAlterConfigsResponseResource{
					ResourceType: c.ResourceType, ResourceName: c.ResourceName,
				})
			}
		},
		func(r *kmsg.IncrementalAlterConfigsResponse, visit Visit) {
			for i := range r.Resources {
				visit(&r.Resources[i].ErrorCode, &r.Resources[i].ErrorMessage)
			}
		}, nil),
	api.ElectLeaders: several(
		func(q *kmsg.ElectLeadersRequest, r *kmsg.ElectLeadersResponse) {
			for _, t := range q.Topics {
				out := kmsg.ElectLeadersResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					out.Partitions = append(out.Partitions, kmsg.ElectLeadersResponseTopicPartition{Partition: p})
				}
				r.Topics = append(r.Topics, out)
			}
		},
		func(r *kmsg.ElectLeadersResponse, visit Visit) {
			visit(&r.ErrorCode, nil)
			for _, t := range r.Topics {
				for i := range t.Partitions {
					visit(&t.Partitions[i].ErrorCode, &t.Partitions[i].ErrorMessage)
				}
			}
		},
		func(r *kmsg.ElectLeadersResponse) { r.Topics = nil }),
	api.CreateACLs: several(
		func(q *kmsg.CreateACLsRequest, r *kmsg.CreateACLsResponse) {
			r.Results = make([]kmsg.CreateACLsResponseResult, len(q.Creations))
		},
		func(r *kmsg.CreateACLsResponse, visit Visit) {
			for i := range r.Results {
				visit(&r.Results[i].ErrorCode, &r.Results[i].ErrorMessage)
			}
		}, nil),
	api.DeleteACLs: several(
		func(q *kmsg.DeleteACLsRequest, r *kmsg.DeleteACLsResponse) {
			r.Results = make([]kmsg.DeleteACLsResponseResult, len(q.Filters))
		},
		func(r *kmsg.DeleteACLsResponse, visit Visit) {
			for i := range r.Results {
				visit(&r.Results[i].ErrorCode, &r.Results[i].ErrorMessage)
			}
		},
		func(r *kmsg.DeleteACLsResponse) {
			for i := range r.Results {
				r.Results[i].MatchingACLs = nil
			}
		}),
	api.AlterUserSCRAM: several(
		func(q *kmsg.AlterUserSCRAMCredentialsRequest, r *kmsg.AlterUserSCRAMCredentialsResponse) {
			named := map[string]bool{}
			add := func(name string) {
				if !named[name] {
					named[name] = true
					r.Results = append(r.Results, kmsg.AlterUserSCRAMCredentialsResponseResult{User: name})
				}
			}
			for _, d := range q.Deletions {
				add(d.Name)
			}
			for i := range q.Upsertions {
				add(q.Upsertions[i].Name)
			}
		},
		func(r *kmsg.AlterUserSCRAMCredentialsResponse, visit Visit) {
			for i := range r.Results {
				visit(&r.Results[i].ErrorCode, &r.Results[i].ErrorMessage)
			}
		}, nil),
	api.UpdateFeatures:   one(func(r *kmsg.UpdateFeaturesResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	api.UnregisterBroker: one(func(r *kmsg.UnregisterBrokerResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),

	// What the committed metadata or the broker answers.
	api.AlterReplicaLogDirs: several(
		func(q *kmsg.AlterReplicaLogDirsRequest, r *kmsg.AlterReplicaLogDirsResponse) {
			for i := range q.Dirs {
				for _, asked := range q.Dirs[i].Topics {
					t := kmsg.AlterReplicaLogDirsResponseTopic{Topic: asked.Topic}
					for _, p := range asked.Partitions {
						t.Partitions = append(t.Partitions, kmsg.AlterReplicaLogDirsResponseTopicPartition{Partition: p})
					}
					r.Topics = append(r.Topics, t)
				}
			}
		},
		func(r *kmsg.AlterReplicaLogDirsResponse, visit Visit) {
			for i := range r.Topics {
				for j := range r.Topics[i].Partitions {
					visit(&r.Topics[i].Partitions[j].ErrorCode, nil)
				}
			}
		}, nil),
	api.DescribeLogDirs:     one(func(r *kmsg.DescribeLogDirsResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.ListConfigResources: one(func(r *kmsg.ListConfigResourcesResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.DescribeClientQuotas: one(func(r *kmsg.DescribeClientQuotasResponse, v Visit) {
		v(&r.ErrorCode, &r.ErrorMessage)
	}),
	api.DescribeQuorum:  one(func(r *kmsg.DescribeQuorumResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	api.DescribeCluster: one(func(r *kmsg.DescribeClusterResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	api.DescribeACLs:    one(func(r *kmsg.DescribeACLsResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	api.AlterReassignments: several(
		func(q *kmsg.AlterPartitionAssignmentsRequest, r *kmsg.AlterPartitionAssignmentsResponse) {
			for _, t := range q.Topics {
				out := kmsg.AlterPartitionAssignmentsResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					out.Partitions = append(out.Partitions,
						kmsg.AlterPartitionAssignmentsResponseTopicPartition{Partition: p.Partition})
				}
				r.Topics = append(r.Topics, out)
			}
		},
		func(r *kmsg.AlterPartitionAssignmentsResponse, visit Visit) {
			visit(&r.ErrorCode, &r.ErrorMessage)
			for i := range r.Topics {
				for j := range r.Topics[i].Partitions {
					visit(&r.Topics[i].Partitions[j].ErrorCode, &r.Topics[i].Partitions[j].ErrorMessage)
				}
			}
		},
		func(r *kmsg.AlterPartitionAssignmentsResponse) { r.Topics = nil }),
	api.AlterClientQuotas: several(
		func(q *kmsg.AlterClientQuotasRequest, r *kmsg.AlterClientQuotasResponse) {
			for _, e := range q.Entries {
				var out kmsg.AlterClientQuotasResponseEntry
				for _, of := range e.Entity {
					out.Entity = append(out.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: of.Type, Name: of.Name})
				}
				r.Entries = append(r.Entries, out)
			}
		},
		func(r *kmsg.AlterClientQuotasResponse, visit Visit) {
			for i := range r.Entries {
				visit(&r.Entries[i].ErrorCode, &r.Entries[i].ErrorMessage)
			}
		}, nil),
	api.CreateDelegationToken:   one(func(r *kmsg.CreateDelegationTokenResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.RenewDelegationToken:    one(func(r *kmsg.RenewDelegationTokenResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.ExpireDelegationToken:   one(func(r *kmsg.ExpireDelegationTokenResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.DescribeDelegationToken: one(func(r *kmsg.DescribeDelegationTokenResponse, v Visit) { v(&r.ErrorCode, nil) }),

	api.AddRaftVoter: one(func(r *kmsg.AddRaftVoterResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	api.UnregisterController: one(func(r *kmsg.UnregisterControllerResponse, v Visit) {
		v(&r.ErrorCode, &r.ErrorMessage)
	}),
	api.RemoveRaftVoter: one(func(r *kmsg.RemoveRaftVoterResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	api.ListPartitionReassignments: several(
		func(q *kmsg.ListPartitionReassignmentsRequest, r *kmsg.ListPartitionReassignmentsResponse) {
			for _, t := range q.Topics { // as Kafka does
				out := kmsg.ListPartitionReassignmentsResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					out.Partitions = append(out.Partitions,
						kmsg.ListPartitionReassignmentsResponseTopicPartition{Partition: p})
				}
				r.Topics = append(r.Topics, out)
			}
		},
		func(r *kmsg.ListPartitionReassignmentsResponse, visit Visit) { visit(&r.ErrorCode, &r.ErrorMessage) }, nil),
	api.DescribeUserSCRAM: several(
		func(q *kmsg.DescribeUserSCRAMCredentialsRequest, r *kmsg.DescribeUserSCRAMCredentialsResponse) {
			for _, u := range q.Users {
				r.Results = append(r.Results, kmsg.DescribeUserSCRAMCredentialsResponseResult{User: u.Name})
			}
		},
		func(r *kmsg.DescribeUserSCRAMCredentialsResponse, visit Visit) {
			visit(&r.ErrorCode, &r.ErrorMessage)
			for i := range r.Results {
				visit(&r.Results[i].ErrorCode, &r.Results[i].ErrorMessage)
			}
		}, nil),
	api.WriteTxnMarkers: several(nameMarkers, markersParts, nil),

	// The coordinators'.
	api.FindCoordinator: several(
		func(q *kmsg.FindCoordinatorRequest, r *kmsg.FindCoordinatorResponse) {
			r.NodeID, r.Port = -1, -1 // before version 4, which asks for several
			for _, key := range q.CoordinatorKeys {
				r.Coordinators = append(r.Coordinators,
					kmsg.FindCoordinatorResponseCoordinator{Key: key, NodeID: -1, Port: -1})
			}
		},
		func(r *kmsg.FindCoordinatorResponse, visit Visit) {
			visit(&r.ErrorCode, &r.ErrorMessage)
			for i := range r.Coordinators {
				visit(&r.Coordinators[i].ErrorCode, &r.Coordinators[i].ErrorMessage)
			}
		}, nil),
	api.JoinGroup: {
		parts: func(r kmsg.Response, visit Visit) { visit(&r.(*kmsg.JoinGroupResponse).ErrorCode, nil) },
		clear: func(r kmsg.Response) {
			a := r.(*kmsg.JoinGroupResponse)
			*a = kmsg.JoinGroupResponse{Version: a.Version, Generation: -1, MemberID: a.MemberID}
		},
	},
	api.SyncGroup:              one(func(r *kmsg.SyncGroupResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.Heartbeat:              one(func(r *kmsg.HeartbeatResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.LeaveGroup:             one(func(r *kmsg.LeaveGroupResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.ListGroups:             one(func(r *kmsg.ListGroupsResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.OffsetDelete:           one(func(r *kmsg.OffsetDeleteResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.ConsumerGroupHeartbeat: one(func(r *kmsg.ConsumerGroupHeartbeatResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.OffsetCommit:           several(nameCommit, commitParts, nil),
	api.TxnOffsetCommit:        several(nameTxnCommit, txnCommitParts, nil),
	api.OffsetFetch:            several(nameOffsets, offsetsParts, clearOffsets),
	api.DescribeGroups: several(
		func(q *kmsg.DescribeGroupsRequest, r *kmsg.DescribeGroupsResponse) {
			for _, id := range q.Groups {
				r.Groups = append(r.Groups, kmsg.DescribeGroupsResponseGroup{Group: id, AuthorizedOperations: notAsked})
			}
		},
		func(r *kmsg.DescribeGroupsResponse, visit Visit) {
			for i := range r.Groups {
				visit(&r.Groups[i].ErrorCode, nil)
			}
		},
		func(r *kmsg.DescribeGroupsResponse) {
			for i, g := range r.Groups {
				r.Groups[i] = kmsg.DescribeGroupsResponseGroup{Group: g.Group, AuthorizedOperations: notAsked}
			}
		}),
	api.ConsumerGroupDescribe: several(
		func(q *kmsg.ConsumerGroupDescribeRequest, r *kmsg.ConsumerGroupDescribeResponse) {
			for _, id := range q.Groups {
				g := kmsg.ConsumerGroupDescribeResponseGroup{Group: id, AuthorizedOperations: notAsked}
				r.Groups = append(r.Groups, g)
			}
		},
		func(r *kmsg.ConsumerGroupDescribeResponse, visit Visit) {
			for i := range r.Groups {
				visit(&r.Groups[i].ErrorCode, nil)
			}
		},
		func(r *kmsg.ConsumerGroupDescribeResponse) {
			for i, g := range r.Groups {
				r.Groups[i] = kmsg.ConsumerGroupDescribeResponseGroup{Group: g.Group, AuthorizedOperations: notAsked}
			}
		}),
	api.DeleteGroups: several(
		func(q *kmsg.DeleteGroupsRequest, r *kmsg.DeleteGroupsResponse) {
			for _, id := range q.Groups {
				r.Groups = append(r.Groups, kmsg.DeleteGroupsResponseGroup{Group: id})
			}
		},
		func(r *kmsg.DeleteGroupsResponse, visit Visit) {
			for i := range r.Groups {
				visit(&r.Groups[i].ErrorCode, nil)
			}
		}, nil),
	api.InitProducerID: {
		parts: func(r kmsg.Response, visit Visit) { visit(&r.(*kmsg.InitProducerIDResponse).ErrorCode, nil) },
		clear: func(r kmsg.Response) {
			a := r.(*kmsg.InitProducerIDResponse)
			a.ProducerID, a.ProducerEpoch = -1, -1
		},
	},
	api.AddOffsetsToTxn:    one(func(r *kmsg.AddOffsetsToTxnResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.EndTxn:             one(func(r *kmsg.EndTxnResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.AddPartitionsToTxn: several(nameAdded, addedParts, nil),
	api.DescribeTransactions: several(
		func(q *kmsg.DescribeTransactionsRequest, r *kmsg.DescribeTransactionsResponse) {
			for _, id := range q.TransactionalIDs {
				s := kmsg.DescribeTransactionsResponseTransactionState{TransactionalID: id}
				r.TransactionStates = append(r.TransactionStates, s)
			}
		},
		func(r *kmsg.DescribeTransactionsResponse, visit Visit) {
			for i := range r.TransactionStates {
				visit(&r.TransactionStates[i].ErrorCode, nil)
			}
		},
		func(r *kmsg.DescribeTransactionsResponse) {
			for i, s := range r.TransactionStates {
				id := s.TransactionalID
				r.TransactionStates[i] = kmsg.DescribeTransactionsResponseTransactionState{TransactionalID: id}
			}
		}),
	api.ListTransactions: one(func(r *kmsg.ListTransactionsResponse, v Visit) { v(&r.ErrorCode, nil) }),

	// What nodes ask of one another.
	api.Vote:                   one(func(r *kmsg.VoteResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.BeginQuorumEpoch:       one(func(r *kmsg.BeginQuorumEpochResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.EndQuorumEpoch:         one(func(r *kmsg.EndQuorumEpochResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.Envelope:               one(func(r *kmsg.EnvelopeResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.UpdateRaftVoter:        one(func(r *kmsg.UpdateRaftVoterResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.FetchSnapshot:          one(func(r *kmsg.FetchSnapshotResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.AlterPartition:         one(func(r *kmsg.AlterPartitionResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.BrokerRegistration:     one(func(r *kmsg.BrokerRegistrationResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.BrokerHeartbeat:        one(func(r *kmsg.BrokerHeartbeatResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.AllocateProducerIDs:    one(func(r *kmsg.AllocateProducerIDsResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.ControllerRegistration: one(func(r *kmsg.ControllerRegistrationResponse, v Visit) { v(&r.ErrorCode, nil) }),
	api.AssignReplicasToDirs:   one(func(r *kmsg.AssignReplicasToDirsResponse, v Visit) { v(&r.ErrorCode, nil) }),
}
