// Package balance plans where replicas should lie: a picture of a cluster goes in, moves come out.
// It is pure, and the same picture gives the same plan. Package moves takes the picture, and
// carries plans out.
//
// No plan puts two replicas of a partition on one broker, leaves a partition in fewer racks than it
// was, fills a disk beyond 85 %, or gives a replica to a broker that is fenced or cordoned.
package balance

// Cluster is what a plan is made from.
type Cluster struct {
	Brokers    []Broker
	Partitions []Partition
	// FewerRacks lets a drain leave a partition in fewer racks, where there is no other way.
	FewerRacks bool
}

// Broker is one that may have replicas. One that only partitions name counts as fenced.
type Broker struct {
	ID       int32
	Rack     string // empty: none
	Fenced   bool   // it does not serve
	Cordoned bool   // it takes no new replicas
	Dirs     []Dir  // none: nobody knows, and it has room
}

// Dir is a log directory.
type Dir struct {
	Path        string
	Total, Free int64 // bytes of its disk; Total not above 0: nobody knows, and it has room
	Cordoned    bool
	Offline     bool
}

// Partition is one partition, as it will be when the move that it is in has ended.
type Partition struct {
	Topic     string
	Partition int32
	Replicas  []int32 // the preferred leader first
	Leader    int32   // -1: none
	Bytes     int64   // of one replica
	Rate      int64   // bytes that it gets in a second
	Coming    []int32 // replicas that are being copied
	// Unsettled is a partition that moves, or lacks a replica. Only a drain touches it.
	Unsettled bool
	// Skipped is the part of Bytes that a new replica does not copy, because the object store has it. The replica
	// still grows to Bytes later.
	Skipped int64
	Remote  int64 // the size of a tiered partition's objects
}

// Plan is what should move.
type Plan struct {
	Moves         []Move  // in the order of the cluster's partitions
	Stuck         []Stuck // replicas that should move, and cannot
	Before, After []Load  // by the ids of the brokers
}

// Move gives a partition other replicas, or another order of them.
type Move struct {
	Topic     string
	Partition int32
	From, To  []int32
	Bytes     int64 // that are copied, for all new replicas together
	// Local and Remote are the partition's Bytes and Remote if it has tiered data, and otherwise 0.
	Local, Remote int64
}

// Stuck is a replica that cannot leave.
type Stuck struct {
	Topic     string
	Partition int32
	Broker    int32
	Why       Cause
}

// Cause is why a replica cannot go somewhere.
type Cause int8

// The causes. Of those of several brokers the last one counts: that broker came closest.
const (
	NoBroker Cause = iota + 1
	NoRack
	NoRoom
	NoLeader
	NoDir
)

func (c Cause) String() string {
	return [...]string{"", "every other broker already has a replica of the partition, or is fenced or cordoned",
		"the partition would span fewer racks: no broker in an unused rack can accept the replica",
		"not enough disk space: every eligible broker would be over 85% full",
		"the partition is offline: its data is on brokers that are down",
		"the broker has no other log directory that accepts replicas"}[c]
}

// Load is what a broker has.
type Load struct {
	Broker            int32
	Bytes, Rate       int64
	Replicas, Leaders int   // a partition's leader is its first replica
	In, Out           int64 // bytes that the plan has it copy, and send; 0 in Before
}

// Bytes is how much a plan copies.
func (p *Plan) Bytes() (n int64) {
	for i := range p.Moves {
		n += p.Moves[i].Bytes
	}
	return n
}

// Seconds is how long the copies take if each broker sends and takes so many bytes a second.
func (p *Plan) Seconds(throttle int64) int64 {
	var most int64
	for i := range p.After {
		most = max(most, p.After[i].In, p.After[i].Out)
	}
	return (most + throttle - 1) / throttle
}

// Even plans an even cluster. Disks over 85 % are relieved first. Then brokers get the same bytes,
// the same bytes a second, the same number of replicas and of leaders, none at the cost of what
// came before it.
func Even(c *Cluster) Plan {
	s := newState(c)
	s.relieve()
	s.even()
	return s.plan()
}

// Add plans the share of brokers that are new. Nothing is copied to any other.
func Add(c *Cluster, brokers ...int32) Plan {
	s := newState(c)
	for i := range s.nodes {
		s.nodes[i].takes = false
	}
	for _, id := range brokers {
		if at, ok := s.index[id]; ok {
			s.nodes[at].takes = s.nodes[at].open
		}
	}
	s.even()
	return s.plan()
}

func (s *state) even() {
	s.level(inBytes, s.shiftBytes)
	s.level(inRate, s.shiftRate)
	s.level(inReplicas, s.shiftReplica)
	for i := range s.nodes {
		s.nodes[i].takes = s.nodes[i].open // to lead takes no room
	}
	s.level(inLeaders, s.shiftLeader)
}
