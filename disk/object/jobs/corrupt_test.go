package jobs

import (
	"testing"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
)

// The only replica uploads what precedes and follows its corrupt batches, wherever they are in the segment.
func TestUploadPassesCorruptBatches(t *testing.T) {
	type ranges = []contract.OffsetRange
	for name, c := range map[string]struct {
		corrupt []int64 // among five batches of two offsets
		uploads ranges
	}{
		"first":          {[]int64{0}, ranges{{From: 2, To: 10}}},
		"middle":         {[]int64{2}, ranges{{From: 0, To: 4}, {From: 6, To: 10}}},
		"last":           {[]int64{4}, ranges{{From: 0, To: 8}, {From: 10, To: 10}}},
		"second, fourth": {[]int64{1, 3}, ranges{{From: 0, To: 2}, {From: 4, To: 6}, {From: 8, To: 10}}},
	} {
		for part, within := range map[string]int64{"magic byte": 16, "records": 70} {
			t.Run(name+" "+part, func(t *testing.T) {
				l := newCluster(t, 13, nil).newLog('a', 0)
				l.fill(2)
				for _, batch := range c.corrupt {
					_ = l.disk.Flip("a-0/"+formats.LogName(0), batch*int64(l.batches[0].Size)+within, 1)
				}
				for _, r := range c.uploads {
					job := l.job(contract.TierUpload)
					job.Ranges = ranges{r}
					l.commit(job)
				}
				if l.upload(); l.pointer.End != 20 || l.pointer.Damaged != 2*int64(len(c.corrupt)) {
					t.Errorf("the pointer is %+v, want the end 20 and the corrupt offsets as damaged", l.pointer)
				}
				for _, r := range c.uploads {
					for offset := r.From; offset < r.To; offset += 2 {
						_, done := l.read(offset)
						expectResult(t, done, contract.TierOK)
					}
				}
			})
		}
	}
}
