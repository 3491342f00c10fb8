package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"odradek/clientlib/balance"
	"odradek/clientlib/moves"
	"odradek/internal/base/units"
)

// movesShown is the maximum number of reassignments on a page.
const movesShown = 100

func (s *session) mover() *moves.Mover { return &moves.Mover{Admin: s.admin()} }

type movesPage struct {
	Rows     []moves.Progress
	More     int
	Sum      string
	Blocked  int
	Throttle int64 // the throttle set by the CLI or a console; 0 if none
	Cordoned []cordonedRow
}

type cordonedRow struct {
	ID       int32
	Replicas int
}

func (p *movesPage) command() command { return odradek("cluster moves") }
func (p *movesPage) alarms() int      { return p.Blocked }

// Time formats the remaining time of a reassignment.
func (*movesPage) Time(p moves.Progress) string {
	if p.Seconds < 0 {
		return "–"
	}
	return formatSeconds(float64(p.Seconds))
}

func (c *Console) moves(w http.ResponseWriter, r *http.Request, s *session) error {
	survey, err := s.mover().Survey(r.Context())
	if err != nil {
		return err
	}
	all := s.watcher.Progress(r.Context(), s.mover(), survey)
	page := &movesPage{Rows: all[:min(len(all), movesShown)], More: max(0, len(all)-movesShown), Sum: moves.Sum(all),
		Throttle: survey.Throttled()}
	for i := range all {
		if all[i].Blocked {
			page.Blocked++
		}
	}
	for i := range survey.Brokers {
		if b := &survey.Brokers[i]; b.Cordoned() {
			page.Cordoned = append(page.Cordoned, cordonedRow{b.ID, len(survey.On(b.ID))})
		}
	}
	return c.show(w, r, s, "moves", "Reassignments", page)
}

func (c *Console) cancelMoves(w http.ResponseWriter, r *http.Request, s *session) error {
	survey, err := s.mover().Survey(r.Context())
	if err != nil {
		return err
	}
	_, err = s.mover().Cancel(r.Context(), survey)
	return s.finishMoveChange(w, r, "cancelled", err)
}

func (c *Console) throttleMoves(w http.ResponseWriter, r *http.Request, s *session) error {
	rate, err := moves.ReadThrottle(r.FormValue("throttle"))
	if err != nil {
		return badRequest("%v", err)
	}
	survey, err := s.mover().Survey(r.Context())
	if err == nil {
		err = s.mover().Throttle(r.Context(), survey, rate)
	}
	return s.finishMoveChange(w, r, "throttled", err)
}

// finishMoveChange completes a request that changed reassignments. It removes unused throttles and redirects to the
// list.
func (s *session) finishMoveChange(w http.ResponseWriter, r *http.Request, what string, err error) error {
	s.invalidateTopics()
	if _, tidyErr := s.mover().RemoveThrottles(r.Context()); err != nil || tidyErr != nil {
		return errors.Join(err, tidyErr)
	}
	return redirectAfterChange(w, r, "/moves", what)
}

// brokerOf surveys the cluster, and validates the broker ID in the request.
func (s *session) brokerOf(r *http.Request) (*moves.Survey, int32, error) {
	id, err := strconv.ParseInt(strings.TrimSpace(r.FormValue("broker")), 10, 32)
	if err != nil {
		return nil, 0, badRequest("no broker specified: select one on the Cluster page")
	}
	survey, err := s.mover().Survey(r.Context())
	if err != nil {
		return nil, 0, err
	}
	if err := survey.Known(int32(id)); err != nil {
		return nil, 0, &httpError{http.StatusNotFound, err.Error()}
	}
	return survey, int32(id), nil
}

func (c *Console) undrain(w http.ResponseWriter, r *http.Request, s *session) error {
	survey, id, err := s.brokerOf(r)
	if err != nil {
		return err
	}
	b, err := survey.Serving(id)
	if err != nil {
		return &httpError{http.StatusConflict, err.Error()}
	}
	_, err = s.mover().Undrain(r.Context(), survey, b, "")
	return s.finishMoveChange(w, r, "undrained", err)
}

