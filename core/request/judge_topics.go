package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
)

// judgings has a row for each key whose requests are not served or refused as a whole, or whose answers tell what not everybody may know.
var judgings = map[api.Key]judging{
	api.ListOffsets: listOffsets, api.Metadata: metadata, api.OffsetForLeaderEpoch: offsetForLeaderEpoch, api.DeleteRecords: deleteRecords, api.DescribeProducers: describeProducers,
	api.DescribeTopicPartitions: describeTopicPartitions, api.DescribeCluster: describeCluster, api.DescribeLogDirs: describeLogDirs,
	api.AlterReplicaLogDirs: alterReplicaLogDirs,
	api.CreateTopics:        createTopics, api.DeleteTopics: deleteTopics, api.CreatePartitions: createPartitions,
	api.DescribeConfigs: describesConfigs, api.AlterConfigs: altersConfigsOf, api.IncrementalAlterConfigs: incrementalAlterConfigs,
	api.CreateDelegationToken: createToken, api.DescribeDelegationToken: describeTokens,

	api.OffsetCommit: offsetCommit, api.OffsetFetch: offsetFetch, api.OffsetDelete: offsetDelete, api.DescribeGroups: describeGroups, api.DeleteGroups: deleteGroups,
	api.ListGroups: listGroups, api.FindCoordinator: findCoordinator, api.InitProducerID: initProducerID,
	api.ConsumerGroupHeartbeat: consumerGroupHeartbeat, api.ConsumerGroupDescribe: consumerGroupDescribe,
	api.AddPartitionsToTxn: addPartitionsToTxn, api.AddOffsetsToTxn: addOffsetsToTxn, api.EndTxn: endTxn, api.TxnOffsetCommit: txnOffsetCommit,
	api.DescribeTransactions: describeTransactions, api.ListTransactions: listTransactions,
	api.JoinGroup:  ofGroup(func(r kmsg.Request) string { return r.(*kmsg.JoinGroupRequest).Group }),
	api.SyncGroup:  syncGroup,
	api.Heartbeat:  ofGroup(func(r kmsg.Request) string { return r.(*kmsg.HeartbeatRequest).Group }),
	api.LeaveGroup: ofGroup(func(r kmsg.Request) string { return r.(*kmsg.LeaveGroupRequest).Group }),
}

func listOffsets(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.ListOffsetsRequest)
	n := need(needs, Always, topic)
	kept, refused := split(req.Topics, func(t *kmsg.ListOffsetsRequestTopic) bool { return j.has(n, t.Topic) })
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.ListOffsetsResponse)
		for _, t := range refused {
			out := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				q := kmsg.NewListOffsetsResponseTopicPartition()
				q.Partition, q.ErrorCode, q.Timestamp, q.Offset, q.LeaderEpoch = p.Partition, int16(n.Code), -1, -1, -1
				out.Partitions = append(out.Partitions, q)
			}
			resp.Topics = append(resp.Topics, out)
		}
	}
}

func metadata(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.MetadataRequest)
	n, creating := need(needs, Always, topic), need(needs, Creating, topic)
	all := req.Topics == nil || req.Version == 0 && len(req.Topics) == 0
	mayCreate := j.AutoCreate && (req.Version < 4 || req.AllowAutoTopicCreation)
	var refused []kmsg.MetadataRequestTopic
	if !all {
		req.Topics, refused = split(req.Topics, func(t *kmsg.MetadataRequestTopic) bool {
			if t.Topic == nil || t.TopicID != [16]byte{} {
				return j.hasTopic(n, "", t.TopicID)
			}
			if _, made := j.Image.Topic(*t.Topic); !made && mayCreate && !j.has(creating, *t.Topic) {
				return false
			}
			return j.has(n, *t.Topic)
		})
		if len(req.Topics) == 0 && req.Version == 0 {
			req.Version = 1 // in which no topic is none
		}
	}
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.MetadataResponse)
		if all {
			resp.Topics, _ = split(resp.Topics, func(t *kmsg.MetadataResponseTopic) bool { return j.has(need(needs, Unnamed, topic), *t.Topic) })
		}
		if resp.AuthorizedOperations != notAsked {
			resp.AuthorizedOperations = j.clusterOperations()
		}
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.AuthorizedOperations != notAsked && t.Topic != nil {
				t.AuthorizedOperations = j.operations(topic, *t.Topic)
			}
		}
		for _, t := range refused { // who asks by id does not learn the name, and who asks by name not the id
			out := kmsg.NewMetadataResponseTopic()
			out.ErrorCode, out.TopicID = int16(n.Code), t.TopicID
			if t.TopicID == [16]byte{} {
				out.Topic = t.Topic
			}
			resp.Topics = append(resp.Topics, out)
		}
	}
}

