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

func TestTieredRecordsExpireAfterRetentionMs(t *testing.T) {
	const written, retentionMs = 5000, 1000
	for age, want := range map[record.UnixMillis]bool{retentionMs: false, retentionMs + 1: true} {
		h, p := corruptLeader(t, contract.OffsetRange{})
		h.Now.Wall, p.rep.Lost, p.lead.retentionPending = written+age, nil, true
		p.rep.Retention.Ms, p.rep.Retention.Bytes = retentionMs, -1
		p.rep.Pointer = tier.Pointer{Tiered: true, End: 3, Bytes: 100, MaxTimestamp: written,
			Oldest: tier.Oldest{End: 3, Bytes: 100, Time: written}}
		job := h.expireJob(p)
		if expires := job != nil && job.Before > written; expires != want {
			t.Errorf("an object that is %d ms old expires: %t, want %t", age, expires, want)
		}
	}
}
