package story

import (
	"fmt"
	"strings"
	"time"

	"odradek/core/contract"
	"odradek/core/fault"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/recording"
	"odradek/core/stream"
	"odradek/sim/replay"
)

// reader replays one node.
type reader struct {
	story  *Story
	node   *Node
	player replay.Player
	place  Place
	run    *Run
	clock  clock
	now    time.Time    // of the present Step, by the node's clock
	image  *image.Image // as published last
	lines  []string     // of the present Step, once somebody has wanted them

	repeats map[repeat]*Happening
	life    life
	peers   peers
	logs    logs
	groups  groups
}

// clock turns the times of Steps into times of day that are finer than a millisecond.
type clock struct {
	wall time.Time
	mono contract.Instant
}

// jump is how far the wall clock may part from the monotonic one before it counts as set.
const jump = 20 * time.Millisecond

func (c *clock) at(now contract.Now) time.Time {
	at, wall := c.wall.Add(time.Duration(now.Mono-c.mono)), time.UnixMilli(int64(now.Wall))
	// The wall clock is cut to milliseconds: the time lies behind it, and soon one has just begun.
	if at.Before(wall) || at.Sub(wall) > jump {
		c.wall, c.mono, at = wall, now.Mono, wall
	}
	return at
}

func newReader(s *Story, n *Node) *reader {
	return &reader{story: s, node: n, image: image.Empty(),
		player: replay.Player{Explain: true, Tolerant: true, Lenient: s.options.Lenient}}
}

func (r *reader) read() {
	for i := range r.node.Pieces {
		r.place = Place{Piece: i}
		piece, err := r.node.Pieces[i].Bytes()
		if err == nil { // whatever a damaged piece holds, the others are told
			if f := fault.Catch(func() { err = r.readPiece(piece) }); f != nil {
				err = fmt.Errorf("%s, in %s", f.Reason, f.Where)
			}
		}
		if err != nil {
			r.player.Core = nil
			r.story.Damage = append(r.story.Damage, fmt.Sprintf("node %d: part of the recording is unreadable after "+
				"%s: %v", r.node.ID,
				r.now.Format(time.DateTime+".000"), err))
		}
	}
}

func (r *reader) readPiece(piece []byte) error {
	p := &r.player
	ran := p.Core != nil
	if err := p.Begin(piece); err != nil {
		return err
	}
	if r.run == nil || r.run.Head.Incarnation != p.Head().Incarnation {
		r.beginRun(p.Head())
		ran = true
	}
	r.now = r.clock.at(p.Head().Began)
	switch {
	case p.Stop != nil && ran:
		r.tellStop()
	case p.Core != nil && !ran:
		r.forget()
		r.tell(&Happening{Kind: Replay, Text: "the replay resumes here"})
	}
	if p.Core != nil && p.Core.Committed != nil && r.image != p.Core.Committed {
		r.published(p.Core.Committed, false)
	}
	for ; ; r.place.Step++ {
		if more, err := p.Read(); !more {
			return err
		}
		r.step()
	}
}

func (r *reader) beginRun(head *recording.Head) {
	r.clock = clock{}
	r.run = &Run{Head: *head, node: r.node, From: r.clock.at(head.Began), To: r.clock.at(head.Began)}
	r.node.Runs = append(r.node.Runs, r.run)
	r.logs.before = r.logs.of
	r.forget()
}

// forget drops what is known of things under way.
func (r *reader) forget() {
	r.repeats, r.life, r.peers, r.groups = map[repeat]*Happening{}, life{}, newPeers(), newGroups()
	r.logs, r.image = newLogs(r.logs.before), image.Empty()
}

func (r *reader) step() {
	p := &r.player
	r.now, r.lines = r.clock.at(p.Step.Now), nil
	r.run.To = r.now
	r.run.Events++
	r.watchPause()
	if p.Run(); p.Stop != nil {
		r.tellStop()
		if p.Stop.Kind == replay.Differs {
			return
		}
	}
	if p.Step.Gap {
		return
	}
	r.watchLife()
	if !p.Ran {
		return
	}
	r.run.Ran++
	r.watchPeers()
	r.watchController()
	r.watchLogs()
	r.watchGroups()
	r.story.Shape.watch(r)
	if img := p.Effects.Publish; img != nil {
		r.published(img, r.life.ready)
	}
	if watch := r.story.options.Watch; watch != nil {
		watch(r.node.ID, r.now, p)
	}
}

