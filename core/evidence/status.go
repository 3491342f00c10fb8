package evidence

import "github.com/twmb/franz-go/pkg/kmsg"

// Inability is why a member of the voter set cannot vote.
type Inability uint8

// The inabilities. DescribeQuorum reports one for each voter.
const (
	CanVote      Inability = iota
	Disconnected           // its connection to the leader is closed
	Abstaining             // it has not caught up after a lost or restored disk, or is no controller
)

// SetInability adds an inability to the description of a voter.
func SetInability(voter *kmsg.DescribeQuorumResponseTopicPartitionReplicaState, why Inability) {
	if why != CanVote {
		voter.UnknownTags.Set(Tag, []byte{byte(why)})
	}
}

// InabilityOf returns the inability in the description of a voter.
func InabilityOf(voter *kmsg.DescribeQuorumResponseTopicPartitionReplicaState) Inability {
	if data := tagged(&voter.UnknownTags); len(data) > 0 {
		return Inability(data[0])
	}
	return CanVote
}

// Truncations summarizes the cases, since a broker started, in which a leader lacked records that
// the broker knew to be committed.
type Truncations struct {
	Done    int64  // how often the broker truncated committed records
	Offsets int64  // how many offsets it removed that way
	Latest  string // the partition of the latest truncation
	AgoMs   int64  // the time since then

	Refused int64  // replicas that keep such records now, and so cannot follow their leader
	Example string // one of these partitions
}

// SetTruncations adds a broker's truncations to its DescribeLogDirs response.
func SetTruncations(resp *kmsg.DescribeLogDirsResponse, t Truncations) {
	if t.Done+t.Refused > 0 {
		data := appendInts(nil, t.Done, t.Offsets, t.AgoMs, t.Refused)
		resp.UnknownTags.Set(Tag, appendText(appendText(data, t.Latest), t.Example))
	}
}

// TruncationsIn returns the truncations in a DescribeLogDirs response.
func TruncationsIn(resp *kmsg.DescribeLogDirsResponse) Truncations {
	r := reader{rest: tagged(&resp.UnknownTags)}
	t := Truncations{Done: r.int(), Offsets: r.int(), AgoMs: r.int(), Refused: r.int()}
	if t.Latest, t.Example = r.text(), r.text(); r.bad {
		return Truncations{}
	}
	return t
}

// ElectCommand gives offline partitions a leader that may lack acknowledged records.
const ElectCommand = "odradek cluster elect --accept-data-loss"
