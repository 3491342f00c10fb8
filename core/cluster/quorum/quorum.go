// Package quorum is a node's part in the metadata quorum: KRaft, which is Raft by pull (KIP-595),
// with pre-votes (KIP-996) and voters that are configured, or stand in the log (KIP-853). A node
// that is not among them is an observer: it follows and counts for nothing.
//
//	unattached ──timeout──▶ prospective ──pre-votes──▶ candidate ──votes──▶ leader ──no majority──▶ resigned
//	     └──────────── told of a leader ──▶ follower ──no answer──▶ prospective
//
// The machine is fed with requests, answers, completions of the disk and time; what it wants done it adds to Facts. The log, its replay and everything
// above it see only those.
//
// Invariants, for each node: epochs never fall; one vote in an epoch; nothing leaves that rests on a state which is not on the disk; a fetch offset is a
// durable end; the high watermark shows nothing before a batch of the leader's own epoch is durable on a majority (Raft §5.4.2), and never falls.
package quorum

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// Config is what holds for an incarnation.
type Config struct {
	Self       record.NodeID
	Directory  record.UUID               // of the metadata log
	BrokerOnly bool                      // this node is no controller, whatever the log says
	Voters     []record.NodeID           // the static ones, rising; none: only the log can say who votes
	Addresses  map[record.NodeID]Address // of these
	Bootstrap  []Address                 // where to ask who leads
	Listener   string                    // by which controllers are reached; "": their first
	Endpoints  []image.VoterEndpoint     // of this node's controller
	Founds     Founding
	AsksOnce   bool // CreateIfNoneFound asks each bootstrap server once, and does not wait for it
	AwaitsAll  bool // a new quorum forms only if all voters, or all bootstrap servers, are empty
	AutoJoin   bool // controller.quorum.auto.join.enable
	Replaces   bool // the disk stands in for a lost one, and has never caught up
	Copies     bool // its log was discarded: it must not lead while the log is empty
	ClusterID  string
	ElectionMs int64 // controller.quorum.election.timeout.ms
	FetchMs    int64 // controller.quorum.fetch.timeout.ms
	BackoffMs  int64 // controller.quorum.election.backoff.max.ms
	RetryMs    int64 // controller.quorum.retry.backoff.ms
	MaxBytes   int32 // controller.quorum.fetch.max.bytes
	Limits     stream.RollLimits
}

// Role is what a node is in its epoch.
type Role uint8

// The roles.
const (
	Unattached Role = iota
	Prospective
	Candidate
	Follower
	Leader
	Resigned
)

// String returns the role's word.
func (r Role) String() string {
	return [...]string{"unattached", "prospective", "candidate", "follower", "leader", "resigned"}[r]
}

// Quorum is the metadata log's replica on this node.
type Quorum struct {
	stream.Log
	RollNext bool // the next batch of Append or Accept begins a segment
	// VerifyTime is the timestamp of the log's last batch if the log may be a copy of a second cluster's, or else 0.
	VerifyTime record.UnixMillis
	// Half of GraceMs extends the fetch timeout while this node or the leader is overloaded.
	GraceMs int64

	cfg    Config
	sets   []voterSet // by rising offset; never empty
	voter  bool       // by the last of them
	random prng.Source

	role     Role
	epoch    record.Epoch
	leader   record.NodeID // of epoch, as far as known
	leaderAt Address       // where it is, as far as known
	voted    record.NodeID // in epoch
	votedFor record.UUID   // its directory
	schema   int16         // of quorum-state: the level of kraft.version
	due      int64         // when the role's time is up; never: math.MaxInt64
	granted  map[record.NodeID]bool
	rejected map[record.NodeID]bool

	version uint64 // of quorum-state, as it is to be on the disk
	stored  uint64 // as it is
	held    []held // what must wait until it is

	loaded   bool // the log is read back
	leading  bool // leader, and told so
	start    record.Offset
	hw       record.Offset
	failed   bool
	stopping bool
	abstains bool // it neither votes nor stands: see maybeVoteAgain
	ledLast  bool
	booted   int64
	member   membership

	restart      restartDelay
	epochCheck   epochCheck
	emptyServers []Address // the bootstrap servers that have responded while no epoch was known

	foreign    bool // a bootstrap server belongs to a cluster with another id
	distrusted bool // it abstains in a dynamic quorum, too: see MarkDiskOutdated

	peers   map[Key]*peer // of a leader: voters and observers
	change  *voterChange  // of a leader; nil: none is under way
	checked int64         // of a leader: when a majority was last known to fetch
	pull    pull
	asked   int          // how many nodes it has asked who leads
	probes  []Call       // pending fetches by which an observer asks who leads
	seeking bool         // a bootstrap server is being asked, beside an election
	refused bool         // what the leader sent last was not taken
	cutting bool         // the log is being cut or replaced: Reopened ends it
	below   record.Epoch // of the last record that only a snapshot has

	verified leadership // the last leader whose log is known to continue this one: see mustVerify
}

