package console

import (
	"errors"
	"net/http"
	"time"

	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/internal/services/mirroring"
	"odradek/internal/services/mirroring/host"
)

type mirrorsPage struct {
	Unsupported bool
	Mirrors     []mirrorRow
	Search      string
	Rows        []mirroredRow
	paging
}

type mirrorRow struct {
	*mirroring.Status
	Point time.Time // zero: none
}

type mirroredRow struct {
	*mirroring.TopicStatus
	Mirror string
	Point  time.Time
}

func (p *mirrorsPage) command() command { return odradek("mirror status") }

func pointTime(t *record.UnixMillis) time.Time {
	if t == nil {
		return time.Time{}
	}
	return time.UnixMilli(int64(*t))
}

func (c *Console) mirrors(w http.ResponseWriter, r *http.Request, s *session) error {
	all, err := host.Describe(r.Context(), s.client, "", brokerTimeout)
	page := &mirrorsPage{Unsupported: errors.Is(err, proto.ErrUnsupported), Search: field(r.URL.Query(), "q")}
	if err != nil && !page.Unsupported {
		return err
	}
	for _, m := range all {
		page.Mirrors = append(page.Mirrors, mirrorRow{m, pointTime(m.RecoveryPoint)})
	}
	for _, problems := range []bool{true, false} { // topics with a problem come first
		for _, m := range all {
			for i := range m.Topics {
				if t := &m.Topics[i]; (t.Reason != "") == problems && containsFold(t.Name, page.Search) {
					page.Rows = append(page.Rows, mirroredRow{t, m.Name, pointTime(t.RecoveryPoint)})
				}
			}
		}
	}
	page.Rows, page.paging = paginate(r, page.Rows)
	return c.show(w, r, s, "mirrors", "Mirrors", page)
}
