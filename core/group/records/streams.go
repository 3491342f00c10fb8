package records

import (
	"odradek/core/base/coder"
	"odradek/core/group/streamsgroup"
)

// The record types of streams groups (KIP-1071).
const (
	TypeStreamsGroup          = 17
	TypeStreamsMember         = 19
	TypeStreamsTargetMetadata = 20 // the value is a TargetMetadata
	TypeStreamsTarget         = 21
	TypeStreamsAssignment     = 22
	TypeStreamsTopology       = 23
)

// IsStreams reports whether a record type belongs to streams groups.
func IsStreams(recordType int16) bool {
	return recordType == TypeStreamsGroup || recordType >= TypeStreamsMember && recordType <= TypeStreamsTopology
}

// NoTopologyEpoch is the default of the topology epochs in StreamsGroup.
const NoTopologyEpoch = -1

// StreamsGroup is Kafka's StreamsGroupMetadataValue.
type StreamsGroup struct {
	Epoch             int32
	Hash              int64 // the hash of the metadata of the topology's topics
	ValidatedEpoch    int32 // the topology epoch, as long as the topics are valid for the topology
	AssignmentConfigs []streamsgroup.KeyValue
	// These belong to Kafka's topology description plugin (KIP-1331). Odradek only preserves them.
	StoredDescription, FailedDescription int32
}

// Code implements Value.
func (r *StreamsGroup) Code(c *coder.Coder) {
	coder.Int32(c, &r.Epoch)
	coder.Int64(c, &r.Hash)
	if c.Reading() {
		r.ValidatedEpoch, r.StoredDescription, r.FailedDescription = NoTopologyEpoch, NoTopologyEpoch, NoTopologyEpoch
	}
	epochs := [...]*int32{0: &r.ValidatedEpoch, 2: &r.StoredDescription, 3: &r.FailedDescription}
	c.Tags(uint32(len(epochs)), func(tag uint32) bool {
		if epoch := epochs[tag]; epoch != nil {
			c.OmitIf(*epoch == NoTopologyEpoch)
			coder.Int32(c, epoch)
		} else {
			c.OmitIf(r.AssignmentConfigs == nil)
			codeKeyValues(c, &r.AssignmentConfigs)
		}
		return true
	})
}

func codeKeyValues(c *coder.Coder, list *[]streamsgroup.KeyValue) {
	coder.Array(c, list, 3, func(c *coder.Coder, e *streamsgroup.KeyValue) {
		c.String(&e.Key)
		c.String(&e.Value)
		c.End()
	})
}

// StreamsMember is Kafka's StreamsGroupMemberMetadataValue.
type StreamsMember struct {
	InstanceID, RackID   *string
	ClientID, ClientHost string
	RebalanceTimeoutMs   int32
	TopologyEpoch        int32
	ProcessID            string
	Endpoint             *Endpoint
	Tags                 []streamsgroup.KeyValue
}

// Endpoint is where a Kafka Streams instance serves interactive queries.
type Endpoint struct {
	Host string
	Port uint16
}

// Code implements Value.
func (r *StreamsMember) Code(c *coder.Coder) {
	c.NullString(&r.InstanceID)
	c.NullString(&r.RackID)
	c.String(&r.ClientID)
	c.String(&r.ClientHost)
	coder.Int32(c, &r.RebalanceTimeoutMs)
	coder.Int32(c, &r.TopologyEpoch)
	c.String(&r.ProcessID)
	present := int8(-1)
	if r.Endpoint != nil {
		present = 1
	}
	if c.Int8(&present); present >= 0 {
		if c.Reading() {
			r.Endpoint = &Endpoint{}
		}
		c.String(&r.Endpoint.Host)
		c.Uint16(&r.Endpoint.Port)
		c.End()
	}
	codeKeyValues(c, &r.Tags)
	c.End()
}

// StreamsTarget is Kafka's StreamsGroupTargetAssignmentMemberValue.
type StreamsTarget struct{ streamsgroup.Assignment }

// Code implements Value.
func (r *StreamsTarget) Code(c *coder.Coder) {
	codeAssignment(c, &r.Assignment, nil)
	c.End()
}

