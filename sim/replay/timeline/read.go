package timeline

import (
	"fmt"
	"strings"
	"time"

	"odradek/core/base/fault"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/recording"
	"odradek/core/stream"
	"odradek/sim/replay"
)

// reader replays the recording of one node.
type reader struct {
	story  *Story
	node   *Node
	player replay.Player
	place  Place
	run    *Run
	clock  clock
	now    time.Time    // time of the current step, on the node's clock
	image  *image.Image // the latest published metadata
	lines  []string     // the current step as text, computed on demand

	repeats map[repeatKey]*Happening
	life    lifecycle
	peers   peers
	logs    logs
	groups  groups
}

// clock converts the times of steps to wall-clock times with sub-millisecond precision.
type clock struct {
	wall time.Time
	mono contract.Instant
}

// maxDrift is how far the wall clock may deviate from the monotonic clock before it counts as reset.
const maxDrift = 20 * time.Millisecond

func (c *clock) at(now contract.Now) time.Time {
	at, wall := c.wall.Add(time.Duration(now.Mono-c.mono)), time.UnixMilli(int64(now.Wall))
	// The recorded wall clock is truncated to milliseconds, so the true time is never earlier. Moving up to it
	// converges on a millisecond boundary.
	if at.Before(wall) || at.Sub(wall) > maxDrift {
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
		if err == nil { // A corrupt chunk must not prevent the replay of the others.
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
	r.run.Foreign = r.run.Foreign || p.Stop != nil && p.Stop.Kind == replay.OtherProgram
	switch {
	case p.Stop != nil && ran:
		r.reportStop()
	case p.Core != nil && !ran:
		r.resetState()
		r.report(&Happening{Kind: Replay, Text: "the replay resumes here"})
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
	r.logs.before = r.logs.byID
	r.resetState()
}

// resetState drops the state of everything in progress.
func (r *reader) resetState() {
	r.repeats, r.life, r.peers, r.groups = map[repeatKey]*Happening{}, lifecycle{}, newPeers(), newGroups()
	r.logs, r.image = newLogs(r.logs.before), image.Empty()
}

func (r *reader) step() {
	p := &r.player
	r.now, r.lines = r.clock.at(p.Step.Now), nil
	r.run.To = r.now
	r.run.Events++
	r.watchPause()
	if p.Run(); p.Stop != nil {
		r.reportStop()
		if p.Stop.Kind == replay.Differs {
			return
		}
	}
	if p.Step.Gap {
		return
	}
	r.watchLifecycle()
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

func (r *reader) reportStop() {
	stop, head := r.player.Stop, r.player.Head()
	h := &Happening{Kind: Replay, Text: "the replay stops here; later events in the recording are shown but not " +
		"re-executed",
		Because: stop.String()}
	switch stop.Kind {
	case replay.Differs:
		r.run.Differs = true
		h.Text = fmt.Sprintf("the replay diverges: this binary makes a different decision than the recorded binary "+
			"(%s) did at event %d",
			releaseOf(head), r.node.Events())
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
	r.run.Stops = append(r.run.Stops, r.report(h))
}

func releaseOf(h *recording.Head) string {
	if h.Revision != "" {
		return fmt.Sprintf("odradek %s (%.8s)", h.Release, h.Revision)
	}
	return "odradek " + h.Release
}

// report adds an event for the current step to the timeline.
func (r *reader) report(h *Happening) *Happening {
	if h.At.IsZero() {
		h.At = r.now
	}
	if h.Other == 0 && !aboutOthers[h.Kind] {
		h.Other = record.NoNode
	}
	h.Until, h.Node, h.Count, h.Place, h.run = r.now, r.node.ID, 1, r.place, r.run
	if len(r.story.Happenings) >= maxHappenings {
		r.story.Dropped++
		return h
	}
	if h.Lines == nil && h.Kind != Replay {
		h.Lines = r.stepLines()
	}
	r.story.Happenings = append(r.story.Happenings, h)
	return h
}

// aboutOthers lists the kinds that always set Other, for which 0 is a valid node ID.
var aboutOthers = map[Kind]bool{Unanswered: true, Answered: true, Fenced: true, Decided: true, Leads: true,
	OutOfSync: true, InSync: true, Lags: true, Slow: true, Cut: true, Refused: true}

// repeatKey is the key by which repeated events are merged.
type repeatKey struct {
	kind   Kind
	stream stream.ID
	detail string
	other  record.NodeID
}

// repeatsWithin is how soon an event must recur to be merged with the previous one.
const repeatsWithin = 5 * time.Second

// countRepeat merges an occurrence into the previous event with the same key and returns that event. It returns nil if
// there is no recent one.
func (r *reader) countRepeat(key repeatKey) *Happening {
	h := r.repeats[key]
	if h == nil || r.now.Sub(h.Until) > repeatsWithin {
		return nil
	}
	h.Count, h.Until = h.Count+1, r.now
	return h
}

// reportOnce adds an event to the timeline, unless it repeats a recent one.
func (r *reader) reportOnce(key repeatKey, make func() *Happening) {
	if r.countRepeat(key) == nil {
		r.repeats[key] = r.report(make())
	}
}

// These limit the number and length of the lines that are kept for a step.
const (
	maxStepLines  = 12
	maxLineLength = 400
)

// stepLines returns the current event and its outputs as text.
func (r *reader) stepLines() []string {
	if r.lines == nil && r.player.Step.Event != nil {
		r.lines = Lines(&r.player, r.image, maxStepLines)
	}
	return r.lines[:len(r.lines):len(r.lines)]
}

// Lines formats a player's last step, with ">" before the event and "<" before each output. It replaces topic IDs with
// names.
func Lines(p *replay.Player, img *image.Image, limit int) []string {
	lines := []string{"> " + string(p.Step.Append(nil))}
	for line := range strings.Lines(string(p.Effects.Append(nil))) {
		if len(lines) == limit {
			return withTopicNames(append(lines, "< …"), img)
		}
		lines = append(lines, "< "+strings.TrimSuffix(line, "\n"))
	}
	return withTopicNames(lines, img)
}

// idLength is the length of a printed topic ID.
const idLength = 22

func withTopicNames(lines []string, img *image.Image) []string {
	for i, line := range lines {
		if len(line) > maxLineLength {
			line = line[:maxLineLength] + "…"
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
		lines[i] = sanitize(strings.Join(words, " "))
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

// forPartition associates an event with a partition, and adds the partition's state to it.
func (r *reader) forPartition(id stream.ID, h *Happening) *Happening {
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
