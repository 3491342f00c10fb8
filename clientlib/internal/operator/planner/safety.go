package planner

import (
	"cmp"
	"fmt"
	"slices"
)

// up reports whether Kubernetes confirms that a node is serving. For a node of another deployment, only the survey
// counts.
func (s *State) up(id int32) bool {
	if id >= max(s.Replicas, s.Progress.Registered) {
		return true
	}
	pod, _ := s.pod(id)
	return id < s.Replicas && pod.Ready && !pod.Terminating
}

func majority(voters int) int { return voters/2 + 1 }

// otherVoters counts the voters other than a node, and those of them that are caught up.
func (s *State) otherVoters(id int32) (others, caughtUp int) {
	for _, v := range s.Survey.Voters {
		if v.ID == id {
			continue
		}
		if others++; v.CaughtUp && s.up(v.ID) {
			caughtUp++
		}
	}
	return others, caughtUp
}

// whyUnsafe returns "" if a node is safe to stop.
func (s *State) whyUnsafe(id int32) string {
	if s.Survey == nil {
		return "the state of the cluster is unknown"
	}
	return cmp.Or(s.quorumNeeds(id), s.partitionNeeds(id))
}

// quorumNeeds returns "" if a majority remains without a node. One or two voters can never keep a majority, so it is
// enough that the other voter is caught up.
func (s *State) quorumNeeds(id int32) string {
	others, caughtUp := s.otherVoters(id)
	if caughtUp < min(majority(len(s.Survey.Voters)), others) {
		return fmt.Sprintf("only %d of %d voters would remain caught up", caughtUp, len(s.Survey.Voters))
	}
	return ""
}

// partitionNeeds returns "" if each partition of a node keeps min.insync.replicas without it. If a partition has too
// few replicas for that, it is enough that all its other replicas are in sync.
func (s *State) partitionNeeds(id int32) string {
	for i := range s.Survey.Partitions {
		p := &s.Survey.Partitions[i]
		if !slices.Contains(p.Replicas, id) {
			continue
		}
		others, inSync := 0, 0
		for _, other := range p.Replicas {
			if other == id || slices.Contains(p.Copying, other) {
				continue
			}
			if others++; slices.Contains(p.ISR, other) && s.up(other) {
				inSync++
			}
		}
		if inSync < min(p.MinISR, others) {
			return fmt.Sprintf("partition %s-%d would have %d in-sync replicas, and min.insync.replicas is %d",
				p.Topic, p.Index, inSync, p.MinISR)
		}
	}
	return ""
}

func (s *State) allSafe() bool {
	return !slices.ContainsFunc(ids(0, s.Replicas), func(id int32) bool { return s.whyUnsafe(id) != "" })
}

// warnings lists an empty broker, and what is unavailable even during a safe restart.
func (s *State) warnings() (list []string) {
	if s.Survey == nil {
		return nil
	}
	empty := slices.IndexFunc(ids(0, s.Replicas), func(id int32) bool { return s.Survey.replicasOn(id) == 0 })
	if empty >= 0 && len(s.Survey.Partitions) >= int(s.Replicas) { // full disks or racks can prevent every move
		list = append(list, fmt.Sprintf("broker %d holds no replicas; unless you have drained it, check its free "+
			"disk space and run odradek broker add %[1]d", empty))
	}
	if len(s.Survey.Voters) < 3 {
		list = append(list, "the quorum has fewer than 3 voters, so it is unavailable while one of them restarts")
	}
	for i := range s.Survey.Partitions {
		if p := &s.Survey.Partitions[i]; len(p.Replicas)-len(p.Copying) <= p.MinISR {
			return append(list, fmt.Sprintf("a restart interrupts writes to topics whose replication factor is not "+
				"above min.insync.replicas, such as %s", p.Topic))
		}
	}
	return list
}