type drainPage struct {
	*moves.Change
	Broker          int32
	Throttle, Typed string // the values of the form fields
	Wrong           string // the error message for invalid input
	rate            int64
}

func (p *drainPage) command() command {
	throttle := "off"
	if p.rate > 0 {
		throttle = p.Throttle
	}
	return odradek("broker drain", fmt.Sprint(p.Broker)).with("--throttle", throttle)
}

// Duration returns the estimated duration of the drain, or "" without a throttle.
func (p *drainPage) Duration() string {
	if p.rate == 0 {
		return ""
	}
	return fmt.Sprintf("about %s at %s/s", formatSeconds(float64(p.Takes(p.rate))), units.Size(p.rate))
}

// Listed returns the moves that fit on the page.
func (p *drainPage) Listed() []balance.Move { return p.Moves[:min(len(p.Moves), movesShown)] }

// Staying returns the unmovable replicas that fit on the page.
func (p *drainPage) Staying() []balance.Stuck { return p.Stuck[:min(len(p.Stuck), movesShown)] }

// defaultFormThrottle is the initial value in the form. A click on the button must not let the copies saturate the
// disks.
const defaultFormThrottle = "50MB"

// planDrain plans the drain that a request describes.
func (s *session) planDrain(r *http.Request) (*moves.Survey, *moves.Drain, *drainPage, error) {
	survey, id, err := s.brokerOf(r)
	if err != nil {
		return nil, nil, nil, err
	}
	page := &drainPage{Broker: id, Throttle: r.FormValue("throttle"), Typed: r.FormValue("typed")}
	if !r.Form.Has("throttle") {
		page.Throttle = defaultFormThrottle
	}
	if page.rate, err = moves.ReadThrottle(page.Throttle); err != nil {
		page.Wrong = err.Error()
	}
	d := &moves.Drain{Brokers: []int32{id}}
	page.Change, err = d.Plan(r.Context(), s.mover(), survey)
	return survey, d, page, err
}

func (c *Console) previewDrain(w http.ResponseWriter, r *http.Request, s *session) error {
	survey, _, page, err := s.planDrain(r)
	if err != nil {
		return err
	}
	if r.Form.Has("undo") {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="before-drain-%d.json"`, page.Broker))
		return json.NewEncoder(w).Encode(page.Undo(survey))
	}
	return c.show(w, r, s, "drain", fmt.Sprint("Drain broker ", page.Broker), page)
}

func (c *Console) drain(w http.ResponseWriter, r *http.Request, s *session) error {
	survey, d, page, err := s.planDrain(r)
	switch {
	case err != nil:
		return err
	case page.Wrong != "":
	case strings.TrimSpace(page.Typed) != fmt.Sprint(page.Broker):
		page.Wrong = fmt.Sprintf("the drain was not started: you typed %q, but the broker ID is %d", page.Typed,
			page.Broker)
	case page.Empty() && len(page.Stuck) > 0:
		page.Wrong = "the drain was not started: none of the replicas can be moved"
	}
	if page.Wrong != "" {
		c.render(w, r, s, http.StatusBadRequest, "drain", fmt.Sprint("Drain broker ", page.Broker), page)
		return nil
	}
	m, notice := s.mover(), "draining"
	m.Note = func(string) { notice = "draining-open" }
	if err := d.Cordon(r.Context(), m, survey); err != nil {
		return err
	}
	s.invalidateTopics()
	if err := s.mover().Apply(r.Context(), survey, page.Change, page.rate); err != nil {
		return err
	}
	s.follow(d, page.Change, page.rate)
	return redirectAfterChange(w, r, "/moves", notice)
}

// follow supervises a drain in the background until it completes or the session ends. A new drain of a broker replaces
// the previous one. If supervision ends early, the moves still complete, and the page offers to remove their throttles.
func (s *session) follow(d *moves.Drain, c *moves.Change, throttle int64) {
	ctx, cancel := context.WithCancel(context.Background())
	if earlier, ok := s.drains.Swap(d.Brokers[0], cancel); ok {
		earlier.(context.CancelFunc)()
	}
	go func() {
		defer cancel()
		_, _ = d.Follow(ctx, s.mover(), c, throttle, func([]moves.Progress) {}) // the page shows the outcome
	}()
}
