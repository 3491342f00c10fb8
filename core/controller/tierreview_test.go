package controller

import (
	"slices"
	"testing"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

func TestPointNumbersContinueAfterAFork(t *testing.T) {
	w := newTierCluster(t, withBackup)
	w.topic("a", on(1))
	w.step(1, tiermsg.Step{Kind: tiermsg.Begin, Number: 1})
	if _, n := w.alterTier(1, tiermsg.AlterTierRequest{Ahead: 1}); n > 0 {
		t.Fatal("a broker with a late image has caused a fork")
	}
	w.alterTier(1, tiermsg.AlterTierRequest{Ahead: 7})
	b, store := w.img.Backup(), w.img.TierStore()
	if b.Number != 7 || b.Phase != tier.Idle || !b.Forked() || store.Review == 0 || store.Scope != tier.Behind {
		t.Fatalf("got %+v and %+v", b, store)
	}
	if b = w.step(1, tiermsg.Step{Kind: tiermsg.Begin, Number: 2}); b.Phase != tier.Idle {
		t.Fatalf("a number is used again: %+v", b)
	}
	w.step(1, tiermsg.Step{Kind: tiermsg.Begin, Number: 8})
	if w.alterTier(1, tiermsg.AlterTierRequest{Review: 5}); w.img.Backup().Phase != tier.Idle {
		t.Errorf("a point continues during a review: %+v", w.img.Backup())
	}
}

// The owner token that is stored in the object store must remain in the list of recent tokens, regardless of how many
// brokers start at the same time.
func TestOnlyOneTokenFollowsAnother(t *testing.T) {
	w := newTierCluster(t, withBackup)
	first := record.UUID{1}
	w.alterTier(1, tiermsg.AlterTierRequest{Token: first})
	for i := range byte(2 * tier.MaxTokens) {
		w.alterTier(1, tiermsg.AlterTierRequest{Token: record.UUID{2 + i}, After: first})
	}
	if got := w.img.TierStore().Tokens; !slices.Equal(got, []record.UUID{first, {2}}) {
		t.Fatalf("the tokens are %v", got)
	}
	w.alterTier(1, tiermsg.AlterTierRequest{Token: record.UUID{99}, Claim: true, Fresh: true})
	if s := w.img.TierStore(); !slices.Equal(s.Tokens, []record.UUID{{99}}) || s.Claim != s.Newest() {
		t.Errorf("after the claim of an empty store: %+v", s)
	}
}

func TestFenceRaisesTheLeaderEpoch(t *testing.T) {
	w := newTierCluster(t, withStore)
	w.topic("a", on(1, 2), tiered)
	w.propose(1, "a", 0, tier.Pointer{Sequence: 1, Evidence: tier.Evidence{Fence: 4}})
	w.propose(1, "a", 4, tier.Pointer{Sequence: 2, Evidence: tier.Evidence{Fence: 4}})
	if a, _ := w.img.Topic("a"); a.Partitions[0].LeaderEpoch != 4 || w.img.TierPointer(a.ID, 0).Sequence != 2 {
		t.Errorf("got %+v", a.Partitions[0])
	}
}

func TestExtendingALogStartsAHigherLeaderEpoch(t *testing.T) {
	for last, want := range map[record.Epoch]record.Epoch{record.NoEpoch: 1, 0: 1, 9: 10, MaxRecords + 1: 0} {
		w := newTierCluster(t, withStore)
		w.topic("a", on(1, 2), tiered)
		a, _ := w.img.Topic("a")
		req := tiermsg.AlterTierRequest{Pointers: []tiermsg.Proposal{{Stream: stream.ID{Topic: a.ID}, Extends: true,
			Pointer: tier.Pointer{Sequence: 1, Tiered: true, End: 5, LastEpoch: last}}}}
		w.alterTier(1, req)
		resp, _ := w.alterTier(1, req) // a retry
		a, _ = w.img.Topic("a")
		p := a.Partitions[0]
		if p.LeaderEpoch != want || p.Leader != 1 || (resp.Results[0] == errcode.None) != (want > 0) {
			t.Errorf("after objects of epoch %d: %+v, %v", last, p, resp.Results)
		}
	}
}