// never is a time that does not come.
const never = math.MaxInt64

// Facts are what a change asks for. The caller passes an empty one and carries it out after the call, in the order of the fields.
type Facts struct {
	Store     []byte // quorum-state to be stored, as Version; nil: none
	Version   uint64
	Ended     bool            // this node's leadership has ended: the working image goes
	Cut       bool            // the log must be cut to To: what lies there and above is not the leader's
	To        record.Offset   // of Cut
	Conflict  bool            // of Cut: the leader says that it lacks records which are committed here
	Records   []byte          // fetched from the leader: to be checked, accepted and appended
	Empty     *SnapshotID     // the log must be replaced by this snapshot
	Began     bool            // leadership began: the tail is to be applied, then LeaderChange appended
	Write     []image.Control // a leader's change of the voters: one batch to be appended, and taken
	Replaced  bool            // this node has caught up for a lost disk: the next start need not abstain
	Left      bool            // Leave has come to its end
	Stays     string          // of Left: why this node is a voter still; "": it is none
	NotJoined string          // why the leader will not make this node a voter
	Moved     bool            // the high watermark moved, or who leads
	Calls     []Call
	Replies   []Reply
}

// Call is a request to another node of the quorum. Answered ends it.
type Call struct {
	To   record.NodeID // below NoNode: a bootstrap server
	At   Address
	Body kmsg.Request
}

// Reply answers the request that came with Token.
type Reply struct {
	Token uint64
	Body  kmsg.Response
}

// SnapshotID names a snapshot: everything below End is in it; Epoch is that of the last record contained.
type SnapshotID struct {
	End   record.Offset
	Epoch record.Epoch
}

// held is a call or a reply that waits for version of quorum-state.
type held struct {
	version uint64
	call    Call
	reply   Reply
}

// Epoch returns the epoch that this node is in.
func (q *Quorum) Epoch() record.Epoch { return q.epoch }

// Role returns what it is there.
func (q *Quorum) Role() Role { return q.role }

// LeaderID returns who leads the epoch, NoNode if this node does not know.
func (q *Quorum) LeaderID() record.NodeID { return q.leader }

// Voted returns whom this node voted for in its epoch, NoNode if nobody. A leader voted for itself.
func (q *Quorum) Voted() record.NodeID {
	if q.role == Leader {
		return q.cfg.Self
	}
	return q.voted
}

// HighWatermark returns the first offset that is not committed.
func (q *Quorum) HighWatermark() record.Offset { return q.hw }

// Active reports whether records may be appended and count as this leader's.
func (q *Quorum) Active() bool { return q.leading && !q.failed && !q.stopping }

// Ready reports whether a batch of this leadership is committed: everything before it is, too, and the controller may serve.
func (q *Quorum) Ready() bool { return q.Active() && q.hw > q.start }

// Cutting reports whether the log is about to be another one: cut, or replaced by a snapshot.
func (q *Quorum) Cutting() bool { return q.cutting }

