package evidence

import (
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/core/stream"
)

// RolesTag is the tagged field of a heartbeat that has the Standing of each reported replica.
const RolesTag = 10_005

// Role records the leader epochs in which a replica has taken part. It is stored in the log directory. The log itself
// does not show these epochs, because a leader can commit records of earlier epochs without writing any in its own
// epoch. See design record 77.
type Role struct {
	// Epoch is the latest leader epoch in which the replica may have acknowledged or committed records. The replica
	// does so only after the Role is durable.
	Epoch record.Epoch
	// Matched is the latest epoch in which the log is known to have matched its leader's log, or NoEpoch. At that time
	// the log ended at the offset End, and its last record had the epoch Tail.
	Matched record.Epoch
	End     record.Offset
	Tail    record.Epoch
}

// Roles holds the Role of each replica in a log directory. A replica without a Role has acknowledged records only in
// the epochs that appear in its log.
type Roles map[stream.ID]Role

const roleFormat = "%v %d %d %d %d %d"

// Sorted returns the partitions that have a role.
func (roles Roles) Sorted() []stream.ID {
	ids := make([]stream.ID, 0, len(roles))
	for id := range roles { // any order: sorted below
		ids = append(ids, id)
	}
	slices.SortFunc(ids, stream.ID.Compare)
	return ids
}

// append formats the roles, followed by their checksum. The checksum is needed because a lost line would make a replica
// look older than it is, and another log could then replace committed records.
func (roles Roles) append(dst []byte) []byte {
	begin := len(dst)
	for _, id := range roles.Sorted() {
		r := roles[id]
		dst = fmt.Appendf(dst, "role="+roleFormat+"\n", id.Topic, id.Partition, r.Epoch, r.Matched, r.End, r.Tail)
	}
	return fmt.Appendf(dst, "roles.crc=%d\n", crc32.ChecksumIEEE(dst[begin:]))
}

// parse adds the role in one line. It skips a malformed line, which the checksum then detects.
func (roles Roles) parse(value string) {
	var topic string
	var id stream.ID
	var r Role
	_, err := fmt.Sscanf(value, roleFormat, &topic, &id.Partition, &r.Epoch, &r.Matched, &r.End, &r.Tail)
	if err == nil {
		id.Topic, err = record.ParseUUID(topic)
	}
	if err == nil {
		roles[id] = r
	}
}

// Standing summarizes a replica's Role for the controller. The zero value carries no information.
type Standing struct {
	// Bounded is true if the replica has neither acknowledged nor committed any record after the epoch Latest.
	Bounded bool
	Latest  record.Epoch
	// The records below MatchedEnd were in the log of the leader of the epoch Matched.
	Matched    record.Epoch
	MatchedEnd record.Offset
}

// AppendRoleSummary encodes the role summary of a reported replica.
func AppendRoleSummary(dst []byte, id stream.ID, s Standing) []byte {
	return appendInts(append(dst, id.Topic[:]...), int64(id.Partition), flags(s.Bounded), int64(s.Latest),
		int64(s.Matched), int64(s.MatchedEnd))
}

// EncodedStandings holds role summaries that AppendRoleSummary has encoded.
type EncodedStandings struct{ Bytes []byte }

// AddTo adds the role summaries to a heartbeat.
func (s EncodedStandings) AddTo(req *kmsg.BrokerHeartbeatRequest) {
	if len(s.Bytes) > 0 {
		req.UnknownTags.Set(RolesTag, s.Bytes)
	}
}

// addRoleSummaries adds the role summaries of a heartbeat to its reports, which must be sorted. It returns false if the
// tagged field is malformed.
func addRoleSummaries(reports []Report, tags *kmsg.Tags) bool {
	r := reader{rest: taggedAs(tags, RolesTag)}
	for r.more() {
		id := stream.ID{Topic: r.uuid(), Partition: int32(r.int())}
		var s Standing
		r.flags(&s.Bounded)
		s.Latest, s.Matched, s.MatchedEnd = record.Epoch(r.int()), record.Epoch(r.int()), record.Offset(r.int())
		if i, ok := slices.BinarySearchFunc(reports, id, func(x Report, id stream.ID) int {
			return x.ID.Compare(id)
		}); ok {
			reports[i].Standing = s
		}
	}
	return !r.bad
}

// Supersedes reports whether this log contains every committed record that the other replica may have acknowledged,
// even if it lacks other records of that replica. This is the case if a leader had this log in an epoch after which the
// other replica acknowledged nothing. If the other replica has only crashed, either one can become the leader. If the
// other replica was restored from an earlier snapshot, only this one can.
func (r *Report) Supersedes(other *Report) bool {
	if !other.Standing.Bounded || other.Damaged || r.Start < other.Start {
		return false
	}
	latest := max(other.Standing.Latest, other.LastEpoch())
	epoch := r.epochAgainst(other)
	return epoch > latest || epoch == latest && epoch > other.epochAgainst(r)
}

// epochAgainst returns the latest epoch whose leader is known to have had this log's records at the offsets where the
// two logs differ.
func (r *Report) epochAgainst(other *Report) record.Epoch {
	ours, theirs := stream.NewEpochs(r.Epochs), stream.NewEpochs(other.Epochs)
	at := min(r.Standing.MatchedEnd, other.End) - 1
	if a, b := ours.At(at), theirs.At(at); a != b && a != record.NoEpoch && b != record.NoEpoch {
		return max(r.LastEpoch(), r.Standing.Matched)
	}
	return r.LastEpoch()
}
