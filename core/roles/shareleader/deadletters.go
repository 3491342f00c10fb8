package shareleader

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/lifecycle"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/share"
)

const (
	maxDeadLetterRanges  = 1024 // the limit on offset ranges in one batch
	maxDeadLetterBatches = 8    // the limit on batches that one group holds in memory
	slotRetryDelay       = 20 * millisecond
	produceTimeoutMs     = 5000
	blockedAfter         = 30_000 * millisecond // how long transient errors last before they are reported
	warningInterval      = 60_000 * millisecond
	lossReportDuration   = 24 * 3_600_000 * millisecond

	enableKey = "errors.deadletterqueue.group.enable"
)

// deadLetterState is a queue's progress in writing records to the dead-letter topic (KIP-1191). A disk job builds one
// batch, and the broker produces it with acks=all. Only then does the broker archive the source records.
type deadLetterState struct {
	active           bool
	ranges           []share.DeadRange
	deadLetterTarget deadLetterTarget
	job              contract.JobID
	batch            *contract.DeadLetterBatch
	retry            backoff

	blocked      string // why dead letters cannot be written, or "" if they can
	lost         int64
	lostAt       int64
	lostBecause  string
	nextWarnings [2]int64 // the earliest times of the next warnings about lost and blocked dead letters
}

// deadLetterTarget is a partition of a dead-letter topic.
type deadLetterTarget struct {
	topic     string
	id        record.UUID
	partition int32
	maxBytes  int32
	compacted bool
}

// deadLetterError is an error that prevents dead letters from being written.
type deadLetterError struct {
	reason        string
	misconfigured bool // the error persists until an operator changes the configuration
}

func transient(format string, args ...any) *deadLetterError {
	return &deadLetterError{reason: fmt.Sprintf(format, args...)}
}

func misconfigured(format string, args ...any) *deadLetterError {
	return &deadLetterError{fmt.Sprintf(format, args...), true}
}

// advanceDeadLetters starts the next batch of dead letters, and returns when to call it again.
func (h *Host) advanceDeadLetters(q *queue) (due int64) {
	l, g := &q.deadLetters, q.group
	if l.active || q.records == nil {
		return share.Never
	}
	if h.now() < l.retry.until {
		return l.retry.until
	}
	if l.ranges = q.records.DeadRanges(h.Config.Limits.Of(maxDeadLetterRanges)); len(l.ranges) == 0 {
		l.blocked, l.retry = "", backoff{}
		return share.Never
	}
	if g.config.DeadLetterTopic == "" { // the group's dead-letter topic is no longer configured
		h.archiveSourceRecords(q, math.MaxInt64)
		return share.Never
	}
	if o := h.findTarget(q); o != nil {
		h.onDeadLettersFailed(q, o)
		return share.Never
	}
	if g.deadLetterBatches >= h.Config.Limits.Of(maxDeadLetterBatches) {
		return h.now() + slotRetryDelay
	}
	job := &contract.DeadLetters{Group: g.name, Topic: q.rep.Topic, LogStart: q.rep.LogStart(),
		Copy: g.config.DeadLetterCopy, MaxBytes: l.deadLetterTarget.maxBytes, Timestamp: h.Now.Wall}
	for _, r := range l.ranges {
		job.Ranges = append(job.Ranges,
			contract.DeadLetterRange{First: r.First, Next: r.Next, Count: r.Count, Message: r.Message()})
	}
	letters := contract.Job{Kind: contract.JobDeadLetters, DeadLetters: job}
	if h.prepareRemoteCopy(q, &letters) {
		g.deadLetterBatches++
		l.active, l.job = true, h.startJob(q, letters)
	}
	return share.Never
}