// Observer reports whether this node is no voter.
func (q *Quorum) Observer() bool { return !q.voter }

// Deadline returns when Timeout is due; never is math.MaxInt64.
func (q *Quorum) Deadline() int64 {
	at := q.due
	if q.role == Leader {
		at = min(at, q.leaderDue())
	}
	at = min(at, q.memberDue())
	if q.pull.askOthersAt > 0 {
		at = min(at, q.pull.askOthersAt)
	}
	if q.follows() && !q.pull.busy && q.Ends.Durable == q.Ends.Log {
		at = min(at, q.pull.retry)
	}
	return at
}

// Fail gives the metadata log up: its directory failed.
func (q *Quorum) Fail() { q.failed = true }

func (q *Quorum) wait(now, ms int64) { q.due = now + ms*1_000_000 }

// electionTime is drawn anew for each wait, so that voters do not all wake at once (Raft §9.3).
func (q *Quorum) electionTime() int64 {
	return q.cfg.ElectionMs + int64(q.random.N(uint64(max(q.cfg.ElectionMs, 1))))
}

func (q *Quorum) fetchTime() int64 { return q.cfg.FetchMs + q.GraceMs/2 }

// save has the state stored. What is added to facts from here on waits for it.
func (q *Quorum) save(f *Facts) {
	q.version++
	s := image.QuorumState{Version: q.schema, Leader: q.leader, Epoch: q.epoch, Voted: q.voted}
	if s.Version == 0 {
		s.Voters = q.cfg.Voters
	} else if q.voted != record.NoNode {
		s.VotedDirectory = q.votedFor
	}
	f.Store, f.Version = s.Append(nil), q.version
}

// Stored tells that quorum-state is on the disk as of a version. What waited for it leaves.
func (q *Quorum) Stored(now int64, version uint64, f *Facts) {
	q.stored = max(q.stored, version)
	n := 0
	for ; n < len(q.held) && q.held[n].version <= q.stored; n++ {
		if h := &q.held[n]; h.call.Body != nil {
			f.Calls = append(f.Calls, h.call)
		} else {
			f.Replies = append(f.Replies, h.reply)
		}
	}
	q.held = q.held[:copy(q.held, q.held[n:])]
	q.maybeBegin(now, f)
	if q.pull.retry == never { // see awaitsEpochs
		q.pull.retry = 0
	}
	q.maybeFetch(now, f)
}

// call asks a voter or the leader.
func (q *Quorum) call(f *Facts, to record.NodeID, body kmsg.Request) {
	at, _ := q.Address(to)
	q.send(f, Call{To: to, At: at, Body: body})
}

// send and reply are the only ways out: they wait for the state that they rest on.
func (q *Quorum) send(f *Facts, c Call) {
	if q.stored < q.version {
		q.held = append(q.held, held{version: q.version, call: c})
		return
	}
	f.Calls = append(f.Calls, c)
}

func (q *Quorum) reply(f *Facts, token uint64, body kmsg.Response) {
	if q.stored < q.version {
		q.held = append(q.held, held{version: q.version, reply: Reply{Token: token, Body: body}})
		return
	}
	f.Replies = append(f.Replies, Reply{Token: token, Body: body})
}

// lastEpoch is that of the log's last record; 0 of an empty one.
func (q *Quorum) lastEpoch() record.Epoch { return max(q.Epochs.Latest(), q.below, 0) }

// Append assigns offsets to a batch of metadata.
func (q *Quorum) Append(b *record.Batch) (rolled bool) {
	if !q.Active() {
		panic("invariant: metadata appended by a node that is not the active controller")
	}
	return q.Log.Append(b, q.epoch, q.rollLimits(), b.MaxTimestamp)
}

// rollLimits returns the limits for the next batch, and resets RollNext.
func (q *Quorum) rollLimits() stream.RollLimits {
	limits := q.cfg.Limits
	if q.RollNext {
		limits.Bytes, q.RollNext = 0, false
	}
	return limits
}
