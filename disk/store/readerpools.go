package store

import (
	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/segment"
)

// readerPool is a class of jobs with its own queue and goroutines, so that no class can starve another.
type readerPool int

const (
	clientReaders     readerPool = iota // consumers, share consumers and offset lookups
	followerReaders                     // fetches of lagging followers
	loadReaders                         // coordinators that load their state
	metadataReaders                     // the metadata log and its snapshots
	backgroundReaders                   // one each for compaction, moves, scrubbing and repair
	readerPools
)

const (
	// readersCount is the number of jobs that run at a time for clients, and likewise for followers.
	readersCount = 8
	// internalReaders is the number of jobs that run at a time in each other pool.
	internalReaders = 4
)

func poolOf(job *contract.Job) readerPool {
	switch {
	case job.Kind == contract.JobCompact || segment.IsUpkeep(job):
		return backgroundReaders
	case job.Stream == stream.Metadata || job.Slot.Name != "",
		len(job.Locate) > 0 && job.Locate[0].Stream == stream.Metadata:
		return metadataReaders
	case job.Kind == contract.JobLoad:
		return loadReaders
	case job.ForFollower:
		return followerReaders
	}
	return clientReaders
}

func (s *Store) startReaders() {
	for pool := range readerPools {
		count := internalReaders
		if pool == clientReaders || pool == followerReaders {
			count = readersCount
		}
		s.jobs[pool].init()
		for range count {
			s.readers.Go(func() { s.read(&s.jobs[pool]) })
		}
	}
}
