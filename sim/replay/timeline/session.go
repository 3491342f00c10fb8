package timeline

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/base/fault"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/replay"
)

// Session is an interactive debugger. It is positioned at one step of one node's recording, and moves on the user's
// commands.
type Session struct {
	story  *Story
	out    io.Writer
	node   *Node
	player replay.Player
	place  Place // the last step that was run; Step is -1 before the first of a chunk
	clock  clock
	now    time.Time
	steps  []int // number of steps in each chunk; 0 until it has been read to its end
}

const sessionHelp = `step [N]       process the next event, or the next N events
next           run to this node's next timeline entry
back [N]       go back one event, or N events
at TIME        go to a time, such as 02:38:36.517
node ID        switch to another node at the same time
show NAME      print the state of a partition (such as orders-5), a group, or the quorum
watch NAME     run until that state changes
why [SYMPTOM]  explain the most recent error or delay
quit           exit`

var errEnd = errors.New("end of this node's recording")

// Start is where a session begins.
type Start struct {
	Node  *Node // nil selects the node of the last timeline event up to At
	At    time.Time
	Event int // if positive, the number of one of the node's events, which replaces At
}

// Step starts an interactive session. It returns when the user quits or the input ends.
func (s *Story) Step(in io.Reader, out io.Writer, start Start) {
	x := &Session{story: s, out: out}
	x.choose(cmp.Or(start.Node, s.Nodes[0]))
	h := s.latest(time.Time{}, start.At.Add(time.Millisecond), func(h *Happening) bool { return !h.Quiet })
	if h != nil && start.Node == nil {
		x.choose(s.NodeOf(h.Node))
	}
	if start.Event > 0 {
		x.do(func() error { return x.goToEvent(start.Event) })
	} else {
		x.do(func() error { return x.goTo(start.At) })
	}
	fmt.Fprintln(out, "commands: step, next, back, at, node, show, watch, why, quit; type help for details")
	lines := bufio.NewScanner(in)
	for fmt.Fprint(out, x.prompt()); lines.Scan(); fmt.Fprint(out, x.prompt()) {
		words := strings.Fields(lines.Text())
		if len(words) == 0 {
			words = []string{"step"}
		}
		if verb := strings.ToLower(words[0]); verb == "quit" || verb == "q" || verb == "exit" {
			return
		}
		x.do(func() error { return x.execute(strings.ToLower(words[0]), words[1:]) })
	}
	fmt.Fprintln(out)
}

func (x *Session) prompt() string { return fmt.Sprintf("node %d at %s> ", x.node.ID, Clock(x.now)) }

func (x *Session) choose(n *Node) {
	x.node, x.steps, x.place = n, make([]int, len(n.Pieces)), Place{Piece: -1}
}

func (x *Session) do(command func() error) {
	var err error
	if f := fault.Catch(func() { err = command() }); f != nil {
		err = errors.New("the recording is corrupt at this point: " + f.Reason)
	}
	if err != nil {
		fmt.Fprintln(x.out, sanitize(err.Error()))
	}
}

func (x *Session) execute(verb string, args []string) error {
	arg, n := strings.Join(args, " "), 1
	if given, err := strconv.Atoi(arg); err == nil {
		n = given
	} else if arg != "" && (verb == "step" || verb == "back" || verb == "node") {
		return fmt.Errorf("%s %s: the argument must be a number", verb, arg)
	}
	switch verb {
	case "step", "s":
		return x.until(func() bool { n--; return n <= 0 })
	case "next", "n":
		return x.until(func() bool { return len(x.currentEvents()) > 0 })
	case "back", "b":
		return x.back(n)
	case "at":
		at, err := x.story.ParseTime(arg)
		if err != nil {
			return err
		}
		return x.goTo(at)
	case "node":
		if x.story.NodeOf(record.NodeID(n)) == nil {
			return fmt.Errorf("the files contain no recording of node %d", n)
		}
		x.choose(x.story.NodeOf(record.NodeID(n)))
		return x.goTo(x.now)
	case "show", "watch":
		return x.show(arg, verb == "watch")
	case "why":
		return x.why(args)
	}
	fmt.Fprintln(x.out, sessionHelp)
	return nil
}

func (x *Session) why(words []string) error {
	q, err := ParseQuestion(words)
	if events := x.currentEvents(); err == nil && len(words) == 0 && len(events) > 0 {
		x.story.Why(events[len(events)-1]).Print(x.out)
		return nil
	}
	if q.At = x.now; err != nil {
		return err
	}
	chains := x.story.Answer(q)
	if len(chains) == 0 {
		return errors.New("no matching error or delay occurred before this point")
	}
	chains[0].Print(x.out)
	return nil
}

// currentEvents returns the timeline events of the current step.
func (x *Session) currentEvents() (list []*Happening) {
	x.story.latest(x.now.Add(-clockTolerance), x.now.Add(clockTolerance), func(h *Happening) bool {
		if h.Node == x.node.ID && h.Place == x.place && !h.Quiet {
			list = append(list, h)
		}
		return false
	})
	slices.Reverse(list)
	return list
}

