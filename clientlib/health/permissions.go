package health

import (
	"errors"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// Keys of the findings that report a missing permission instead of a fault in the cluster.
const (
	deniedKey = "denied"
	unseenKey = "unseen"
)

func denied(err error) bool { return clientlib.Code(err) == errcode.ClusterAuthorizationFailed }

// clusterDenial returns the error of a check that requires DESCRIBE on the cluster, or nil.
func (s *State) clusterDenial() error {
	if s.QuorumDenied != nil {
		return s.QuorumDenied
	}
	for _, b := range s.Cluster.Brokers {
		if denied(s.Silent[b.ID]) {
			return s.Silent[b.ID]
		}
	}
	return nil
}

// Denied returns the authorization errors that prevented checks, or nil if there were none.
func (s *State) Denied() error {
	if s.Unseen == 0 {
		return s.clusterDenial()
	}
	return errors.Join(s.clusterDenial(),
		&proto.Error{Op: "Metadata", Topic: "*", Partition: -1, Code: errcode.TopicAuthorizationFailed})
}

// Unresponsive reports whether a broker failed to respond. A broker that rejects a request is running.
func (s *State) Unresponsive(id int32) bool {
	return s.Silent[id] != nil && clientlib.Code(s.Silent[id]) == errcode.None
}

// Faults counts the problems of the cluster itself. Unlike Count, it excludes missing permissions.
func (r *Report) Faults() (n int) {
	for i := range r.Troubles {
		if t := &r.Troubles[i]; t.Urgency != Watch && t.Key != deniedKey && t.Key != unseenKey {
			n++
		}
	}
	return n
}

// permissions reports the checks that were denied on the cluster.
func (a *assessment) permissions() {
	if a.clusterDenial() != nil {
		a.add(Trouble{Urgency: Soon, Broker: -1, Key: deniedKey,
			Text: "the controller quorum and the log directories could not be checked: this user needs the " +
				"DESCRIBE permission on the cluster",
			Next: "odradek acl add --allow USER --operation describe --cluster"})
	}
}
