package model

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

const metadataLogName = "__cluster_metadata"

func (r *ruling) createTopics() kmsg.Response {
	req, resp := r.request.(*kmsg.CreateTopicsRequest), &kmsg.CreateTopicsResponse{}
	for i, t := range req.Topics {
		count, first := mentions(req.Topics, i, func(t kmsg.CreateTopicsRequestTopic) string { return t.Topic })
		if !first {
			continue
		}
		out, code := kmsg.NewCreateTopicsResponseTopic(), errcode.InvalidRequest
		out.Topic, out.Configs = t.Topic, []kmsg.CreateTopicsResponseTopicConfig{}
		switch {
		case count > 1 || t.Topic == metadataLogName:
		case !r.permits(kmsg.ACLOperationCreate, onCluster, clusterName) &&
			!r.permits(kmsg.ACLOperationCreate, onTopic, t.Topic):
			code = errcode.TopicAuthorizationFailed
		default:
			code = r.createTopic(&t, &out, req.ValidateOnly)
		}
		out.ErrorCode, out.ErrorMessage = adminResult(code)
		resp.Topics = append(resp.Topics, out)
	}
	r.discardIf(req.ValidateOnly)
	return resp
}

func (r *ruling) createTopic(t *kmsg.CreateTopicsRequestTopic, out *kmsg.CreateTopicsResponseTopic,
	validateOnly bool) errcode.Code {
	if code := r.newNameError(t.Topic); code != errcode.None {
		return code
	}
	configs := map[string]string{}
	for _, c := range t.Configs {
		if c.Value == nil {
			return errcode.InvalidConfig
		}
		configs[c.Name] = *c.Value
	}
	if !r.validTopicConfigs(nil, configs) {
		return errcode.InvalidConfig
	}
	assignment, factor, code := r.assignmentOf(t)
	if code != errcode.None {
		return code
	}
	fitMinISR(t, configs, factor)
	values := r.effective(configs)
	values["partitions"], values["replication.factor"] = strconv.Itoa(len(assignment)), strconv.Itoa(factor)
	if r.breaksPolicy(t.Topic, nil, values) {
		return errcode.PolicyViolation
	}
	if created, ok := r.decision.After.Topic(t.Topic); ok {
		out.TopicID = created.ID
	}
	if validateOnly {
		r.allowed["TopicID"] = nil // Kafka returns a random ID
	} else {
		r.set(topicFact(t.Topic)+" ID", string(out.TopicID[:]))
		r.addPartitions(t.Topic, 0, assignment, factor)
	}
	for _, c := range t.Configs {
		r.set(configsFact(kmsg.ConfigResourceTypeTopic, t.Topic)+c.Name+":", configs[c.Name])
	}
	if !r.permits(describeConfigs, onTopic, t.Topic) {
		out.ConfigErrorCode = int16(errcode.TopicAuthorizationFailed)
		return errcode.None
	}
	out.NumPartitions, out.ReplicationFactor = int32(len(assignment)), int16(factor)
	settings := r.decision.Node.topicSettings(r.defaults(), configs)
	setDefault(settings, minISRProperty, DefaultMinISR(factor))
	for _, c := range settings {
		out.Configs = append(out.Configs,
			kmsg.CreateTopicsResponseTopicConfig{Name: c.Name, Value: c.Value, Source: int8(c.Source)})
	}
	return errcode.None
}

// newNameError rejects a name that is illegal or taken. Periods and underscores collide in the names of metrics.
func (r *ruling) newNameError(name string) errcode.Code {
	img := r.current()
	if _, exists := img.Topic(name); exists {
		return errcode.TopicAlreadyExists
	}
	collides := false
	for t := range img.Topics() {
		collides = collides || strings.ReplaceAll(t.Name, ".", "_") == strings.ReplaceAll(name, ".", "_")
	}
	switch {
	case collides || missingTopic(name) == int16(errcode.InvalidTopicException):
		return errcode.InvalidTopicException
	case name == coordinatorTopics[2] && img.BrokerWithoutMarker(image.ShareVersion, 1) != nil:
		return errcode.PolicyViolation
	}
	return errcode.None
}

