package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/errcode"
)

// clusterSpecs are the requests that discover and administer the cluster.
var clusterSpecs = []*Spec{
	&apiVersionsSpec, &findCoordinatorSpec, &describeClusterSpec, &describeLogDirsSpec, &alterReplicaLogDirsSpec,
	&electLeadersSpec, &alterReassignmentsSpec, &listPartitionReassignmentsSpec, &updateFeaturesSpec,
	&unregisterBrokerSpec, &unregisterControllerSpec,
}

var apiVersionsSpec = Spec{
	Key:   api.ApiVersions,
	Shape: Shape{Text().Since(3), Text().Since(3), Text().Since(5).OrNull(5), Fixed(4).Since(5)},
	Needs: public,
}

var findCoordinatorSpec = Spec{
	Key:   api.FindCoordinator,
	Shape: Shape{Text().Until(3), Fixed(1).Since(1), List(Text()).Since(4)},
	Needs: []Need{
		{Always, []Right{{describe, group}}, Each, groupDenied},
		{Always, []Right{{describe, txn}}, Each, txnDenied},
		{Others, []Right{{clusterAction, cluster}}, Whole, clusterDenied},
	},
	Authorize: authorizeFindCoordinator,
	Errors: errorPerItem(
		func(q *kmsg.FindCoordinatorRequest, r *kmsg.FindCoordinatorResponse) {
			r.NodeID, r.Port = -1, -1 // versions before 4 look up a single coordinator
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
}

// authorizeFindCoordinator checks the permission that belongs to the key type. An unknown key type
// is left to the handler, which rejects it.
func authorizeFindCoordinator(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.FindCoordinatorRequest)
	n := s.need(Others, cluster)
	switch req.CoordinatorType {
	case config.GroupKeyType:
		n = s.need(Always, group)
	case config.TransactionKeyType:
		n = s.need(Always, txn)
	case config.ShareKeyType:
		if req.Version < api.FirstShareCoordinatorVersion {
			return nil, nil // the handler rejects it
		}
	default:
		if _, known := config.CoordinatorOfKeyType(req.CoordinatorType); !known {
			return nil, nil
		}
	}
	if req.Version < 4 {
		if j.permits(n, req.CoordinatorKey) {
			return nil, nil
		}
		return s.reject(req, n.Code), nil
	}
	kept, denied := splitAllowed(req.CoordinatorKeys, func(name *string) bool { return j.permits(n, *name) })
	rest := *req
	req.CoordinatorKeys, rest.CoordinatorKeys = kept, denied
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.FindCoordinatorResponse)
		more := s.reject(&rest, n.Code).(*kmsg.FindCoordinatorResponse)
		resp.Coordinators = append(resp.Coordinators, more.Coordinators...)
	}
}

