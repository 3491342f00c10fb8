package shards

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/mask"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/record"
	"odradek/core/request"
)

// kinds defines the behavior of each kind of coordinator. config.Coordinators defines the internal topics.
var kinds = [len(config.Coordinators)]*coordinatorKind{
	config.GroupCoordinator:       &groupKind,
	config.TransactionCoordinator: &transactionKind,
	config.ShareCoordinator:       &shareKind,
}

// coordinatorKind holds the settings and hooks that differ between the kinds of coordinators.
type coordinatorKind struct {
	newMachine func(*Host) coordinator.Machine
	example    coordinator.Machine // a zero state machine, so that a recorded state can be restored
	diskFloor  int64               // free bytes below which a coordinator stops appending

	ownerLogKey string // the log key for a group ID or transactional ID
	waiting     string // describes pending requests in Waits

	// Each pair of fields holds a log event and the text that describes its consequence.
	damaged    contract.NoteKind // part of the log is lost
	lost       string
	unreadable contract.NoteKind // the log cannot be replayed
	unserved   string
	notCreated contract.NoteKind // the topic cannot be created
	noService  string

	// The remaining fields are optional.

	// watchesTopics makes the Host report deleted topics to Machine.TopicChanged.
	watchesTopics bool
	// intercept may take over a request before it is routed, and reports whether it did. It then responds to the
	// request or passes it to routeRequest, now or later.
	intercept func(*Host, *contract.Request) bool
	// precheck returns a response that does not depend on any coordinator, or nil.
	precheck func(*Host, kmsg.Request) kmsg.Response
	// disabled reports whether a request's protocol is disabled on this cluster. It is called only for a request that
	// reaches no coordinator.
	disabled func(*Host, *request.Route) bool
	// nextProducerID returns the value of In.NextID.
	nextProducerID func(*Host, *Shard) record.ProducerID
	// send delivers a Call, and later queues a shardEvent with its response. It is required if the
	// state machine sends requests.
	send func(*Host, *Shard, *coordinator.Call)
	// onEnd runs when the node stops leading a coordinator or reloads it.
	onEnd func(*Host, *Shard)
	// commitMs returns how long a response waits for its commit. The default is offsets.commit.timeout.ms.
	commitMs func(*config.Node) int64
	// owner converts a request's routing key to the coordinator.Owner of its records, if the two differ.
	owner func(name string) string
	// masks returns the rules that keep the state machine's secrets out of a recorded state.
	masks func(*mask.Masks) []mask.Rule
}

func (k *coordinatorKind) ownerOf(name string) string {
	if k.owner == nil {
		return name
	}
	return k.owner(name)
}

func (k *coordinatorKind) commitTimeoutMs(n *config.Node) int64 {
	if k.commitMs == nil {
		return n.Groups.CommitMs
	}
	return k.commitMs(n)
}
