package proto

import (
	"errors"
	"slices"

	"odradek/core/errcode"
)

// CommitByTransactions disables automatic commits, because transactions commit the offsets from now on.
func (g *Group) CommitByTransactions() { g.cfg.AutoCommit = -1 }

// Rewind moves all partitions back to their committed offsets, as needed after an aborted transaction.
func (g *Group) Rewind(c *Client, now int64) {
	for _, tp := range g.owned {
		if p := g.consumer.find(tp.Topic, tp.Partition); p != nil {
			g.consumer.seek(p, now, Start{kind: startCommitted})
		}
	}
	c.run(now)
}

// Identity returns the member identity for a transactional commit of offsets. It fails if one of the partitions has
// been revoked or lost, because the commit could then overwrite another member's offset.
func (g *Group) Identity(offsets []GroupOffset) (GroupMember, *Error) {
	for _, o := range offsets {
		if g.generation < 0 || o.Offset < 0 || !slices.Contains(g.owned, o.TopicPartition) {
			return GroupMember{}, &Error{Op: "TxnOffsetCommit " + g.cfg.ID, Topic: o.Topic, Partition: o.Partition, Cause: ErrLostPartitions}
		}
	}
	return GroupMember{Group: g.cfg.ID, Member: g.member, InstanceID: g.cfg.InstanceID, Generation: g.generation}, nil
}

// MayAbortPass reports whether err is an abort with a transient cause, so that the same transaction may succeed if it
// is retried.
func MayAbortPass(err error) bool {
	if !errors.Is(err, ErrAborted) || errors.Is(err, ErrFenced) {
		return false
	}
	if errors.Is(err, ErrLostPartitions) || errors.Is(err, ErrTimeout) || errors.Is(err, errTxnLate) {
		return true
	}
	var cause *Error
	for errors.As(err, &cause) {
		if cause.Code != errcode.None {
			return transientAbort(cause.Code)
		}
		if err = cause.Cause; err == nil {
			break
		}
	}
	return true
}

// transientAbort reports whether an error code affects only the current transaction.
func transientAbort(code errcode.Code) bool {
	switch code {
	case transactionAbortable, errcode.InvalidProducerEpoch, errcode.OutOfOrderSequenceNumber, errcode.UnknownProducerID, invalidTxnState:
		return true
	}
	return Retriable(code) || membershipLost(code) || code == fencedMemberEpoch || code == rebalanceInProgress
}