func (x *Session) image() *image.Image {
	if c := x.player.Core; c != nil && c.Committed != nil {
		return c.Committed
	}
	return x.story.Shape.Image
}

// maxPrintedEffects is the number of a step's outputs that are printed.
const maxPrintedEffects = 60

func (x *Session) print() {
	if x.place.Step < 0 {
		return
	}
	for _, line := range Lines(&x.player, x.image(), maxPrintedEffects) {
		fmt.Fprintln(x.out, line)
	}
	if !x.player.Ran {
		fmt.Fprintln(x.out, "(this event is shown from the recording but was not re-executed)")
	}
	for _, h := range x.currentEvents() {
		h.Print(x.out)
	}
}

func (x *Session) begin(piece int) error {
	b, err := x.node.Pieces[piece].Bytes()
	if err == nil {
		err = x.player.Begin(b)
	}
	if x.place = (Place{piece, -1}); x.node.Pieces[piece].Head.Piece == 0 {
		x.clock = clock{} // The chunk starts a new process.
	}
	return err
}

// advance runs one step.
func (x *Session) advance() error {
	for {
		more, err := x.player.Next()
		if more {
			x.place.Step++
			x.now = x.node.Corrected(x.clock.at(x.player.Step.Now))
			return nil
		}
		if x.steps[x.place.Piece] = x.place.Step + 1; err == nil && x.place.Piece+1 == len(x.node.Pieces) {
			err = errEnd
		}
		if err == nil {
			err = x.begin(x.place.Piece + 1)
		}
		if err != nil {
			return err
		}
	}
}

func (x *Session) until(done func() bool) error {
	for {
		if err := x.advance(); err != nil {
			return err
		}
		if done() {
			x.print()
			return nil
		}
	}
}

// rewind restarts the replay at the latest chunk from which it can reach the given one.
func (x *Session) rewind(piece int) error {
	for from := piece; ; from-- {
		head := &x.node.Pieces[from].Head
		if from > 0 && !head.Stands {
			continue
		}
		x.player, x.clock = replay.Player{Explain: true, Tolerant: true}, clock{}
		if err := x.begin(from); err != nil || x.player.Core != nil || from == 0 {
			x.clock.at(head.Began)
			return err
		}
	}
}

// seek moves to a step without printing anything.
func (x *Session) seek(to Place) error {
	err := x.rewind(to.Piece)
	for err == nil && (x.place.Piece < to.Piece || x.place.Piece == to.Piece && x.place.Step < to.Step) {
		err = x.advance()
	}
	return err
}

func (x *Session) back(n int) error {
	to := Place{x.place.Piece, x.place.Step - max(n, 0)}
	for ; to.Step < 0 && to.Piece > 0; to.Piece-- {
		if x.steps[to.Piece-1] == 0 {
			_ = x.seek(Place{to.Piece - 1, math.MaxInt}) // Read the chunk only to count its steps.
		}
		to.Step += x.steps[to.Piece-1]
	}
	to.Step = max(to.Step, 0)
	err := x.seek(to)
	x.print()
	return err
}

// goTo moves to the first step at or after a time. Within that millisecond, it prefers a step that has a timeline
// event.
func (x *Session) goTo(at time.Time) error {
	if h := x.story.latest(at, at.Add(time.Millisecond), func(h *Happening) bool {
		return h.Node == x.node.ID && !h.Quiet && h.Until.Equal(h.At) && h.Lines != nil
	}); h != nil {
		err := x.seek(h.Place)
		x.print()
		return err
	}
	piece := 0
	for i, p := range x.node.Pieces {
		if x.node.Corrected(time.UnixMilli(int64(p.Head.Began.Wall))).Before(at) {
			piece = i
		}
	}
	if err := x.rewind(piece); err != nil {
		return err
	}
	return x.until(func() bool { return !x.now.Before(at) })
}

// goToEvent moves to the node's event with a number, counted from 1.
func (x *Session) goToEvent(number int) error {
	if err := x.rewind(0); err != nil {
		return err
	}
	return x.until(func() bool { number--; return number <= 0 })
}

func (x *Session) state(name string) []string { return describeState(x.player.Core, name) }

func (x *Session) show(name string, watch bool) (err error) {
	if x.player.Core == nil {
		return fmt.Errorf("the state of node %d is unknown at this point, because its events cannot be replayed here",
			x.node.ID)
	}
	lines := x.state(name)
	if name == "" || lines == nil && !watch {
		return fmt.Errorf("node %d has no partition or group named %q at this point; specify a group ID, a "+
			"partition such as orders-5, or quorum", x.node.ID, name)
	}
	if watch {
		// Ignore the ages of follower fetches, which change with every event.
		steady := func(lines []string) []string {
			return slices.DeleteFunc(slices.Clone(lines), func(l string) bool { return strings.HasPrefix(l, "node ") })
		}
		was := steady(lines)
		err = x.until(func() bool { return !slices.Equal(was, steady(x.state(name))) })
	}
	for _, line := range x.state(name) {
		fmt.Fprintln(x.out, sanitize("= "+line))
	}
	return err
}
