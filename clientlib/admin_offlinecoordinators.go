package clientlib

import (
	"context"
	"errors"
	"fmt"
)

// CoordinatorTopic is an internal topic whose partition leaders are coordinators. No broker lists the groups or
// transactions of a partition that has no leader, and no broker returns an error for them.
type CoordinatorTopic string

// The topics of the group coordinators and the transaction coordinators.
const (
	GroupsTopic       CoordinatorTopic = "__consumer_offsets"
	TransactionsTopic CoordinatorTopic = "__transaction_state"
)

// ErrCoordinatorOffline means that the result of Groups or Transactions may lack entries.
var ErrCoordinatorOffline = errors.New("the result may be incomplete, because a coordinator is offline")

// CheckIn returns an error that wraps ErrCoordinatorOffline if topics has a partition of c without a leader.
func (c CoordinatorTopic) CheckIn(topics []Topic) error {
	for i := range topics {
		if topics[i].Name != string(c) {
			continue
		}
		for _, p := range topics[i].Partitions {
			if p.Leader < 0 {
				return fmt.Errorf("%w: %s-%d has no leader; run odradek cluster diagnose", ErrCoordinatorOffline, c,
					p.Partition)
			}
		}
	}
	return nil
}

// CheckCoordinators calls CheckIn with the current metadata. It finds nothing if the user may not describe the topic.
func (a *Admin) CheckCoordinators(ctx context.Context, c CoordinatorTopic) error {
	topics, err := a.Topics(ctx) // A request by name would log a denial for most users.
	if err != nil {
		return err
	}
	return c.CheckIn(topics)
}
