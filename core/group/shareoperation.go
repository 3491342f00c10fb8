package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/request"
)

const (
	maxShareOperations = 1000   // in progress on one shard
	shareClientMs      = 10_000 // for which a client's request retries
	sharePartialMs     = 3_000  // after which the initialized partitions no longer wait for the others
	shareRetryLeastMs  = 20
	shareRetryMostMs   = 1_000
	tasksPerCall       = 200
)

// shareOperation sends one kind of request about partitions of a group to other brokers. It works in rounds: each
// round calls the brokers for the unfinished tasks and waits for all responses.
type shareOperation struct {
	id     uint64 // of its timer, its calls and its commit notification
	group  string
	step   shareStep
	tasks  []shareTask  // sorted by place
	client *shareClient // nil for the initialization of subscribed partitions
	began  int64
	calls  int // without a response

	// Only operations that change state have these fields.
	uncommitted bool // the intent
	stateEpoch  int32
	fence       coordinator.Fence
}

// shareTask is the work for one partition.
type shareTask struct {
	place
	code        errcode.Code // of the last attempt
	start, end  int64
	completed   int32
	leaderEpoch int32
}

// shareClient is a request that waits for operations. A request for several groups runs them one after another.
type shareClient struct {
	token    uint64
	request  kmsg.Request
	response kmsg.Response
	deadline int64
	at       int // the index of the current group
}

func newShareClient(in *coordinator.In, token uint64, q kmsg.Request, resp kmsg.Response) *shareClient {
	return &shareClient{token: token, request: q, response: resp, deadline: in.Mono + shareClientMs*millisecond}
}

func newShareOperation(group string, step shareStep, set []place, client *shareClient) *shareOperation {
	op := &shareOperation{group: group, step: step, client: client, tasks: make([]shareTask, len(set))}
	for i, p := range set {
		op.tasks[i] = shareTask{place: p, code: errcode.CoordinatorNotAvailable, start: -1, end: -1}
	}
	return op
}

func (op *shareOperation) task(topic record.UUID, partition int32) *shareTask {
	i, found := slices.BinarySearchFunc(op.tasks, place{topic, partition}, func(t shareTask, p place) int {
		return comparePlaces(t.place, p)
	})
	if !found {
		return nil
	}
	return &op.tasks[i]
}

// pending reports whether another attempt can succeed. A broker may not know a new topic yet.
func (t shareTask) pending() bool {
	switch t.code {
	case errcode.CoordinatorNotAvailable, errcode.CoordinatorLoadInProgress, errcode.NotCoordinator,
		errcode.UnknownTopicOrPartition, errcode.NotLeaderOrFollower, errcode.LeaderNotAvailable,
		errcode.OffsetNotAvailable, errcode.RequestTimedOut, errcode.KafkaStorageError:
		return true
	}
	return false
}

// shareBusy makes clients retry at the same coordinator.
func shareBusy() *refusal {
	return reject(errcode.CoordinatorLoadInProgress, "The coordinator is waiting for share coordinators. Retry.")
}

func (s *Shard) addShareOperation(in *coordinator.In, op *shareOperation) {
	s.timerID++
	op.id, op.began = s.timerID, in.Mono
	s.operations[op.id] = op
}

// changeShareState writes the intent of an operation. The operation starts when that write is committed.
func (s *Shard) changeShareState(in *coordinator.In, op *shareOperation, out *coordinator.Out,
	intent ...coordinator.Pair) *refusal {
	if len(s.operations) >= maxShareOperations {
		return shareBusy()
	}
	if why := writeBatch(in, op.group, out, intent...); why != nil {
		return why
	}
	s.addShareOperation(in, op)
	out.Writes[len(out.Writes)-1].Notify = op.id
	sg := s.groups[op.group].shared
	sg.operation, sg.unusedEpoch, op.stateEpoch = op, 0, sg.epoch
	if t, ok := in.Image.Topic(config.GroupsTopic); ok {
		op.fence = coordinator.Fence{Topic: t.ID, Epoch: in.Epoch, Offset: out.Next()}
	}
	op.uncommitted = true
	s.setTimer(op.id, in.Mono+shareClientMs*millisecond, out)
	return nil
}

// Committed starts the operation whose intent is committed.
func (s *Shard) Committed(in *coordinator.In, id uint64, out *coordinator.Out) {
	if op := s.operations[id]; op != nil {
		op.uncommitted = false
		s.setTimer(op.id, 0, out)
		s.shareRound(in, op, out)
	}
}

// shareRound starts a round. It ends an operation that has nothing left to do, or whose intent was not committed in
// time.
func (s *Shard) shareRound(in *coordinator.In, op *shareOperation, out *coordinator.Out) {
	in.Whose = op.group
	if !op.uncommitted {
		op.send(in.Image, out)
	}
	if op.calls == 0 {
		s.endShareOperation(in, op, out)
	}
}

// Answered handles a response. After the last one of an attempt, it ends the operation or schedules a retry.
func (s *Shard) Answered(in *coordinator.In, id uint64, resp kmsg.Response, out *coordinator.Out) {
	if _, creates := s.creations[id]; creates {
		s.internalTopicsCreated(in, id, resp)
		return
	}
	op := s.operations[id]
	in.Whose = op.group
	op.receive(in.Image, resp)
	if op.calls--; op.calls > 0 {
		return
	}
	if !slices.ContainsFunc(op.tasks, shareTask.pending) || s.outOfTime(in, op) {
		s.endShareOperation(in, op, out)
		return
	}
	pause := min(max((in.Mono-op.began)/4, shareRetryLeastMs*millisecond), shareRetryMostMs*millisecond)
	s.setTimer(op.id, in.Mono+pause, out)
}

func (s *Shard) outOfTime(in *coordinator.In, op *shareOperation) bool {
	if op.client != nil {
		return in.Mono >= op.client.deadline
	}
	ms := (in.Mono - op.began) / millisecond
	return len(s.groups[op.group].shared.members) == 0 || ms >= in.Config.Shares.InitializeRetryMs ||
		ms >= sharePartialMs && slices.ContainsFunc(op.tasks, func(t shareTask) bool { return t.code == errcode.None })
}

func (s *Shard) endShareOperation(in *coordinator.In, op *shareOperation, out *coordinator.Out) {
	delete(s.operations, op.id)
	if op.step == initializeState || op.step == deleteState {
		s.groups[op.group].shared.operation = nil
	}
	if op.client == nil {
		s.shareInitialized(in, op, out)
		return
	}
	switch resp := op.client.response.(type) {
	case *kmsg.AlterShareGroupOffsetsResponse:
		s.shareOffsetsAltered(in, op, resp, out)
	case *kmsg.DeleteShareGroupOffsetsResponse:
		s.shareOffsetsDeleted(in, op, resp, out)
	case *kmsg.DeleteGroupsResponse:
		s.shareGroupDeleted(in, op, resp, out)
	case *kmsg.DescribeShareGroupOffsetsResponse:
		s.shareOffsetsRead(in, op, resp, out)
	}
}

// resignShareOperations sends the waiting clients to the next coordinator.
func (s *Shard) resignShareOperations(out *coordinator.Out) {
	var ids []uint64
	for id := range s.operations { // any order: sorted below
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for _, id := range ids {
		if c := s.operations[id].client; c != nil {
			reply(out, c.token, coordinator.NoWait, request.CoordinatorError(c.request, errcode.NotCoordinator))
		}
	}
}
