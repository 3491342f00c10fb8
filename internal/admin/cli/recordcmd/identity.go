package recordcmd

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"odradek/clientlib"
	"odradek/core/errcode"
)

// topicIDs returns the ID of each topic of the logs.
func topicIDs(ctx context.Context, admin *clientlib.Admin, logs []offsetRange) (map[string][16]byte, error) {
	ids := map[string][16]byte{}
	if len(logs) == 0 {
		return ids, nil
	}
	var names []string
	for _, log := range logs {
		names = append(names, log.Topic)
	}
	topics, err := admin.Topics(ctx, slices.Compact(names)...)
	for _, t := range topics {
		ids[t.Name] = t.ID
	}
	return ids, err
}

// requireSameTopics returns an error if one of the topics was deleted and recreated with the same name. Offsets from
// the old topic do not apply to the new one.
func requireSameTopics(ctx context.Context, admin *clientlib.Admin, ids map[string][16]byte) error {
	if len(ids) == 0 {
		return nil
	}
	topics, err := admin.Topics(ctx, slices.Sorted(maps.Keys(ids))...)
	for _, t := range topics {
		if t.ID != ids[t.Name] {
			return fmt.Errorf("%s was deleted and created again while the command was running: check the topic, and "+
				"repeat the command", t.Name)
		}
	}
	if clientlib.Code(err) == errcode.UnknownTopicOrPartition {
		return nil
	}
	return err
}
