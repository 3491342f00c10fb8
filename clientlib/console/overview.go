package console

import (
	"context"
	"net/http"

	"odradek/clientlib"
	"odradek/clientlib/lag"
)

type overviewPage struct {
	*state
	Behind   []lag.Group // that are furthest behind
	Counting bool
	In       rate   // of all topics but internal ones
	Start    string // a topic to begin with, while there is no record yet; nothing: there is one
	Create   bool   // that topic is not there yet
}

func (p *overviewPage) command() command { return odradek("cluster health") }

// alarms is how many things are wrong, for the title of the page: it is seen in a tab.
func (p *overviewPage) alarms() int { return p.Count() }

// behindMax is how many groups the overview names.
const behindMax = 10

// startMax is how many partitions a cluster may have to be looked at for its first record.
const startMax = 50

// start names a topic for the first record, and whether it has to be made. A cluster that has records needs none.
func (s *session) start(ctx context.Context, topics []clientlib.Topic) (name string, create bool) {
	var parts []clientlib.TopicPartition
	for i := range topics {
		if topics[i].Internal {
			continue
		}
		all := partitionsOf(&topics[i])
		if readable, _ := led(&topics[i], all); len(readable) < len(all) { // there may be records
			return "", false
		}
		if parts = append(parts, all...); len(parts) > startMax {
			return "", false
		}
	}
	if len(parts) == 0 {
		return "greetings", true
	}
	ctx, cancel := context.WithTimeout(ctx, measurePatience)
	defer cancel()
	list, err := s.admin().Impatient(measurePatience).Offsets(ctx, clientlib.OffsetLatest, false, parts...)
	if err != nil {
		return "", false
	}
	for _, end := range list {
		if end.Offset > 0 {
			return "", false
		}
	}
	return parts[0].Topic, false
}

func (c *Console) overview(w http.ResponseWriter, r *http.Request, s *session) error {
	found, err := s.cluster(r.Context())
	if err != nil {
		return err
	}
	s.watch()
	var names []string
	for i := range found.Topics {
		if !found.Topics[i].Internal {
			names = append(names, found.Topics[i].Name)
		}
	}
	groups, at := s.knownLags()
	page := &overviewPage{state: found, Counting: at.IsZero(), In: s.rates.of(names...)}
	page.Start, page.Create = s.start(r.Context(), found.Topics)
	for _, g := range lag.Busiest(groups) {
		if g.Lag > 0 && len(page.Behind) < behindMax {
			page.Behind = append(page.Behind, g)
		}
	}
	return c.show(w, r, s, "overview", "Overview", page)
}
