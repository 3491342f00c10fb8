package console

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/internal/admin/queues"
)

// shareView is the part of a group's page that only share groups have.
type shareView struct {
	Partitions      []queues.Partition
	DeadLetters     *deadLetters
	DeadLetterError string
	Pending, Lost   int64 // dead letters that the leaders have not written yet, or have dropped

	written map[clientlib.LogPosition]time.Time // the timestamps of the oldest unfinished records
}

func oldestOf(p queues.Partition) clientlib.LogPosition {
	return clientlib.LogPosition{TopicPartition: p.TopicPartition, Offset: p.StartOffset}
}

// Age returns the age in seconds of a partition's oldest unfinished record, or -1 if it is unknown.
func (v *shareView) Age(p queues.Partition) float64 {
	if at, known := v.written[oldestOf(p)]; known {
		return max(time.Since(at).Seconds(), 0)
	}
	return p.AgeSeconds()
}

// readShareAges reads the oldest unfinished record of each partition whose leader has not reported its age. A leader
// knows the age only after it has served a fetch of the group.
func (s *session) readShareAges(ctx context.Context, v *shareView) {
	var unknown []clientlib.LogPosition
	for _, p := range v.Partitions {
		if p.Lag > 0 && p.StartOffset >= 0 && p.AgeSeconds() < 0 {
			unknown = append(unknown, oldestOf(p))
		}
	}
	if len(unknown) > 0 {
		ctx, cancel := s.admin().WithTimeout(ctx, brokerTimeout)
		defer cancel()
		v.written, _ = s.admin().Impatient(measureTimeout).RecordTimes(ctx, unknown...) // needs READ on the topic
	}
}

func (c *Console) shareGroup(w http.ResponseWriter, r *http.Request, s *session, g *clientlib.DescribedGroup) error {
	status, err := queues.Status(r.Context(), s.admin(), g.ID)
	if err != nil {
		return err
	}
	page := &groupPage{DescribedGroup: *g, Share: &shareView{DeadLetters: s.deadLettersOf(r.Context(), g.ID)}}
	for _, p := range status[g.ID] {
		page.Lag, page.Topics = page.Lag+max(p.Lag, 0), append(page.Topics, p.Topic)
		page.Partly = page.Partly || p.Lag < 0 && p.StartOffset >= 0
		if p.Detail != nil {
			page.Share.DeadLetterError = cmp.Or(page.Share.DeadLetterError, p.Detail.DeadLetterError)
			page.Share.Pending += p.Detail.DeadLettersPending
			page.Share.Lost += p.Detail.DeadLettersLost
		}
	}
	page.Topics = slices.Compact(page.Topics)
	page.Share.Partitions, page.More = worstFirst(r, status[g.ID],
		func(a, b queues.Partition) int { return cmp.Compare(b.Lag, a.Lag) })
	s.readShareAges(r.Context(), page.Share)
	return c.show(w, r, s, "group", "Group "+g.ID, page)
}

func (s *session) offsetsOf(g *clientlib.DescribedGroup) queues.Offsets {
	return queues.Offsets{Admin: s.admin(), Group: g.ID, Share: g.Type == clientlib.ShareGroupType}
}

// Origin returns the source of a dead letter, and nil for other records.
func (p *recordPage) Origin() *queues.Origin { return queues.OriginOf(p.Consumed) }

type redrivePage struct {
	queues.Redriven
	To        string
	Preview   bool
	SkipCause string // why the first skipped dead letter was skipped
}

func (p *redrivePage) command() command {
	return odradek("group redrive", p.Group).withValue("--to", p.To)
}

// redrive counts a group's dead letters, or republishes them for a POST request. It stops before the request times out.
func (c *Console) redrive(w http.ResponseWriter, r *http.Request, s *session) error {
	g, err := s.describe(r.Context(), r.FormValue("id"))
	if err != nil {
		return err
	}
	client, err := s.newClient(r.Context())
	if err != nil {
		return err
	}
	defer client.Close()
	page := &redrivePage{To: strings.TrimSpace(r.FormValue("to")), Preview: r.Method != http.MethodPost}
	run := queues.Redrive{Group: g.ID, To: page.To, DryRun: page.Preview, Until: time.Now().Add(requestTimeout / 2),
		OnSkip: func(_ *clientlib.Consumed, cause string) { page.SkipCause = cmp.Or(page.SkipCause, cause) }}
	if page.Redriven, err = run.Run(r.Context(), client, requestTimeout); errors.Is(err, queues.ErrNoDeadLetterTopic) {
		return badRequest("%v", err)
	} else if err != nil {
		return err
	}
	return c.show(w, r, s, "redrive", "Redrive dead letters of "+g.ID, page)
}
