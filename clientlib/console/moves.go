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
	"odradek/clientlib/units"
)

// movesShown is how many moves a page lists.
const movesShown = 100

func (s *session) mover() *moves.Mover { return &moves.Mover{Admin: s.admin()} }

type movesPage struct {
	Rows     []moves.Progress
	More     int
	Sum      string
	Blocked  int
	Throttle int64 // that a command or a console has set; 0: none
	Cordoned []cordonedRow
}

type cordonedRow struct {
	ID       int32
	Replicas int
}

func (p *movesPage) command() command { return odradek("cluster moves") }
func (p *movesPage) alarms() int      { return p.Blocked }

// Time is what is left of a move.
func (*movesPage) Time(p moves.Progress) string {
	if p.Seconds < 0 {
		return "–"
	}
	return wait(float64(p.Seconds))
}

func (c *Console) moves(w http.ResponseWriter, r *http.Request, s *session) error {
	look, err := s.mover().Look(r.Context())
	if err != nil {
		return err
	}
	all := s.watcher.Progress(r.Context(), s.mover(), look)
	page := &movesPage{Rows: all[:min(len(all), movesShown)], More: max(0, len(all)-movesShown), Sum: moves.Sum(all),
		Throttle: look.Throttled()}
	for i := range all {
		if all[i].Blocked {
			page.Blocked++
		}
	}
	for i := range look.Brokers {
		if b := &look.Brokers[i]; b.Cordoned() {
			page.Cordoned = append(page.Cordoned, cordonedRow{b.ID, len(look.On(b.ID))})
		}
	}
	return c.show(w, r, s, "moves", "Reassignments", page)
}

func (c *Console) cancelMoves(w http.ResponseWriter, r *http.Request, s *session) error {
	look, err := s.mover().Look(r.Context())
	if err != nil {
		return err
	}
	_, err = s.mover().Cancel(r.Context(), look)
	return s.moved(w, r, "cancelled", err)
}

func (c *Console) throttleMoves(w http.ResponseWriter, r *http.Request, s *session) error {
	rate, err := moves.ReadThrottle(r.FormValue("throttle"))
	if err != nil {
		return wrong("%v", err)
	}
	look, err := s.mover().Look(r.Context())
	if err == nil {
		err = s.mover().Throttle(r.Context(), look, rate)
	}
	return s.moved(w, r, "throttled", err)
}

// moved ends a request that has changed moves.
func (s *session) moved(w http.ResponseWriter, r *http.Request, what string, err error) error {
	s.changed()
	if _, left := s.mover().Tidy(r.Context()); err != nil || left != nil {
		return errors.Join(err, left)
	}
	return back(w, r, "/moves", what)
}

// brokerOf looks at the cluster, and finds the broker that a request is about.
func (s *session) brokerOf(r *http.Request) (*moves.Survey, int32, error) {
	id, err := strconv.ParseInt(strings.TrimSpace(r.FormValue("broker")), 10, 32)
	if err != nil {
		return nil, 0, wrong("no broker specified: select one on the Cluster page")
	}
	look, err := s.mover().Look(r.Context())
	if err != nil {
		return nil, 0, err
	}
	if err := look.Known(int32(id)); err != nil {
		return nil, 0, &problem{http.StatusNotFound, err.Error()}
	}
	return look, int32(id), nil
}

func (c *Console) undrain(w http.ResponseWriter, r *http.Request, s *session) error {
	look, id, err := s.brokerOf(r)
	if err != nil {
		return err
	}
	b, err := look.Serving(id)
	if err != nil {
		return &problem{http.StatusConflict, err.Error()}
	}
	_, err = s.mover().Undrain(r.Context(), look, b, "")
	return s.moved(w, r, "undrained", err)
}

type drainPage struct {
	*moves.Change
	Broker          int32
	Throttle, Typed string // as they were typed
	Wrong           string // what is wrong with them
	rate            int64
}

func (p *drainPage) command() command {
	throttle := "off"
	if p.rate > 0 {
		throttle = p.Throttle
	}
	return odradek("broker drain", fmt.Sprint(p.Broker)).with("--throttle", throttle)
}

// Duration says how long the copies take; nothing: nobody knows.
func (p *drainPage) Duration() string {
	if p.rate == 0 {
		return ""
	}
	return fmt.Sprintf("about %s at %s/s", wait(float64(p.Takes(p.rate))), units.Size(p.rate))
}

// Listed are the moves that the page has room for.
func (p *drainPage) Listed() []balance.Move { return p.Moves[:min(len(p.Moves), movesShown)] }

// Staying are the replicas that cannot move, as far as the page has room.
func (p *drainPage) Staying() []balance.Stuck { return p.Stuck[:min(len(p.Stuck), movesShown)] }

// offeredThrottle stands in the form at first: a button must not let copies take all that disks
// give.
const offeredThrottle = "50MB"

// planDrain makes the plan that a request is about.
func (s *session) planDrain(r *http.Request) (*moves.Survey, *moves.Drain, *drainPage, error) {
	look, id, err := s.brokerOf(r)
	if err != nil {
		return nil, nil, nil, err
	}
	page := &drainPage{Broker: id, Throttle: r.FormValue("throttle"), Typed: r.FormValue("typed")}
	if !r.Form.Has("throttle") {
		page.Throttle = offeredThrottle
	}
	if page.rate, err = moves.ReadThrottle(page.Throttle); err != nil {
		page.Wrong = err.Error()
	}
	d := &moves.Drain{Brokers: []int32{id}}
	page.Change, err = d.Plan(r.Context(), s.mover(), look)
	return look, d, page, err
}

func (c *Console) previewDrain(w http.ResponseWriter, r *http.Request, s *session) error {
	look, _, page, err := s.planDrain(r)
	if err != nil {
		return err
	}
	if r.Form.Has("undo") {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename="before-drain-%d.json"`, page.Broker))
		return json.NewEncoder(w).Encode(page.Undo(look))
	}
	return c.show(w, r, s, "drain", fmt.Sprint("Drain broker ", page.Broker), page)
}

func (c *Console) drain(w http.ResponseWriter, r *http.Request, s *session) error {
	look, d, page, err := s.planDrain(r)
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
	m, said := s.mover(), "draining"
	m.Note = func(string) { said = "draining-open" }
	if err := d.Cordon(r.Context(), m, look); err != nil {
		return err
	}
	s.changed()
	if err := s.mover().Apply(r.Context(), look, page.Change, page.rate); err != nil {
		return err
	}
	s.follow(d, page.Change, page.rate)
	return back(w, r, "/moves", said)
}

// follow sees a drain to its end, as long as the session lasts; one for each broker. If it does not
// get that far the moves end all the same, and the page offers to take their throttles away.
func (s *session) follow(d *moves.Drain, c *moves.Change, throttle int64) {
	ctx, cancel := context.WithCancel(context.Background())
	if earlier, ok := s.drains.Swap(d.Brokers[0], cancel); ok {
		earlier.(context.CancelFunc)()
	}
	go func() {
		defer cancel()
		_, _ = d.Follow(ctx, s.mover(), c, throttle, func([]moves.Progress) {}) // the page shows what came of it
	}()
}
