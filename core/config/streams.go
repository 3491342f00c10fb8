package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/image"
)

// Streams is the broker's configuration for streams groups.
type Streams struct {
	Enabled bool // by group.coordinator.rebalance.protocols
	MaxSize int  // members of one group

	defaults StreamsGroup
}

// StreamsGroup is the effective configuration of one streams group.
type StreamsGroup struct {
	SessionMs      int32
	HeartbeatMs    int32
	AssignMs       int32
	InitialDelayMs int32
	Standbys       int32
	TaskOffsetMs   int32
	RecoveryLag    int64
	RackTags       []string
}

const streamsProtocol = "streams"

func (k *Key) isStreamsKey() bool { return strings.HasPrefix(k.Name, streamsProtocol+".") }

func (n *Node) readStreams(v *values) {
	n.Streams = Streams{MaxSize: int(v.long("group.streams.max.size")),
		Enabled: slices.Contains(splitList(v.text("group.coordinator.rebalance.protocols")), streamsProtocol)}
	for i := range streamsGroupKeys {
		k := &streamsGroupKeys[i]
		if k.inheritsFromBroker() {
			n.Streams.defaults.set(k.Name, v.text(brokerKeyFor("", k.Name)))
		}
		for _, bound := range streamsBounds[k.Name] {
			if bound != "" {
				n.Groups.bounds[bound] = v.long(bound)
			}
		}
	}
}

// streamsRange returns the values that this broker allows for a numeric config.
func (n *Node) streamsRange(k *Key) (least, most int64) {
	names := streamsBounds[k.Name]
	if lower, upper, ok := GroupBounds(k); ok {
		names = [2]string{lower, upper}
	}
	limits := [2]int64{k.Min, k.Max}
	for i, name := range names {
		if name != "" {
			limits[i] = n.Groups.bounds[name]
		}
	}
	return limits[0], limits[1]
}

// StreamsGroupOf returns the configuration of a streams group. It ignores invalid stored values and, as Kafka does,
// clamps numbers to this broker's bounds.
func StreamsGroupOf(node *Node, img *image.Image, group string) StreamsGroup {
	g := node.Streams.defaults
	g.AssignMs = node.StreamsAssignMs
	for _, e := range img.Config(image.ResourceGroup, group) {
		k, ok := Find(streamsGroupKeys, e.Name)
		if !ok {
			continue
		}
		value := k.Read(e.Value)
		if n, err := strconv.ParseInt(value, 10, 64); k.Type == List {
			g.set(k.Name, value)
		} else if err == nil {
			least, most := node.streamsRange(k)
			g.set(k.Name, strconv.FormatInt(min(max(n, least), most), 10))
		}
	}
	// Earlier releases ignored the broker properties, so a node must start even if they contradict each other.
	if g.HeartbeatMs >= g.SessionMs {
		g.HeartbeatMs = max(g.SessionMs/3, 1)
	}
	return g
}

// set assigns a validated value to the field for the named config.
func (g *StreamsGroup) set(name, value string) {
	n, _ := strconv.ParseInt(value, 10, 64)
	switch name {
	case StreamsSession:
		g.SessionMs = int32(n)
	case StreamsHeartbeat:
		g.HeartbeatMs = int32(n)
	case StreamsInitialDelay:
		g.InitialDelayMs = int32(n)
	case StreamsStandbys:
		g.Standbys = int32(n)
	case StreamsTaskOffsets:
		g.TaskOffsetMs = int32(n)
	case StreamsRecoveryLag:
		g.RecoveryLag = n
	case StreamsRackTags:
		g.RackTags = splitList(value)
	}
}

// checkStreamsValue validates a streams group config that does not have both a minimum and a maximum in the broker's
// configuration.
func checkStreamsValue(node *Node, k *Key, value string) error {
	switch k.Name {
	case StreamsAssignor:
		if !slices.Contains(k.Valid, k.Read(value)) {
			return fmt.Errorf("%s '%s' is not a registered task assignor; use %s", k.Name, value, k.Default)
		}
		return nil
	case StreamsRackTags:
		tags := splitList(value)
		distinct := slices.Compact(slices.Sorted(slices.Values(tags)))
		if trim(value) != "" && len(distinct) <= strings.Count(value, ",") {
			return fmt.Errorf("%s must not contain duplicate or empty tag keys: %q", k.Name, value)
		}
		return nil
	}
	if err := k.Check(value); err != nil {
		return err
	}
	n, _ := strconv.ParseInt(k.Read(value), 10, 64)
	if least, most := node.streamsRange(k); n < least {
		return fmt.Errorf("%s must be greater than or equal to %d", k.Name, least)
	} else if n > most {
		return fmt.Errorf("%s must be less than or equal to %d", k.Name, most)
	}
	return nil
}