// assignmentOf returns the replicas of each partition of a new topic. They are nil if the controller chooses them.
func (r *ruling) assignmentOf(t *kmsg.CreateTopicsRequestTopic) (assignment [][]int32, factor int, _ errcode.Code) {
	count, factor := int(t.NumPartitions), int(t.ReplicationFactor)
	if manual := t.ReplicaAssignment; len(manual) > 0 {
		if count != -1 || factor != -1 {
			return nil, 0, errcode.InvalidRequest
		}
		assignment, factor = make([][]int32, len(manual)), len(manual[0].Replicas)
		for _, a := range manual {
			if a.Partition < 0 || int(a.Partition) >= len(manual) || assignment[a.Partition] != nil ||
				!r.canHold(a.Replicas, factor) {
				return nil, 0, errcode.InvalidReplicaAssignment
			}
			assignment[a.Partition] = a.Replicas
		}
		return assignment, factor, errcode.None
	}
	if count == -1 {
		count, _ = strconv.Atoi(cmp.Or(r.decision.Node.Admin.Static["num.partitions"], "1"))
	}
	factor, code := r.factorOf(t)
	switch {
	case code != errcode.None, factor <= 0:
		return nil, 0, errcode.InvalidReplicationFactor
	case count <= 0:
		return nil, 0, errcode.InvalidPartitions
	}
	return make([][]int32, count), factor, r.placementError(factor)
}

// isActiveBroker reports whether a broker is unfenced and not shutting down.
func isActiveBroker(img *image.Image, id record.NodeID) bool {
	b, ok := img.Broker(id)
	return ok && !b.Fenced && !b.InControlledShutdown
}

// isCordoned reports whether a broker takes no new replicas (KIP-1066).
func isCordoned(img *image.Image, b *image.Broker) bool {
	value, _ := img.ConfigValue(image.ResourceBroker, strconv.Itoa(int(b.ID)), "cordoned.log.dirs")
	return b.TakesNothing() || value == "*"
}

// areBrokers reports whether a list has registered brokers, each of them once.
func (r *ruling) areBrokers(replicas []int32) bool {
	for i, id := range replicas {
		if _, ok := r.image.Broker(record.NodeID(id)); !ok || slices.Contains(replicas[:i], id) {
			return false
		}
	}
	return len(replicas) > 0
}

// canHold reports whether a new partition can have the replicas that a client has chosen.
func (r *ruling) canHold(replicas []int32, factor int) bool {
	leads := func(id int32) bool { return isActiveBroker(r.image, record.NodeID(id)) }
	return len(replicas) == factor && r.areBrokers(replicas) && slices.ContainsFunc(replicas, leads) &&
		!slices.ContainsFunc(replicas, func(id int32) bool {
			b, _ := r.image.Broker(record.NodeID(id))
			return isCordoned(r.image, b)
		})
}

// usableBrokers returns the brokers on which the controller may place replicas, how many of them are unfenced, and
// their racks. A fenced broker counts, because it is expected to return.
func (r *ruling) usableBrokers() (racks map[record.NodeID]string, unfenced int) {
	racks = map[record.NodeID]string{}
	for b := range r.image.Brokers() {
		if (b.Fenced || !b.InControlledShutdown) && !isCordoned(r.image, b) {
			if racks[b.ID] = *cmp.Or(b.Rack, new(string)); !b.Fenced {
				unfenced++
			}
		}
	}
	return racks, unfenced
}

func (r *ruling) placementError(factor int) errcode.Code {
	if usable, unfenced := r.usableBrokers(); unfenced == 0 || len(usable) < factor {
		return errcode.InvalidReplicationFactor
	}
	return errcode.None
}

