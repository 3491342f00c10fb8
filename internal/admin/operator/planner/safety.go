package planner

import (
	"cmp"
	"fmt"
	"slices"
)

// ready reports whether Kubernetes considers a node's pod ready.
func (s *State) ready(id int32) bool {
	pod, _ := s.pod(id)
	return id < s.Replicas && pod.Ready && !pod.Terminating
}

// diskFull reports whether a node works, but its pod is unready because a log directory is full.
func (s *State) diskFull(id int32) bool {
	p, _ := s.pod(id)
	return id < s.Replicas && p.Running && !p.Ready && !p.Terminating && s.Survey != nil &&
		s.Survey.broker(id).Online && s.Survey.broker(id).Full
}

// up reports whether a node's pod confirms what the survey reports about it. It returns true for a node that belongs to
// another deployment, because only the cluster itself has information about such a node.
func (s *State) up(id int32) bool {
	return id >= max(s.Replicas, s.Progress.Registered) || s.ready(id) || s.diskFull(id)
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

// whyUnsafe returns the reason why stopping a node is unsafe, or "" if it is safe. It requires a survey.
func (s *State) whyUnsafe(id int32) string {
	return cmp.Or(s.quorumNeeds(id), s.partitionNeeds(id))
}

// quorumNeeds returns the reason why the quorum needs a node, or "" if a majority of voters is caught up without it. A
// quorum of one or two voters always loses its majority in a restart, so in that case it is enough that any other voter
// is caught up.
func (s *State) quorumNeeds(id int32) string {
	others, caughtUp := s.otherVoters(id)
	if caughtUp < min(majority(len(s.Survey.Voters)), others) {
		return fmt.Sprintf("only %d of %d voters would remain caught up", caughtUp, len(s.Survey.Voters))
	}
	return ""
}

// partitionNeeds returns the reason why a partition needs a node, or "" if all of the node's partitions keep
// min.insync.replicas without it. If a partition has too few replicas for that, it is enough that all its other
// replicas are in sync.
func (s *State) partitionNeeds(id int32) string {
	full := s.diskFull(id) // then the node cannot return to an ISR
	for i := range s.Survey.Partitions {
		p := &s.Survey.Partitions[i]
		if !slices.Contains(p.Replicas, id) || full && !slices.Contains(p.ISR, id) {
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

// warnings reports a broker without replicas, and a quorum or a topic that has too few replicas to stay available
// during a restart.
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