// findTarget validates the group's dead-letter topic, and chooses the queue's partition in it.
func (h *Host) findTarget(q *queue) *deadLetterError {
	name, node := q.group.config.DeadLetterTopic, h.NodeConfig()
	t, exists := h.Committed.Topic(name)
	switch {
	case !strings.HasPrefix(name, node.DeadLetterPrefix):
		return misconfigured("dead-letter topic %q does not begin with %q: change %s of the group, or "+
			"errors.deadletterqueue.topic.name.prefix of the brokers", name, node.DeadLetterPrefix,
			config.ShareDeadLetterTopic)
	case !exists && node.DeadLetterAutoCreate:
		h.createTopic(q.group)
		return transient("the broker cannot create dead-letter topic %q (%s): create it with %s=true", name,
			cmp.Or(q.group.createError, "no response from the controller"), enableKey)
	case !exists || len(t.Partitions) == 0:
		return misconfigured("dead-letter topic %q does not exist: create it with %s=true", name, enableKey)
	}
	c, _ := config.StoredTopic(node, config.Entries(h.Committed, image.ResourceTopic, name))
	if !c.DeadLetters {
		return misconfigured("topic %q does not accept dead letters: set %s=true on it", name, enableKey)
	}
	if c.Policy.Schemas.Enabled() {
		return misconfigured("dead-letter topic %q validates schemas: turn off schema validation for it", name)
	}
	q.deadLetters.deadLetterTarget = deadLetterTarget{name, t.ID, q.id.Partition % int32(len(t.Partitions)),
		c.Policy.MaxMessageBytes,
		c.Policy.Compacted}
	if _, ok := h.targetLeader(q); !ok {
		return q.deadLetters.deadLetterTarget.produceError(errcode.LeaderNotAvailable)
	}
	return nil
}

func (h *Host) targetLeader(q *queue) (record.NodeID, bool) {
	return h.ReachableLeader(q.deadLetters.deadLetterTarget.topic, q.deadLetters.deadLetterTarget.partition)
}

// produceError converts the error code of a Produce request to a deadLetterError with a message for operators.
func (t *deadLetterTarget) produceError(code errcode.Code) *deadLetterError {
	switch code {
	case errcode.TopicAuthorizationFailed:
		return misconfigured("the broker may not write to dead-letter topic %q: grant WRITE on it to the "+
			"brokers' principal", t.topic)
	case errcode.InvalidRecord:
		return misconfigured("dead-letter topic %q rejects records without a key: set cleanup.policy=delete on it",
			t.topic)
	}
	return transient("writing to partition %d of dead-letter topic %q fails with %v: check that partition with "+
		"odradek topic describe", t.partition, t.topic, code)
}

func (h *Host) createTopic(g *group) {
	if g.creating {
		return
	}
	t := kmsg.CreateTopicsRequestTopic{Topic: g.config.DeadLetterTopic,
		Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: enableKey, Value: kmsg.StringPtr("true")}}}
	t.NumPartitions, t.ReplicationFactor = h.Config.MadeByUse()
	req := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: lifecycle.AutoCreateTimeoutMs,
		Topics: []kmsg.CreateTopicsRequestTopic{t}}
	g.creating = true
	then := env.Continuation{Kind: env.ForwardDeadLetterTopic, Whose: g.name}
	if ended, resp := h.lifecycle.Send(nil, req, lifecycle.AutoCreateTimeoutMs, then); ended != nil {
		h.OnTopicCreated(g.name, resp)
	}
}

// OnTopicCreated handles the controller's response to the creation of a group's dead-letter topic.
func (h *Host) OnTopicCreated(group string, resp kmsg.Response) {
	if g := h.groups[group]; g != nil {
		g.creating, g.createError = false, ""
		if r, ok := resp.(*kmsg.CreateTopicsResponse); ok && len(r.Topics) == 1 {
			g.createError = errcode.Code(r.Topics[0].ErrorCode).String()
		}
	}
}

func (h *Host) onDeadLettersBuilt(q *queue, b *contract.DeadLetterBatch) {
	l := &q.deadLetters
	if l.job = 0; b.Err == errcode.None {
		l.batch = b
	}
	switch to, reachable := h.targetLeader(q); {
	case b.Err == errcode.MessageTooLarge:
		h.onDeadLettersFailed(q, misconfigured("the headers of a dead letter exceed max.message.bytes=%d of topic %q: "+
			"raise that limit", l.deadLetterTarget.maxBytes, l.deadLetterTarget.topic))
	case b.Err != errcode.None:
		h.onDeadLettersFailed(q, transient("the broker cannot read the source records (%v): check its disks", b.Err))
	case b.Records == 0:
		h.archiveSourceRecords(q, b.Next)
	case b.Keyless && l.deadLetterTarget.compacted:
		h.onDeadLettersFailed(q, l.deadLetterTarget.produceError(errcode.InvalidRecord))
	case !reachable:
		h.onDeadLettersFailed(q, l.deadLetterTarget.produceError(errcode.LeaderNotAvailable))
	default:
		h.deadLetterCalls.Add(to, q)
	}
}