func describeTopicPartitions(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DescribeTopicPartitionsRequest)
	n := need(needs, Always, topic)
	var refused []kmsg.DescribeTopicPartitionsRequestTopic
	if len(req.Topics) > 0 {
		req.Topics, refused = split(req.Topics, func(t *kmsg.DescribeTopicPartitionsRequestTopic) bool { return j.has(n, t.Topic) })
	} else if req.Cursor == nil || req.Cursor.Partition >= 0 {
		j.nameTopics(need(needs, Unnamed, topic), req)
	}
	none := len(req.Topics) == 0
	if none { // which would be all
		req.Topics = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: ""}}
		req.Cursor = nil
	}
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeTopicPartitionsResponse)
		if none {
			resp.Topics = nil
		}
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.AuthorizedOperations != notAsked {
				t.AuthorizedOperations = j.operations(topic, *t.Topic)
			}
		}
		for _, t := range refused {
			if req.Cursor != nil && t.Topic < req.Cursor.Topic { // told with an earlier page
				continue
			}
			out := kmsg.NewDescribeTopicPartitionsResponseTopic()
			out.Topic, out.ErrorCode = &t.Topic, int16(n.Code)
			resp.Topics = append(resp.Topics, out)
		}
	}
}

// nameTopics makes of a request for all topics one for those that the client may see. Its cursor may stand at one that it does not see any more: then the next one follows.
func (j *Judge) nameTopics(n *Need, req *kmsg.DescribeTopicPartitionsRequest) {
	for t := range j.Image.Topics() {
		if j.has(n, t.Name) && (req.Cursor == nil || t.Name >= req.Cursor.Topic) {
			req.Topics = append(req.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: t.Name})
		}
	}
	if c := req.Cursor; c != nil && len(req.Topics) > 0 && req.Topics[0].Topic != c.Topic && c.Partition >= 0 {
		req.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: req.Topics[0].Topic}
	}
}

func describeCluster(j *Judge, _ []Need, _ kmsg.Request) (kmsg.Response, After) {
	return nil, func(r kmsg.Response) {
		if resp := r.(*kmsg.DescribeClusterResponse); resp.ClusterAuthorizedOperations != notAsked {
			resp.ClusterAuthorizedOperations = j.clusterOperations()
		}
	}
}

// describeLogDirs answers with an empty list before its answers could tell an error.
func describeLogDirs(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	refused, _, _ := j.whole(needs, r, "")
	return refused, nil
}

// alterReplicaLogDirs tells of each partition, since its answer has no code of its own.
func alterReplicaLogDirs(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	if j.has(&needs[0], "") {
		return nil, nil
	}
	return Refuse(r, needs[0].Code), nil
}

func offsetForLeaderEpoch(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.OffsetForLeaderEpochRequest)
	n := need(needs, Always, topic)
	kept, refused := split(req.Topics, func(t *kmsg.OffsetForLeaderEpochRequestTopic) bool { return j.has(n, t.Topic) })
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.OffsetForLeaderEpochResponse)
		for _, t := range refused {
			out := kmsg.OffsetForLeaderEpochResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				out.Partitions = append(out.Partitions, kmsg.OffsetForLeaderEpochResponseTopicPartition{Partition: p.Partition, ErrorCode: int16(n.Code), LeaderEpoch: -1, EndOffset: -1})
			}
			resp.Topics = append(resp.Topics, out)
		}
	}
}

func deleteRecords(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DeleteRecordsRequest)
	n := need(needs, Always, topic)
	kept, refused := split(req.Topics, func(t *kmsg.DeleteRecordsRequestTopic) bool { return j.has(n, t.Topic) })
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DeleteRecordsResponse)
		for _, t := range refused {
			out := kmsg.DeleteRecordsResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				out.Partitions = append(out.Partitions, kmsg.DeleteRecordsResponseTopicPartition{Partition: p.Partition, LowWatermark: -1, ErrorCode: int16(n.Code)})
			}
			resp.Topics = append(resp.Topics, out)
		}
	}
}

func describeProducers(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DescribeProducersRequest)
	n := need(needs, Always, topic)
	kept, refused := split(req.Topics, func(t *kmsg.DescribeProducersRequestTopic) bool {
		return config.CheckTopicName(t.Topic) != nil || j.has(n, t.Topic) // a wrong name is told first
	})
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeProducersResponse)
		for _, t := range refused {
			out := kmsg.DescribeProducersResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				out.Partitions = append(out.Partitions, kmsg.DescribeProducersResponseTopicPartition{Partition: p, ErrorCode: int16(n.Code)})
			}
			resp.Topics = append(resp.Topics, out)
		}
	}
}