var describeClusterSpec = Spec{
	Key:       api.DescribeCluster,
	Shape:     Shape{Fixed(1), Fixed(1).Since(1), Fixed(1).Since(2)},
	Needs:     []Need{{AtController, []Right{{alter, cluster}}, Whole, clusterDenied}},
	Authorize: authorizeDescribeCluster,
	Errors:    singleError(func(r *kmsg.DescribeClusterResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
}

func authorizeDescribeCluster(j *Judge, _ *Spec, _ kmsg.Request) (kmsg.Response, After) {
	return nil, func(r kmsg.Response) {
		if resp := r.(*kmsg.DescribeClusterResponse); resp.ClusterAuthorizedOperations != notRequested {
			resp.ClusterAuthorizedOperations = j.clusterOperations()
		}
	}
}

var describeLogDirsSpec = Spec{
	Key:    api.DescribeLogDirs,
	Shape:  Shape{Array(Text(), List(Fixed(4))).OrNull(0)},
	Needs:  describesCluster,
	Errors: singleError(func(r *kmsg.DescribeLogDirsResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

var alterReplicaLogDirsSpec = Spec{
	Key:       api.AlterReplicaLogDirs,
	Shape:     Shape{Array(Text(), Array(Text(), List(Fixed(4))))},
	Needs:     []Need{{Always, []Right{{alter, cluster}}, Each, clusterDenied}},
	Authorize: authorizeAlterReplicaLogDirs,
	Errors: errorPerItem(
		func(q *kmsg.AlterReplicaLogDirsRequest, r *kmsg.AlterReplicaLogDirsResponse) {
			for i := range q.Dirs {
				for _, asked := range q.Dirs[i].Topics {
					t := kmsg.AlterReplicaLogDirsResponseTopic{Topic: asked.Topic}
					for _, p := range asked.Partitions {
						t.Partitions = append(t.Partitions,
							kmsg.AlterReplicaLogDirsResponseTopicPartition{Partition: p})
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
}

// authorizeAlterReplicaLogDirs reports the error for each partition, because the response has no
// top-level code.
func authorizeAlterReplicaLogDirs(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	if j.permits(&s.Needs[0], "") {
		return nil, nil
	}
	return s.reject(r, s.Needs[0].Code), nil
}

var electLeadersSpec = Spec{
	Key:   api.ElectLeaders,
	Shape: Shape{Fixed(1).Since(1), Array(Text(), List(Fixed(4))).OrNull(0), Fixed(4)},
	Needs: altersCluster,
	Errors: errorPerItem(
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
			if r.Version > 0 {
				visit(&r.ErrorCode, nil)
			}
			for _, t := range r.Topics {
				for i := range t.Partitions {
					visit(&t.Partitions[i].ErrorCode, &t.Partitions[i].ErrorMessage)
				}
			}
			if r.Version == 0 { // this code is not sent, so it must not hide those of the partitions
				visit(&r.ErrorCode, nil)
			}
		}, nil),
	Audit: &Audit{
		Outcome: auditOutcome(func(a *Act, r *kmsg.ElectLeadersResponse) {
			a.recordTopLevelCode(r.ErrorCode)
			for _, t := range r.Topics {
				for _, p := range t.Partitions {
					a.recordCode(p.ErrorCode)
				}
			}
			if a.Done { // most partitions of a successful request need no election
				a.Code = errcode.Code(r.ErrorCode)
			}
		}),
	},
}

var alterReassignmentsSpec = Spec{
	Key:   api.AlterReassignments,
	Shape: Shape{Fixed(4), Fixed(1).Since(1), Array(Text(), Array(Fixed(4), List(Fixed(4)).OrNull(0)))},
	Needs: altersCluster,
	Errors: errorPerItem(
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
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.AlterPartitionAssignmentsRequest) {
			for _, t := range q.Topics {
				a.addResource(t.Topic)
			}
		}),
		Outcome: auditOutcome(func(a *Act, r *kmsg.AlterPartitionAssignmentsResponse) {
			a.recordTopLevelCode(r.ErrorCode)
			for _, t := range r.Topics {
				for _, p := range t.Partitions {
					a.recordCode(p.ErrorCode)
				}
			}
		}),
	},
}

var listPartitionReassignmentsSpec = Spec{
	Key:   api.ListPartitionReassignments,
	Shape: Shape{Fixed(4), Array(Text(), List(Fixed(4))).OrNull(0)},
	Needs: describesCluster,
	Errors: errorPerItem(
		func(q *kmsg.ListPartitionReassignmentsRequest, r *kmsg.ListPartitionReassignmentsResponse) {
			for _, t := range q.Topics { // Kafka also lists the requested partitions in an error response
				out := kmsg.ListPartitionReassignmentsResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					out.Partitions = append(out.Partitions,
						kmsg.ListPartitionReassignmentsResponseTopicPartition{Partition: p})
				}
				r.Topics = append(r.Topics, out)
			}
		},
		func(r *kmsg.ListPartitionReassignmentsResponse, visit Visit) { visit(&r.ErrorCode, &r.ErrorMessage) }, nil),
}

var updateFeaturesSpec = Spec{
	Key:    api.UpdateFeatures,
	Shape:  Shape{Fixed(4), Array(Text(), Fixed(2), Fixed(1)), Fixed(1).Since(1)},
	Needs:  altersCluster,
	Errors: singleError(func(r *kmsg.UpdateFeaturesResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.UpdateFeaturesRequest) {
			for _, u := range q.FeatureUpdates {
				a.addResource(u.Feature)
			}
		}),
	},
}

var unregisterBrokerSpec = Spec{
	Key:    api.UnregisterBroker,
	Shape:  Shape{Fixed(4)},
	Needs:  altersCluster,
	Errors: singleError(func(r *kmsg.UnregisterBrokerResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
	Audit:  &Audit{},
}

var unregisterControllerSpec = Spec{
	Key:   api.UnregisterController,
	Shape: Shape{Fixed(4)},
	Needs: altersCluster,
	Errors: singleError(func(r *kmsg.UnregisterControllerResponse, v Visit) {
		v(&r.ErrorCode, &r.ErrorMessage)
	}),
	Audit: &Audit{},
}
