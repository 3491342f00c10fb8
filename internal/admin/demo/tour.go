package demo

import (
	"context"
	_ "embed" // for the text of the tour
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/internal/admin/console"
)

// steps are the titles of the tour's steps, which are numbered from 1. tour.html has their text and buttons.
var steps = []string{"Topics", "Keys", "Batches", "Groups", "Commits", "Replicas", "Guarantees"}

//go:embed tour.html
var tourHTML string

var tourTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{"add": func(a, b int) int { return a + b }}).
		Parse(tourHTML))
})

const (
	actionTimeout = 20 * time.Second
	// pressWait is how long the response to a button waits for its action. A refresh shows a later outcome.
	pressWait = 500 * time.Millisecond
)

// action is the effect of a button.
type action struct {
	doing  string // shown while it runs
	writes bool   // it needs minInSync brokers
	run    runFunc
}

// runFunc gets the form's field "value", and returns the text to show if there is no error.
type runFunc func(d *demo, ctx context.Context, value string) (string, error)

var errTopicDeleted = fmt.Errorf("the topic %s was deleted: restart odradek demo to create it again", topic)

// withTopic makes an action fail if it would wait in vain for the sample topic.
func withTopic(run runFunc) runFunc {
	return func(d *demo, ctx context.Context, value string) (string, error) {
		topics, err := d.client.Admin().Topics(ctx, topic)
		if clientlib.Code(err) == errcode.UnknownTopicOrPartition {
			return "", errTopicDeleted
		}
		if err != nil {
			return "", err
		}
		offline := slices.ContainsFunc(topics[0].Partitions, func(p clientlib.Partition) bool { return p.Leader < 0 })
		if offline && d.snapshot().Running() < brokerCount {
			return "", errors.New("a partition is offline: start the stopped broker in step 6")
		}
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		d.running.Go(func() { d.watchTopic(ctx, cancel) })
		text, err := run(d, ctx, value)
		if err != nil && errors.Is(context.Cause(ctx), errTopicDeleted) {
			return "", errTopicDeleted
		}
		return text, err
	}
}

// watchTopic cancels an action when the sample topic is deleted. The check before the action is not enough, because
// the broker that responds may not have seen the deletion yet.
func (d *demo) watchTopic(ctx context.Context, cancel context.CancelCauseFunc) {
	for sleep(ctx, pressWait) {
		_, err := d.client.Admin().Topics(ctx, topic)
		if clientlib.Code(err) == errcode.UnknownTopicOrPartition {
			cancel(errTopicDeleted)
		}
	}
}

var actions = map[string]action{
	"pause":        {"Pausing the orders", false, (*demo).pauseOrders},
	"resume":       {"Resuming the orders", false, (*demo).resumeOrders},
	"send":         {"Sending a record", true, withTopic((*demo).sendWithKey)},
	"send-no-key":  {"Sending a record", true, withTopic((*demo).sendWithoutKey)},
	"batch":        {"Restarting the producer", true, withTopic((*demo).setBatching)},
	"add":          {"Starting a consumer", false, (*demo).addConsumer},
	"kill":         {"Killing a consumer", false, (*demo).killConsumer},
	"rewind":       {"Stopping the consumers to rewind the group", true, withTopic((*demo).rewind)},
	"stop-broker":  {"Stopping a broker", false, (*demo).stopBroker},
	"start-broker": {"Starting a broker", false, (*demo).startBroker},
	"crash":        {"Crashing three consumers", true, (*demo).compareGuarantees},
}

// outcome describes the latest action.
type outcome struct {
	Step            int // the step of its button
	Text            string
	Running, Failed bool
	IgnoredStep     int // the step of a button that was pressed while the action was running, or 0
}

// stepPage is the data of tour.html.
type stepPage struct {
	state
	Step      int
	Steps     []string
	Bootstrap string

	Payments, Chunk int
}

func stepOf(r *http.Request) (int, error) {
	text := r.FormValue("step")
	if text == "" {
		return 1, nil
	}
	step, err := strconv.Atoi(text)
	if err != nil || step < 1 || step > len(steps) {
		return 0, fmt.Errorf("invalid step %q: expected 1 to %d", text, len(steps))
	}
	return step, nil
}

// View implements console.Tour.
func (d *demo) View(r *http.Request) (*console.TourView, error) {
	step, err := stepOf(r)
	if err != nil {
		return nil, err
	}
	page := stepPage{state: d.snapshot(), Step: step, Steps: steps, Bootstrap: d.brokers.Addr(),
		Payments: paymentCount, Chunk: chunkSize}
	var html strings.Builder
	if err := tourTemplate().Execute(&html, page); err != nil {
		return nil, err
	}
	view := &console.TourView{Title: "Tour: " + steps[step-1], Topic: topic, Group: groupID,
		HTML: template.HTML(html.String()), Marked: map[clientlib.LogPosition]bool{}}
	for _, position := range page.Sent {
		view.Marked[position] = true
	}
	return view, nil
}

// Press implements console.Tour.
func (d *demo) Press(r *http.Request) (string, error) {
	step, err := stepOf(r)
	if err != nil {
		return "", err
	}
	a, ok := actions[r.FormValue("action")]
	if !ok {
		return "", fmt.Errorf("the tour has no action %q: reload its page", r.FormValue("action"))
	}
	select {
	case <-d.begin(step, a, r.FormValue("value")):
	case <-time.After(pressWait):
	}
	return fmt.Sprintf("%s?step=%d", console.TourPath, step), nil
}

// begin starts an action, unless one is running. It returns a channel that is closed when the outcome is known. The
// action does not depend on the request, so that a reload or a second click cannot interrupt it halfway.
func (d *demo) begin(step int, a action, value string) <-chan struct{} {
	done := make(chan struct{})
	d.mu.Lock()
	defer d.mu.Unlock()
	switch s := &d.state; {
	case s.Outcome.Running || d.ctx.Err() != nil:
		s.Outcome.IgnoredStep = step
	case a.writes && !s.Writable():
		s.Outcome = outcome{Step: step, Failed: true, Text: "Nothing was changed, because too few brokers are running."}
	default:
		s.Outcome = outcome{Step: step, Running: true, Text: a.doing + "…"}
		d.running.Go(func() {
			defer close(done)
			d.finish(a, value)
		})
		return done
	}
	close(done)
	return done
}

// finish runs an action, and publishes its outcome.
func (d *demo) finish(a action, value string) {
	ctx, cancel := d.client.WithTimeout(d.ctx, actionTimeout)
	defer cancel()
	text, err := a.run(d, ctx, value)
	if err != nil {
		line, _, _ := strings.Cut(err.Error(), "\n")
		if ctx.Err() != nil {
			line = fmt.Sprintf("the cluster did not respond within %.0f seconds: %s", actionTimeout.Seconds(), line)
		}
		letters := []rune(line)
		text = string(unicode.ToUpper(letters[0])) + string(letters[1:]) + "."
	}
	d.update(func(s *state) { s.Outcome.Text, s.Outcome.Running, s.Outcome.Failed = text, false, err != nil })
}