// StreamsAssignment is Kafka's StreamsGroupCurrentMemberAssignmentValue.
type StreamsAssignment struct{ streamsgroup.Current }

// Code implements Value.
func (r *StreamsAssignment) Code(c *coder.Coder) {
	coder.Int32(c, &r.Epoch)
	coder.Int32(c, &r.PreviousEpoch)
	c.Int8((*int8)(&r.State))
	if c.Reading() {
		r.Since = map[streamsgroup.Task]int32{}
	}
	codeAssignment(c, &r.Assigned, &r.Current)
	codeAssignment(c, &r.Revoking, &r.Current)
	c.End()
}

// codeAssignment reads or writes the active, standby and warm-up tasks. If owner is not nil, the active tasks include
// its assignment epochs.
func codeAssignment(c *coder.Coder, a *streamsgroup.Assignment, owner *streamsgroup.Current) {
	codeTasks(c, &a.Active, owner)
	codeTasks(c, &a.Standby, nil)
	codeTasks(c, &a.Warmup, nil)
}

// storedTasks are the tasks of one subtopology.
type storedTasks struct {
	subtopology        string
	partitions, epochs []int32
}

func (s *storedTasks) code(c *coder.Coder) {
	c.String(&s.subtopology)
	coder.Array(c, &s.partitions, 4, coder.Int32[int32])
	c.Tags(1, func(uint32) bool {
		c.OmitIf(s.epochs == nil)
		coder.Array(c, &s.epochs, 4, coder.Int32[int32])
		return true
	})
}

func codeTasks(c *coder.Coder, tasks *streamsgroup.Tasks, owner *streamsgroup.Current) {
	var stored []storedTasks
	for _, id := range tasks.IDs() {
		s := storedTasks{subtopology: id.SubtopologyID, partitions: id.Partitions}
		for i := 0; owner != nil && i < len(s.partitions); i++ {
			t := streamsgroup.Task{Subtopology: s.subtopology, Partition: s.partitions[i]}
			s.epochs = append(s.epochs, owner.Since[t])
		}
		stored = append(stored, s)
	}
	coder.Array(c, &stored, 3, func(c *coder.Coder, s *storedTasks) { s.code(c) })
	if !c.Reading() {
		return
	}
	var list []streamsgroup.Task
	for _, s := range stored {
		for i, partition := range s.partitions {
			t := streamsgroup.Task{Subtopology: s.subtopology, Partition: partition}
			if list = append(list, t); owner == nil {
				continue
			}
			// Kafka 4.1 stored no assignment epochs.
			if owner.Since[t] = max(owner.Epoch, 0); len(s.epochs) == len(s.partitions) {
				owner.Since[t] = s.epochs[i]
			}
		}
	}
	*tasks = streamsgroup.Sorted(list)
}

// StreamsTopology is Kafka's StreamsGroupTopologyValue.
type StreamsTopology struct{ streamsgroup.Topology }

// Code implements Value.
func (r *StreamsTopology) Code(c *coder.Coder) {
	coder.Int32(c, &r.Epoch)
	coder.Array(c, &r.Subtopologies, 8, func(c *coder.Coder, s *streamsgroup.Subtopology) {
		c.String(&s.ID)
		c.Strings(&s.Sources)
		c.Strings(&s.SourcePatterns)
		coder.Array(c, &s.Changelogs, 9, codeInternalTopic)
		c.Strings(&s.RepartitionSinks)
		coder.Array(c, &s.RepartitionSources, 9, codeInternalTopic)
		coder.Array(c, &s.Copartitions, 4, func(c *coder.Coder, g *streamsgroup.Copartition) {
			for _, indexes := range []*[]int16{&g.Sources, &g.SourcePatterns, &g.RepartitionSources} {
				coder.Array(c, indexes, 2, (*coder.Coder).Int16)
			}
			c.End()
		})
		c.End()
	})
	c.End()
}

func codeInternalTopic(c *coder.Coder, t *streamsgroup.InternalTopic) {
	c.String(&t.Name)
	coder.Int32(c, &t.Partitions)
	c.Int16(&t.Replicas)
	codeKeyValues(c, &t.Configs)
	c.End()
}
