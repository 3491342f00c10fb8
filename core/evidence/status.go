package evidence

import "github.com/twmb/franz-go/pkg/kmsg"

// Inability is the reason why a member of the voter set cannot vote.
type Inability uint8

// These are the reasons. DescribeQuorum reports one for each voter.
const (
	CanVote      Inability = iota
	Disconnected           // its connection to the leader is closed
	Abstaining             // it is catching up after a disk loss or restore, or is not a controller
)

// SetInability adds the reason why a voter cannot vote to the voter's description.
func SetInability(voter *kmsg.DescribeQuorumResponseTopicPartitionReplicaState, why Inability) {
	if why != CanVote {
		voter.UnknownTags.Set(Tag, []byte{byte(why)})
	}
}

// InabilityOf returns the reason why a voter cannot vote, from the voter's description.
func InabilityOf(voter *kmsg.DescribeQuorumResponseTopicPartitionReplicaState) Inability {
	if data := tagged(&voter.UnknownTags); len(data) > 0 {
		return Inability(data[0])
	}
	return CanVote
}

// Truncations summarizes the cases since a broker's startup in which a leader lacked records that were committed on
// that broker.
type Truncations struct {
	Done    int64  // how often the broker truncated committed records
	Offsets int64  // how many offsets it removed that way
	Latest  string // the partition of the latest truncation
	AgoMs   int64  // the time since then

	Refused int64  // the replicas that keep such records and cannot follow their leader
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

// ElectCommand is the command that elects leaders for offline partitions, even if they lack acknowledged records.
const ElectCommand = "odradek cluster elect --accept-data-loss"