// addPartitions expects new partitions from an index on.
func (r *ruling) addPartitions(topic string, first int, assignment [][]int32, factor int) {
	for i, replicas := range assignment {
		p := partitionOf(r.decision.After, topic, int32(first+i))
		if r.require(p != nil, "the metadata lacks %s-%d afterwards", topic, first+i); p == nil {
			return
		}
		if replicas == nil {
			replicas = numbers(p.Replicas, nil)
			r.require(r.isWellPlaced(p.Replicas, factor), "%s-%d got the replicas %v, expected %d usable brokers in "+
				"as many racks as possible, fit and unfenced ones first", topic, first+i, replicas, factor)
		}
		r.set(partitionFact(topic, first+i)+" target", nodesText(replicas))
		active := filtered(p.Replicas, func(id *record.NodeID) bool { return isActiveBroker(r.image, *id) })
		isr := r.decision.Fitness.Admitted(r.decision.After, topic, p, active)
		leader := r.decision.Fitness.Fittest(r.image, p, active)
		r.require(slices.Equal(p.Isr, isr) && p.Leader == leader || r.decision.hasFullReplica(p),
			"%s-%d got the ISR %v and leader %d, expected %v and %d", topic, first+i, p.Isr, p.Leader, isr, leader)
	}
}

// isWellPlaced states the goals of Kafka's StripedReplicaPlacer. In addition, a demoted broker is the preferred leader
// only if there is no other.
func (r *ruling) isWellPlaced(replicas []record.NodeID, factor int) bool {
	return r.meetsGoals(replicas, factor, func(record.NodeID) bool { return false }) ||
		r.meetsGoals(replicas, factor, r.decision.isFull)
}

func (r *ruling) meetsGoals(replicas []record.NodeID, factor int, isFull func(record.NodeID) bool) bool {
	usable, _ := r.usableBrokers()
	var all, used []string
	avoids := func(id record.NodeID) bool { return isFull(id) || r.decision.Fitness.Avoids(r.image, id) }
	for b := range r.image.Brokers() {
		rack, ok := usable[b.ID]
		isFit := ok && !b.Fenced && !avoids(b.ID)
		if isFit && r.decision.Fitness.Avoids(r.image, replicas[0]) {
			return false
		}
		if ok {
			all = append(all, rack)
		}
		if ok && slices.Contains(replicas, b.ID) {
			used = append(used, rack)
		} else if isFit && slices.ContainsFunc(replicas,
			func(id record.NodeID) bool { return usable[id] == rack && !isActiveBroker(r.image, id) }) {
			return false
		}
	}
	return len(replicas) == factor && len(used) == factor && isActiveBroker(r.image, replicas[0]) &&
		len(distinct(used)) == min(factor, len(distinct(all)))
}

func (r *ruling) createPartitions() kmsg.Response {
	req, resp := r.request.(*kmsg.CreatePartitionsRequest), &kmsg.CreatePartitionsResponse{}
	for i, t := range req.Topics {
		count, first := mentions(req.Topics, i, func(t kmsg.CreatePartitionsRequestTopic) string { return t.Topic })
		out, code := kmsg.CreatePartitionsResponseTopic{Topic: t.Topic}, errcode.InvalidRequest
		switch {
		case !first:
			continue
		case count > 1:
		case !r.permits(kmsg.ACLOperationAlter, onTopic, t.Topic):
			code = errcode.TopicAuthorizationFailed
		default:
			code = r.growTopic(&t, req.ValidateOnly)
		}
		out.ErrorCode, out.ErrorMessage = adminResult(code)
		resp.Topics = append(resp.Topics, out)
	}
	return resp
}

func (r *ruling) growTopic(asked *kmsg.CreatePartitionsRequestTopic, validateOnly bool) errcode.Code {
	t, ok := r.current().Topic(asked.Topic)
	switch {
	case !ok:
		return errcode.UnknownTopicOrPartition
	case r.image.Restoring(t.ID) != nil || r.image.Mirrored(t.ID).ReadOnly():
		return errcode.PolicyViolation
	case int(asked.Count) <= len(t.Partitions):
		return errcode.InvalidPartitions
	}
	assignment, factor := make([][]int32, int(asked.Count)-len(t.Partitions)), len(t.Partitions[0].Target())
	if asked.Assignment == nil && r.placementError(factor) != errcode.None {
		return errcode.InvalidReplicationFactor
	}
	if asked.Assignment != nil && len(asked.Assignment) != len(assignment) {
		return errcode.InvalidReplicaAssignment
	}
	for i, a := range asked.Assignment {
		if assignment[i] = a.Replicas; !r.canHold(a.Replicas, factor) {
			return errcode.InvalidReplicaAssignment
		}
	}
	if r.breaksPolicy(t.Name, counted("partitions", len(t.Partitions)), counted("partitions", int(asked.Count))) {
		return errcode.PolicyViolation
	}
	if !validateOnly {
		r.addPartitions(t.Name, len(t.Partitions), assignment, factor)
	}
	return errcode.None
}

