package follower

import (
	"slices"

	"odradek/core/contract"
	"odradek/core/replica"
	"odradek/core/replica/fetcher"
	"odradek/core/stream"
)

// This file assigns replicas to fetchers, and fetchers to lanes (design record 120).

// fetchLanes is the number of lanes for the regular fetchers of one leader.
const fetchLanes = int(contract.LaneCatchUp - contract.LaneFetch)

// fetcherOf returns the regular fetcher of a replica. The topic ID spreads the topics that have few partitions.
func (f *Follower) fetcherOf(rep *replica.Replica) fetcher.Key {
	if f.fetchersPerDir == 0 {
		f.fetchersPerDir = f.configuredFetchers()
	}
	position := int(rep.ID.Topic[0]) + int(rep.ID.Partition)
	return fetcher.Key{Leader: rep.Assigned().Leader, Dir: rep.Dir, Index: position % f.fetchersPerDir}
}

// configuredFetchers returns num.replica.fetchers, limited so that each fetcher of each log directory has its own lane.
func (f *Follower) configuredFetchers() int {
	return max(min(f.NodeConfig().ReplicaFetchers, fetchLanes/len(f.logdir.Dirs)), 1)
}

// laneOf returns the lane of a regular fetcher.
func (f *Follower) laneOf(key fetcher.Key) contract.Lane {
	return contract.LaneFetch + contract.Lane(key.Index*len(f.logdir.Dirs)+int(key.Dir))
}

// resizeFetchers applies a change of num.replica.fetchers.
func (f *Follower) resizeFetchers() {
	if count := f.configuredFetchers(); count != f.fetchersPerDir {
		f.fetchersPerDir = count
		f.moved = f.replica.SortedReplicas()
	}
}

// joinFetchers transfers the replicas in f.moved to their new fetchers. It does so only between two fetches, because a
// fetch that is waiting at the leader does not include them and would delay acknowledgements. Until then they stay on
// the old fetcher.
func (f *Follower) joinFetchers() {
	f.moved = slices.DeleteFunc(f.moved, func(id stream.ID) bool {
		rep := f.replica.Replicas[id]
		if rep == nil || !f.replica.Fetchers.Copies(id) {
			return true
		}
		if f.replica.Fetchers.Fetching(f.fetcherOf(rep)) {
			return false
		}
		f.CopyFromLeader(rep)
		return true
	})
}
