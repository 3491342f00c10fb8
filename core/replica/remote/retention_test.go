package remote

import (
	"testing"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/tier"
)

func TestTieredRetentionDoesNotPassTheTable(t *testing.T) {
	for next, wantStart := range map[record.Offset]record.Offset{0: 0, 2: 0, 4: 3, 6: 6} {
		h, p := corruptLeader(t, contract.OffsetRange{})
		mode := "raw"
		img, err := h.Committed.Replay([]image.Record{&image.ConfigRecord{ResourceType: image.ResourceTopic,
			ResourceName: "a", Name: config.IcebergModeKey, Value: &mode}}, image.At{Offset: 10})
		if err != nil {
			t.Fatal(err)
		}
		h.Committed, p.rep.Lost = img, nil
		h.replica.Configure(p.rep, &partition.Facts{})
		h.replica.OnTableHold(&contract.TableHold{Topic: p.rep.ID.Topic, Table: "a", Next: []record.Offset{next}})
		p.rep.Pointer = tier.Pointer{Tiered: true, End: 3, Bytes: 100, Oldest: tier.Oldest{End: 3, Bytes: 100}}
		p.rep.Retention.Bytes, p.lead.retentionPending, h.owner.tenure.isFirstOwner = 0, true, true
		if job := h.expireJob(p); (job != nil) != (wantStart > 0) || job != nil && job.Offset != next {
			t.Errorf("the table ends at %d: got the job %+v", next, job)
		}
		if got := h.expiredLocally(p); got != wantStart {
			t.Errorf("the table ends at %d: the log expires up to %d, want %d", next, got, wantStart)
		}
	}
}