func (h *Host) deadLetterCallOptions() *env.Bundled[*queue] {
	return &env.Bundled[*queue]{Kind: env.CallDeadLetters, Lane: contract.LaneDeadLetters, Pack: buildProduceRequest,
		Done: h.handleProduceResponse, Recipient: h.targetLeader, Together: func(_, _ *queue) bool { return false }}
}

func buildProduceRequest(queues []*queue) (kmsg.Request, int) {
	l := &queues[0].deadLetters
	return &kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: produceTimeoutMs,
		Topics: []kmsg.ProduceRequestTopic{{Topic: l.deadLetterTarget.topic, TopicID: l.deadLetterTarget.id,
			Partitions: []kmsg.ProduceRequestTopicPartition{
				{Partition: l.deadLetterTarget.partition, Records: l.batch.Data}}}}}, 1
}

// OnProduced handles the Produce response for a batch of dead letters. The response is nil if the request failed.
func (h *Host) OnProduced(bundle uint64, resp kmsg.Response) {
	env.EndBundle(h.Env, &h.deadLetterCalls, h.deadLetterCallOptions(), bundle, resp)
}

func (h *Host) handleProduceResponse(queues []*queue, resp kmsg.Response) {
	code := errcode.NetworkException
	if r, ok := resp.(*kmsg.ProduceResponse); ok && len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
		code = errcode.Code(r.Topics[0].Partitions[0].ErrorCode)
	}
	for _, q := range queues {
		h.isolatePanics(q.group, func() {
			h.stats.LetterRequests++
			switch b := q.deadLetters.batch; {
			case !h.checkLeadership(q):
			case code != errcode.None:
				h.stats.FailedLetterRequests++
				h.onDeadLettersFailed(q, q.deadLetters.deadLetterTarget.produceError(code))
			default:
				h.stats.LettersWritten += int64(b.Records - b.Uncopied)
				h.stats.LettersUncopied += int64(b.Uncopied)
				h.archiveSourceRecords(q, b.Next)
			}
		})
	}
}

// releaseDeadLetterSlot ends the queue's current batch, so that it no longer counts against maxDeadLetterBatches.
func (q *queue) releaseDeadLetterSlot() {
	if q.deadLetters.active {
		q.deadLetters.active = false
		q.group.deadLetterBatches--
	}
}

// archiveSourceRecords archives the current attempt's records below next, and returns their number.
func (h *Host) archiveSourceRecords(q *queue, next record.Offset) (n int64) {
	l := &q.deadLetters
	for _, r := range l.ranges {
		if r.Next = min(r.Next, next); r.Len() > 0 {
			q.records.Archive(r.Range)
			n += r.Len()
		}
	}
	q.releaseDeadLetterSlot()
	l.ranges, l.batch, l.blocked, l.retry = nil, nil, "", backoff{}
	h.wake(q)
	return n
}

// onDeadLettersFailed schedules a retry. If the cause is a misconfiguration, it instead archives the records without
// writing dead letters, as Kafka does, unless the group requires dead letters.
func (h *Host) onDeadLettersFailed(q *queue, o *deadLetterError) {
	l := &q.deadLetters
	if h.configure(q.group); o.misconfigured && !q.group.config.DeadLetterRequired {
		next := record.Offset(math.MaxInt64)
		if l.batch != nil {
			next = l.batch.Next
		}
		n := h.archiveSourceRecords(q, next)
		l.lost, l.lostAt, l.lostBecause = l.recentlyLost(h.now())+n, h.now(), o.reason
		h.stats.LettersLost += n
		h.warn(q, contract.NoteDeadLettersLost, o, &l.nextWarnings[0])
		return
	}
	q.releaseDeadLetterSlot()
	l.batch = nil
	if l.retry.fail(h.now()); o.misconfigured || h.now()-l.retry.since >= blockedAfter {
		l.blocked = o.reason
		h.warn(q, contract.NoteDeadLettersBlocked, o, &l.nextWarnings[1])
	}
	h.wake(q)
}

func (l *deadLetterState) recentlyLost(now int64) int64 {
	if now-l.lostAt > lossReportDuration {
		return 0
	}
	return l.lost
}

func (h *Host) warn(q *queue, kind contract.NoteKind, o *deadLetterError, next *int64) {
	if h.now() >= *next {
		*next = h.now() + warningInterval
		h.Note(kind, env.Text("group", q.group.name), env.Text("topic", q.rep.Topic),
			env.Number("partition", q.id.Partition), env.Text("reason", o.reason))
	}
}
