package remote

import (
	"fmt"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
	"odradek/internal/testkit/parts"
)

var (
	earlierStore = tier.Store{ID: record.UUID{1}, Tokens: []record.UUID{{11}}, Claimed: true}
	laterStore   = tier.Store{ID: record.UUID{2}, Tokens: []record.UUID{{22}}}
)

// commitStore applies the records that finalize tier.Feature or, for the zero Store, lower it.
func commitStore(t *testing.T, h *Host, store tier.Store) {
	t.Helper()
	records := []image.Record{&image.FeatureLevelRecord{Name: tier.Feature}}
	if !store.ID.IsZero() {
		records = append(records, &image.FeatureLevelRecord{Name: tier.Feature, Level: 1},
			&image.TierStoreRecord{Store: store})
	}
	img, err := h.Committed.Replay(records, image.At{Offset: h.Committed.Offset() + 10})
	if err != nil {
		t.Fatal(err)
	}
	h.Committed = img
	h.MetadataChanged()
}

// Each case begins some work under the earlier store ID, and returns the function that completes it.
var unfinishedOwnerWork = map[string]func(h *Host) (complete func()){
	"a check": func(h *Host) func() {
		id := h.startJob(&contract.TierJob{Kind: contract.TierCheck}, &runningJob{})
		return func() { h.OnDone(id, &contract.TierDone{Token: earlierStore.Newest()}) }
	},
	"a check that finds a conflict": func(h *Host) func() {
		id := h.startJob(&contract.TierJob{Kind: contract.TierCheck}, &runningJob{})
		return func() { h.OnDone(id, &contract.TierDone{Conflict: true}) }
	},
	"a write of the owner object": func(h *Host) func() {
		id := h.startJob(&contract.TierJob{Kind: contract.TierOwn, Token: earlierStore.Newest()}, &runningJob{})
		return func() { h.OnDone(id, &contract.TierDone{}) }
	},
	"an unsent verification": func(h *Host) func() {
		h.nextRequest().Verify = true
		return func() {}
	},
	"a verification": func(h *Host) func() {
		h.outbox.sent = &tiermsg.AlterTierRequest{Verify: true}
		return func() { h.OnAltered(&tiermsg.AlterTierResponse{Tokens: laterStore.Tokens}) }
	},
	"a rejected request": func(h *Host) func() {
		h.outbox.sent = &tiermsg.AlterTierRequest{Verify: true, Claimed: true}
		return func() { h.OnAltered(&tiermsg.AlterTierResponse{ErrorCode: errcode.UnsupportedVersion}) }
	},
}

func TestNewStoreIDIgnoresEarlierWork(t *testing.T) {
	// The stores that the broker sees before the work completes. A lagging broker can miss the downgrade.
	sequences := [][]tier.Store{{{}}, {{}, laterStore}, {laterStore}}
	for name, begin := range unfinishedOwnerWork {
		for i, seen := range sequences {
			t.Run(fmt.Sprint(name, " ", i), func(t *testing.T) {
				node := parts.New(t)
				h := New(node.Env, node.Dirs, node.Lifecycle, replica.New(node.Env, node.Dirs, node.Metadata))
				h.started = true
				commitStore(t, h, earlierStore)
				h.owner.activity, h.owner.latest.token = ownerBusy, earlierStore.Newest()
				complete := begin(h)
				for _, store := range seen {
					commitStore(t, h, store)
				}
				complete()
				commitStore(t, h, laterStore)
				o, next := &h.owner, &h.outbox.next
				if o.state != unchecked || o.activity == ownerBusy || next.Verify || next.Claimed || h.Failing() != "" {
					t.Errorf("the work affects the new store: owner %+v, next request %+v", *o, *next)
				}
			})
		}
	}
}