// metadataLog is the topic that nobody makes: whoever tries is told so, whatever his rights.
const metadataLog = "__cluster_metadata"

func createTopics(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.CreateTopicsRequest)
	n, configs := need(needs, Always, topic), need(needs, Configs, topic)
	times := map[string]int{}
	for i := range req.Topics {
		times[req.Topics[i].Topic]++
	}
	kept, refused := split(req.Topics, func(t *kmsg.CreateTopicsRequestTopic) bool {
		return times[t.Topic] > 1 || t.Topic == metadataLog || j.has(n, t.Topic)
	})
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.CreateTopicsResponse)
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.ErrorCode == 0 && !j.has(configs, t.Topic) {
				t.ConfigErrorCode, t.Configs, t.NumPartitions, t.ReplicationFactor = int16(configs.Code), []kmsg.CreateTopicsResponseTopicConfig{}, -1, -1
			}
		}
		for _, t := range refused {
			message := "Authorization failed."
			out := kmsg.NewCreateTopicsResponseTopic()
			out.Topic, out.ErrorCode, out.ErrorMessage, out.Configs = t.Topic, int16(n.Code), &message, []kmsg.CreateTopicsResponseTopicConfig{}
			resp.Topics = append(resp.Topics, out)
		}
	}
}

func deleteTopics(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DeleteTopicsRequest)
	n := need(needs, Always, topic)
	times, ids := map[string]int{}, map[[16]byte]int{}
	for _, name := range req.TopicNames {
		times[name]++
	}
	for i := range req.Topics {
		if t := &req.Topics[i]; t.Topic != nil && req.Version >= 6 {
			times[*t.Topic]++
		}
		ids[req.Topics[i].TopicID]++
	}
	may := func(name string) bool { // who may see that a topic is not there hears that
		_, made := j.Image.Topic(name)
		return !made && j.Rules.Allows(j.Subject, describe, topic, name) || j.has(n, name)
	}
	names, refusedNames := split(req.TopicNames, func(name *string) bool { return times[*name] > 1 || may(*name) })
	topics, refused := split(req.Topics, func(t *kmsg.DeleteTopicsRequestTopic) bool {
		switch {
		case req.Version < 6:
			return true
		case t.Topic != nil:
			return t.TopicID != [16]byte{} || times[*t.Topic] > 1 || may(*t.Topic) // both: that is a mistake, and told as one
		}
		return t.TopicID == [16]byte{} || ids[t.TopicID] > 1 || j.hasTopic(n, "", t.TopicID)
	})
	req.TopicNames, req.Topics = names, topics
	return nil, func(r kmsg.Response) {
		resp, message := r.(*kmsg.DeleteTopicsResponse), refusal(n.Code)
		add := func(name *string, id [16]byte) {
			out := kmsg.NewDeleteTopicsResponseTopic()
			out.Topic, out.TopicID, out.ErrorCode, out.ErrorMessage = name, id, int16(n.Code), &message
			resp.Topics = append(resp.Topics, out)
		}
		for _, name := range refusedNames {
			add(&name, [16]byte{})
		}
		for _, t := range refused {
			name := t.Topic
			if known, ok := j.Image.TopicByID(t.TopicID); name == nil && ok && j.Rules.Allows(j.Subject, describe, topic, known.Name) {
				name = &known.Name
			}
			add(name, t.TopicID)
		}
	}
}

func createPartitions(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.CreatePartitionsRequest)
	n := need(needs, Always, topic)
	times := map[string]int{} // who names a topic twice has made a mistake, and is told so first; here and below
	for i := range req.Topics {
		times[req.Topics[i].Topic]++
	}
	kept, refused := split(req.Topics, func(t *kmsg.CreatePartitionsRequestTopic) bool { return times[t.Topic] > 1 || j.has(n, t.Topic) })
	req.Topics = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.CreatePartitionsResponse)
		for _, t := range refused {
			resp.Topics = append(resp.Topics, kmsg.CreatePartitionsResponseTopic{Topic: t.Topic, ErrorCode: int16(n.Code)})
		}
	}
}