// topicReference names a topic in DeleteTopics.
type topicReference struct {
	name  string
	named bool
	id    record.UUID
}

func (r *ruling) deleteTopics() kmsg.Response {
	req, resp := r.request.(*kmsg.DeleteTopicsRequest), &kmsg.DeleteTopicsResponse{}
	var asked []topicReference
	for _, name := range req.TopicNames {
		asked = append(asked, topicReference{name: name, named: true})
	}
	for _, t := range req.Topics {
		asked = append(asked, topicReference{*cmp.Or(t.Topic, new(string)), t.Topic != nil, t.TopicID})
	}
	report := func(ref topicReference, code errcode.Code) {
		out := kmsg.DeleteTopicsResponseTopic{TopicID: ref.id}
		if out.ErrorCode, out.ErrorMessage = adminResult(code); ref.named {
			out.Topic = &ref.name
		}
		resp.Topics = append(resp.Topics, out)
	}
	var permitted, repeated []topicReference
	for i, ref := range asked {
		count, first := mentions(asked, i, func(t topicReference) topicReference { return t })
		switch disabled := r.decision.Node.Admin.Static["delete.topic.enable"] == "false"; {
		case disabled && req.Version >= 3:
			report(ref, errcode.TopicDeletionDisabled)
		case disabled || ref.named != ref.id.IsZero():
			report(ref, errcode.InvalidRequest)
		case count > 1:
			if repeated = append(repeated, ref); first {
				report(ref, errcode.InvalidRequest)
			}
		default:
			if code := r.deletionDenial(&ref); code != errcode.None {
				report(ref, code)
			} else {
				permitted = append(permitted, ref)
			}
		}
	}
	for _, ref := range permitted {
		t, unknown := ref.find(r.current())
		switch all := slices.Concat(permitted, repeated); {
		case t == nil:
			report(ref, unknown)
		case !slices.Contains(all, topicReference{id: t.ID}) ||
			!slices.Contains(all, topicReference{name: t.Name, named: true}):
			r.unset(topicFact(t.Name))
			report(topicReference{t.Name, true, t.ID}, errcode.None)
		case !ref.named: // a topic that the request names in both ways has one result
			report(topicReference{t.Name, true, t.ID}, errcode.InvalidRequest)
		}
	}
	return resp
}

// find returns the topic, which may be nil, and the error for that case.
func (ref topicReference) find(img *image.Image) (*image.Topic, errcode.Code) {
	if ref.named {
		t, _ := img.Topic(ref.name)
		return t, errcode.UnknownTopicOrPartition
	}
	t, _ := img.TopicByID(ref.id)
	return t, errcode.UnknownTopicID
}

// deletionDenial authorizes a deletion with the broker's metadata. It adds the name to ref if the error reveals it.
func (r *ruling) deletionDenial(ref *topicReference) errcode.Code {
	if r.permits(kmsg.ACLOperationDelete, onCluster, clusterName) {
		return errcode.None
	}
	name := ref.name
	t, unknown := ref.find(r.arrival.image)
	if t != nil {
		name = t.Name
	}
	switch visible := r.permits(describe, onTopic, name); {
	case t == nil && !ref.named:
		return unknown
	case ref.named && !visible:
	case r.permits(kmsg.ACLOperationDelete, onTopic, name):
		return errcode.None
	case t == nil:
		return unknown
	default:
		ref.name, ref.named = name, visible
	}
	return errcode.TopicAuthorizationFailed
}