func (r *reader) tellStop() {
	stop, head := r.player.Stop, r.player.Head()
	h := &Happening{Kind: Replay, Text: "the replay stops here; later events in the recording are shown but not " +
		"re-executed",
		Because: stop.String()}
	switch stop.Kind {
	case replay.Differs:
		r.run.Differs = true
		h.Text = fmt.Sprintf("the replay diverges: this binary makes a different decision than the recorded binary "+
			"(%s) did at event %d",
			releaseOf(head), r.run.Events)
		h.Lines = r.stepLines()
	case replay.Panics:
		r.run.stopped = r.run.stopped || !r.player.Step.Ended
		r.run.Differs = r.run.Differs || r.player.Step.Ended
		h.Kind, h.Text = Ended, "panics while processing an event; this is a bug in Odradek, please report it"
		h.Lines = r.stepLines()
	case replay.OtherProgram:
		h.Because = fmt.Sprintf("the recording no longer includes the node's startup, and only %s can read the "+
			"recording's state snapshot; replay the recording with that binary", releaseOf(head))
	}
	r.run.Stops = append(r.run.Stops, r.tell(h))
}

func releaseOf(h *recording.Head) string {
	if h.Revision != "" {
		return fmt.Sprintf("odradek %s (%.8s)", h.Release, h.Revision)
	}
	return "odradek " + h.Release
}

// tell adds a happening of the present Step.
func (r *reader) tell(h *Happening) *Happening {
	if h.At.IsZero() {
		h.At = r.now
	}
	if h.Other == 0 && !aboutOthers[h.Kind] {
		h.Other = record.NoNode
	}
	h.Until, h.Node, h.Count, h.Place, h.run = r.now, r.node.ID, 1, r.place, r.run
	if len(r.story.Happenings) >= happeningsMost {
		r.story.Dropped++
		return h
	}
	if h.Lines == nil && h.Kind != Replay {
		h.Lines = r.stepLines()
	}
	r.story.Happenings = append(r.story.Happenings, h)
	return h
}

// aboutOthers are the kinds whose Other is always set: 0 is a node, too.
var aboutOthers = map[Kind]bool{Unanswered: true, Answered: true, Fenced: true, Decided: true, Leads: true,
	OutOfSync: true, InSync: true, Lags: true, Slow: true, Cut: true, Refused: true}

// repeat is what makes happenings the same.
type repeat struct {
	kind   Kind
	stream stream.ID
	detail string
	other  record.NodeID
}

// repeatsWithin is how soon the same thing must happen again to be counted with the first.
const repeatsWithin = 5 * time.Second

// again counts a happening with one before it, and returns that; nil: it is the first.
func (r *reader) again(key repeat) *Happening {
	h := r.repeats[key]
	if h == nil || r.now.Sub(h.Until) > repeatsWithin {
		return nil
	}
	h.Count, h.Until = h.Count+1, r.now
	return h
}

// once tells a happening, unless it only repeats one.
func (r *reader) once(key repeat, make func() *Happening) {
	if r.again(key) == nil {
		r.repeats[key] = r.tell(make())
	}
}

// Limits of the lines that are kept of a Step.
const (
	linesMost = 12
	lineMost  = 400
)

// stepLines are the present event and its effects.
func (r *reader) stepLines() []string {
	if r.lines == nil && r.player.Step.Event != nil {
		r.lines = Lines(&r.player, r.image, linesMost)
	}
	return r.lines[:len(r.lines):len(r.lines)]
}

// Lines are the last Step of a player: ">" the event, "<" each effect. Topics have their names.
func Lines(p *replay.Player, img *image.Image, most int) []string {
	lines := []string{"> " + string(p.Step.Append(nil))}
	for line := range strings.Lines(string(p.Effects.Append(nil))) {
		if len(lines) == most {
			return named(append(lines, "< …"), img)
		}
		lines = append(lines, "< "+strings.TrimSuffix(line, "\n"))
	}
	return named(lines, img)
}

// idLength is that of a topic's id as it is printed.
const idLength = 22

func named(lines []string, img *image.Image) []string {
	for i, line := range lines {
		if len(line) > lineMost {
			line = line[:lineMost] + "…"
		}
		words := strings.Split(line, " ")
		for j, word := range words {
			if len(word) <= idLength || word[idLength] != '-' {
				continue
			}
			if id, err := record.ParseUUID(word[:idLength]); err == nil {
				words[j] = topicName(img, id) + word[idLength:]
			}
		}
		lines[i] = plain(strings.Join(words, " "))
	}
	return lines
}

func topicName(img *image.Image, id record.UUID) string {
	if id == stream.MetadataTopic {
		return stream.MetadataName
	}
	if t, ok := img.TopicByID(id); ok {
		return t.Name
	}
	return id.String()
}

// about makes a happening one of a partition, and adds how that stands.
func (r *reader) about(id stream.ID, h *Happening) *Happening {
	if h.Topic == "" {
		h.Topic = topicName(r.image, id.Topic)
	}
	h.Partitions, h.Lines = []int32{id.Partition}, r.stepLines()
	if c := r.player.Core; c != nil {
		for _, line := range c.ExplainPartition(id) {
			h.Lines = append(h.Lines, "= "+line)
		}
	}
	return h
}

func (r *reader) name(id stream.ID) string {
	return fmt.Sprintf("%s-%d", topicName(r.image, id.Topic), id.Partition)
}