// needOf is the need for the configs of a resource; nil: there is no such kind, and whoever asks is told that.
func needOf(needs []Need, kind kmsg.ConfigResourceType) *Need {
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		return need(needs, Always, topic)
	case kmsg.ConfigResourceTypeGroupConfig:
		return need(needs, Always, group)
	case kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeBrokerLogger, kmsg.ConfigResourceTypeClientMetrics:
		return need(needs, Others, cluster)
	}
	return nil
}

func (j *Judge) mayConfigure(needs []Need, kind kmsg.ConfigResourceType, name string) bool {
	n := needOf(needs, kind)
	return n == nil || j.has(n, name)
}

// isElsewhere reports whether a broker is asked to configure another one: it refuses that whoever asks, and tells so first.
func (j *Judge) isElsewhere(kind kmsg.ConfigResourceType, name string) bool {
	return !j.AtController && kind == kmsg.ConfigResourceTypeBroker && name != "" && name != j.Self
}

// configured is a resource whose configs a request changes. One that it names twice is refused whoever asks.
type configured struct {
	kind kmsg.ConfigResourceType
	name string
}

// hasTwice reports whether changes name a key twice, or lack a value: nothing of them is carried out whoever asks, and that is told first.
func hasTwice[T any](changes []T, look func(*T) (name string, lacks bool)) bool {
	seen := map[string]bool{}
	for i := range changes {
		name, lacks := look(&changes[i])
		if lacks || seen[name] {
			return true
		}
		seen[name] = true
	}
	return false
}

func describesConfigs(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.DescribeConfigsRequest)
	kept, refused := split(req.Resources, func(c *kmsg.DescribeConfigsRequestResource) bool {
		return j.mayConfigure(needs, c.ResourceType, c.ResourceName)
	})
	req.Resources = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeConfigsResponse)
		for _, c := range refused {
			code, message := told(needs, c.ResourceType)
			resp.Resources = append(resp.Resources, kmsg.DescribeConfigsResponseResource{ResourceType: c.ResourceType, ResourceName: c.ResourceName, ErrorCode: code, ErrorMessage: message})
		}
	}
}

func told(needs []Need, kind kmsg.ConfigResourceType) (int16, *string) {
	code := needOf(needs, kind).Code
	message := refusal(code)
	return int16(code), &message
}

func altersConfigsOf(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.AlterConfigsRequest)
	times := map[configured]int{}
	for i := range req.Resources {
		times[configured{req.Resources[i].ResourceType, req.Resources[i].ResourceName}]++
	}
	kept, refused := split(req.Resources, func(c *kmsg.AlterConfigsRequestResource) bool {
		malformed := hasTwice(c.Configs, func(e *kmsg.AlterConfigsRequestResourceConfig) (string, bool) { return e.Name, e.Value == nil })
		return malformed || times[configured{c.ResourceType, c.ResourceName}] > 1 || j.isElsewhere(c.ResourceType, c.ResourceName) || j.mayConfigure(needs, c.ResourceType, c.ResourceName)
	})
	req.Resources = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.AlterConfigsResponse)
		for _, c := range refused {
			code, message := told(needs, c.ResourceType)
			resp.Resources = append(resp.Resources, kmsg.AlterConfigsResponseResource{ResourceType: c.ResourceType, ResourceName: c.ResourceName, ErrorCode: code, ErrorMessage: message})
		}
	}
}

func incrementalAlterConfigs(j *Judge, needs []Need, r kmsg.Request) (kmsg.Response, After) {
	req := r.(*kmsg.IncrementalAlterConfigsRequest)
	times := map[configured]int{}
	for i := range req.Resources {
		times[configured{req.Resources[i].ResourceType, req.Resources[i].ResourceName}]++
	}
	kept, refused := split(req.Resources, func(c *kmsg.IncrementalAlterConfigsRequestResource) bool {
		malformed := hasTwice(c.Configs, func(e *kmsg.IncrementalAlterConfigsRequestResourceConfig) (string, bool) {
			return e.Name, e.Value == nil && e.Op != kmsg.IncrementalAlterConfigOpDelete
		})
		return malformed || times[configured{c.ResourceType, c.ResourceName}] > 1 || j.isElsewhere(c.ResourceType, c.ResourceName) || j.mayConfigure(needs, c.ResourceType, c.ResourceName)
	})
	req.Resources = kept
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.IncrementalAlterConfigsResponse)
		for _, c := range refused {
			code, message := told(needs, c.ResourceType)
			resp.Resources = append(resp.Resources, kmsg.IncrementalAlterConfigsResponseResource{ResourceType: c.ResourceType, ResourceName: c.ResourceName, ErrorCode: code, ErrorMessage: message})
		}
	}
}
