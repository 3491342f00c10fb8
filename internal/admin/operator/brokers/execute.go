package brokers

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/clientlib"
	"odradek/clientlib/balance"
	"odradek/clientlib/moves"
	"odradek/core/errcode"
	"odradek/internal/admin/operator/planner"
)

// Execute performs an action that the planner has derived from this survey. It does not wait for reassignments.
// throttle has the format of the flag --throttle; if it is empty, the rate depends on the traffic.
func (s *Survey) Execute(ctx context.Context, a planner.Action, throttle string) error {
	mover := &moves.Mover{Admin: s.admin}
	switch a.Kind {
	case planner.Undrain:
		_, err := mover.Undrain(ctx, s.placement, s.placement.Broker(a.Nodes[0]), "")
		return err
	case planner.Fill:
		return s.move(ctx, &moves.Change{Plan: planFill(s.placement.Cluster(), a.Nodes)}, throttle)
	case planner.Drain:
		if err := s.cordon(ctx, a.Nodes); err != nil {
			return err
		}
		return s.move(ctx, s.drain, throttle)
	case planner.FinishMoves:
		return s.finishMoves(ctx, mover)
	case planner.RemoveVoter:
		i := slices.IndexFunc(s.quorum.Voters, func(v clientlib.QuorumReplica) bool { return v.ID == a.Nodes[0] })
		return s.admin.RemoveVoter(ctx, a.Nodes[0], s.quorum.Voters[i].Directory)
	case planner.Unregister:
		return s.unregister(ctx, a.Nodes[0])
	}
	return fmt.Errorf("unknown action %q", a.Kind)
}

// planFill plans the moves to new brokers. It also moves under-replicated partitions, because a broker with a full disk
// has no others. A reassignment removes a replica only after the new one is in sync.
func planFill(c *balance.Cluster, nodes []int32) balance.Plan {
	for i := range c.Partitions {
		c.Partitions[i].Unsettled = len(c.Partitions[i].Coming) > 0
	}
	return balance.Add(c, nodes...)
}

// cordon cordons the given brokers, except those that are offline. It returns an error if an online broker cannot be
// cordoned.
func (s *Survey) cordon(ctx context.Context, nodes []int32) error {
	var notes []error
	mover := &moves.Mover{Admin: s.admin, Note: func(text string) { notes = append(notes, errors.New(text)) }}
	online := slices.DeleteFunc(slices.Clone(nodes), func(id int32) bool {
		return s.placement.Broker(id) == nil || s.placement.Broker(id).Fenced
	})
	err := (&moves.Drain{Brokers: online}).Cordon(ctx, mover, s.placement)
	return errors.Join(append(notes, err)...)
}

func (s *Survey) move(ctx context.Context, c *moves.Change, throttle string) error {
	if len(c.Moves) == 0 {
		return nil
	}
	mover := &moves.Mover{Admin: s.admin}
	rate, err := moves.ReadThrottle(throttle)
	if throttle == "" {
		rate, err = mover.UsualThrottle(ctx, s.placement, c)
	}
	if err != nil {
		return err
	}
	return mover.Apply(ctx, s.placement, c, rate)
}

func (s *Survey) finishMoves(ctx context.Context, mover *moves.Mover) error {
	var elect []clientlib.TopicPartition
	for _, t := range s.placement.Topics {
		for _, p := range t.Partitions {
			if p.Healthy() && p.Leader != p.Replicas[0] {
				elect = append(elect, clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition})
			}
		}
	}
	if len(elect) > 0 {
		_ = s.admin.ElectPreferred(ctx, elect...) // the controller also rebalances the leaders periodically
	}
	_, err := mover.RemoveThrottles(ctx)
	return err
}

func (s *Survey) unregister(ctx context.Context, id int32) error {
	if s.placement.Broker(id) != nil {
		if err := s.admin.Unregister(ctx, id); err != nil {
			return err
		}
	}
	err := s.admin.UnregisterController(ctx, id)
	// Below metadata.version 33, a controller cannot be unregistered.
	if code := clientlib.Code(err); code == errcode.UnsupportedVersion || code == errcode.ControllerIDNotRegistered {
		return nil
	}
	return err
}
