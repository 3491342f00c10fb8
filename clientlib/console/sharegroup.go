package console

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/internal/queues"
	"odradek/core/config"
)

// shareView is the part of a group's page that only share groups have.
type shareView struct {
	Partitions      []queues.Partition
	DeadLetterTopic string
	DeadLetterError string
}

func (c *Console) shareGroup(w http.ResponseWriter, r *http.Request, s *session, g *clientlib.DescribedGroup) error {
	status, err := queues.Status(r.Context(), s.admin(), g.ID)
	if err != nil {
		return err
	}
	page := &groupPage{DescribedGroup: *g, Share: &shareView{}}
	// A user without DESCRIBE_CONFIGS still gets the rest of the page.
	page.Share.DeadLetterTopic, _ = queues.Config(r.Context(), s.admin(), g.ID, config.ShareDeadLetterTopic)
	for _, p := range status[g.ID] {
		page.Lag, page.Topics = page.Lag+max(p.Lag, 0), append(page.Topics, p.Topic)
		if p.Detail != nil {
			page.Share.DeadLetterError = cmp.Or(page.Share.DeadLetterError, p.Detail.DeadLetterError)
		}
	}
	page.Topics = slices.Compact(page.Topics)
	page.Share.Partitions, page.More = few(r, status[g.ID],
		func(a, b queues.Partition) int { return cmp.Compare(b.Lag, a.Lag) })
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
	SkipCause string // of the first skipped dead letter
}

func (p *redrivePage) command() string {
	if p.To != "" {
		return "odradek group redrive " + shell(p.Group) + " --to " + shell(p.To)
	}
	return "odradek group redrive " + shell(p.Group)
}

// redrive counts a group's dead letters, or republishes them for a POST request. It stops early enough to respond.
func (c *Console) redrive(w http.ResponseWriter, r *http.Request, s *session) error {
	g, err := s.describe(r.Context(), r.FormValue("id"))
	if err != nil {
		return err
	}
	client, err := clientlib.New(s.config)
	if err != nil {
		return err
	}
	defer client.Close()
	page := &redrivePage{To: strings.TrimSpace(r.FormValue("to")), Preview: r.Method != http.MethodPost}
	run := queues.Redrive{Group: g.ID, To: page.To, DryRun: page.Preview, Until: time.Now().Add(requestTimeout / 2),
		OnSkip: func(_ *clientlib.Consumed, cause string) { page.SkipCause = cmp.Or(page.SkipCause, cause) }}
	if page.Redriven, err = run.Run(r.Context(), client, requestTimeout); errors.Is(err, queues.ErrNoDeadLetterTopic) {
		return wrong("%v", err)
	} else if err != nil {
		return err
	}
	return c.show(w, r, s, "redrive", "Redrive dead letters of "+g.ID, page)
}
