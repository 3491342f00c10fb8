package local

import (
	"odradek/core/contract"
	"odradek/sim/oracle"
)

// checkListings: the list of batches for a share partition is consecutive, and stays within the limits of its job.
func (c *Checker) checkListings(s *oracle.Step) {
	if ev := s.Event; ev.Kind == contract.EvLocated && len(c.listings) > 0 {
		if job, ok := c.listings[ev.Job]; ok {
			delete(c.listings, ev.Job)
			c.checkListing(&job, ev.Located)
		}
	}
	for i := range s.Effects.Jobs {
		if job := &s.Effects.Jobs[i]; job.Kind == contract.JobListBatches {
			c.listings[job.ID] = listing{job.Locate[0], job.Budget}
		}
	}
}

// listing is a pending job.
type listing struct {
	contract.LocatePartition
	budget int64 // batches
}

func (c *Checker) checkListing(job *listing, result *contract.Located) {
	var batches int64
	for i, b := range result.Batches {
		if i > 0 && b.Base != result.Batches[i-1].Next || b.Next <= job.From || b.Next > job.Limit {
			c.broken("fields", "the list of batches from offset %d to %d has the misplaced entry %+v", job.From,
				job.Limit, b)
		}
		if b.Size > 0 {
			batches++
		}
	}
	if batches > job.budget {
		c.broken("fields", "the list of batches from offset %d has %d entries, but the limit is %d", job.From, batches,
			job.budget)
	}
}
