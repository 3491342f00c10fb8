package console

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/internal/admin/schemas"
	"odradek/internal/base/units"
	"odradek/node/buildinfo"
)

//go:embed pages
var pages embed.FS

// templates returns a template set for each page, consisting of the frame and the page's content. Parsing is lazy,
// because it would add 5 ms to the start of every command.
var templates = sync.OnceValue(func() map[string]*template.Template {
	out := map[string]*template.Template{}
	list, err := pages.ReadDir("pages")
	if err != nil {
		panic(err) // the files are embedded
	}
	shared := template.Must(template.New("").Funcs(functions).ParseFS(pages, "pages/frame.html", "pages/security.html"))
	for _, f := range list {
		if name := strings.TrimSuffix(f.Name(), ".html"); name != "frame" && name != "security" {
			out[name] = template.Must(template.Must(shared.Clone()).ParseFS(pages, "pages/"+f.Name()))
		}
	}
	return out
})

// view is the data common to all pages.
type view struct {
	Title    string
	Cluster  identity
	Path     string // the request path, for the menu
	User     string
	LogsIn   bool
	ReadOnly bool
	HasTour  bool
	Command  string // the equivalent CLI command
	Live     int    // the refresh interval in milliseconds; 0 disables it
	Alarms   int    // the number of problems
	Said     string // confirms the preceding change
	Receipt  string // the equivalent commands of that change
	Target   target
	Page     any
}

// confirmations are the messages shown after a change. A URL contains only the key, so that a crafted link cannot make
// the console display arbitrary text.
var confirmations = map[string]string{"created": "The topic was created.", "deleted": "Deleted successfully.",
	"grown": "The partitions were added.", "configured": "The configuration was updated.",
	"reset": "The group's offsets were reset.", "sent": "The record was produced.",
	"draining": "The drain has started.", "undrained": "The broker is uncordoned and accepts new replicas.",
	"draining-open": "The drain has started. The broker could not be cordoned, so new partitions may still be " +
		"assigned to it.",
	"cancelled": "The reassignments were cancelled.", "throttled": "The throttle was updated.",
	"point": "The restore point was created.", "registered": "The schema was registered.",
	"point-incomplete": "The restore point was created, but it is partial or damaged.",
	"emptied":          "The topic's records were deleted.",

	"user-created": "The user was created.", "user-deleted": "The user's passwords were deleted.",
	"password-set": "The password was set.", "groups-changed": "The user's groups were updated.",
	"acls-created": "The ACLs were created.", "acl-deleted": "The ACL was deleted.",
	"quotas-changed": "The quotas were updated."}

// alarmPage is a page that refreshes itself and shows a problem count, so that users can leave it open.
type alarmPage interface{ alarms() int }

// commandPage is a page that has an equivalent CLI command.
type commandPage interface{ command() command }

// serve wraps a page handler. It looks up the session, applies the request timeout and renders errors.
func (c *Console) serve(p pageHandler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s := c.sharedSession
		if s == nil {
			if s = c.logins.find(r); s == nil {
				http.Redirect(w, r, c.loginURL(r), http.StatusSeeOther)
				return
			}
		}
		ctx, cancel := s.admin().WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		if err := p(w, r.WithContext(ctx), s); err != nil {
			c.fail(w, r, s, err)
		}
	}
}

func (c *Console) fail(w http.ResponseWriter, r *http.Request, s *session, err error) {
	c.render(w, r, s, statusOf(err), "error", "Request failed", slices.Compact(strings.Split(err.Error(), "\n")))
}

// statusOf returns the HTTP status for an error.
func statusOf(err error) int {
	status := http.StatusBadGateway
	var own *httpError
	switch {
	case errors.As(err, &own):
		status = own.status
	case schemas.Status(err)/100 == 4:
		status = schemas.Status(err)
	case errors.Is(err, proto.ErrLogin):
		status = http.StatusUnauthorized
	default:
		switch clientlib.Code(err) {
		case errcode.UnknownTopicOrPartition, errcode.GroupIDNotFound, errcode.UnknownTopicID,
			errcode.ResourceNotFound:
			status = http.StatusNotFound
		case errcode.InvalidTopicException, errcode.InvalidConfig, errcode.InvalidRequest, errcode.InvalidPartitions, errcode.InvalidReplicationFactor:
			status = http.StatusBadRequest
		case errcode.TopicAuthorizationFailed, errcode.GroupAuthorizationFailed, errcode.ClusterAuthorizationFailed,
			errcode.TxnIDAuthorizationFailed:
			status = http.StatusForbidden
		case errcode.None, errcode.RequestTimedOut:
		default:
			status = http.StatusConflict
		}
	}
	return status
}

func (c *Console) show(w http.ResponseWriter, r *http.Request, s *session, name, title string, p any) error {
	c.render(w, r, s, http.StatusOK, name, title, p)
	return nil
}

func (c *Console) render(w http.ResponseWriter, r *http.Request, s *session, status int, name, title string, p any) {
	v := view{Title: title, Cluster: c.identity(r.Context(), s), Path: r.URL.Path, LogsIn: c.sharedSession == nil,
		ReadOnly: c.options.ReadOnly, Page: p, Said: confirmations[r.URL.Query().Get("done")]}
	v.Target, v.HasTour = c.target(s), c.options.Tour != nil
	if s != nil {
		v.User, v.Receipt = s.user, s.receipts.find(r.URL.Query().Get("change"))
	}
	if r.URL.Query().Has("live") {
		v.Live = 2000
	}
	if p, ok := p.(alarmPage); ok {
		v.Live, v.Alarms = 5000, p.alarms()
	}
	if p, ok := p.(*livePage); ok {
		v.Live = int(p.refreshInterval().Milliseconds())
	}
	if p, ok := p.(commandPage); ok {
		v.Command = v.Target.line(p.command())
	}
	if a := attemptOf(r); a != nil {
		a.status, v.Command = status, a.script
	}
	var out bytes.Buffer // a failed template must not send half a page
	if err := templates()[name].ExecuteTemplate(&out, "frame.html", &v); err != nil {
		http.Error(w, "cannot render this page: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = out.WriteTo(w)
}

// functions are the functions available to templates.
var functions = template.FuncMap{
	"number": formatNumberHTML, "digits": formatNumber, "size": size, "when": formatTime, "ago": formatAge,
	"waited": formatLagSeconds, "join": join, "add": func(a, b int) int { return a + b },
	"minus": func(n int) int { return -n }, "clock": formatTimeOfDay, "trend": trendArrow, "rate": perSecond,
	"seconds":  func(d time.Duration) string { return formatSeconds(d.Seconds()) },
	"meaning":  formatConfigValue,
	"release":  sync.OnceValue(func() string { return buildinfo.Get().Version }),
	"severity": health.Severity, "sentence": sentence,
	"securityTab": securityTab, "visible": quoteIfAmbiguous, "hidden": hiddenField, "views": topicViews,
}

// formatNumber formats a number with its digits in groups of three.
func formatNumber(n any) string {
	sign, text := "", fmt.Sprint(n)
	if text[0] == '-' {
		sign, text = "−", text[1:]
	}
	var out []byte
	for i := range len(text) {
		if i > 0 && (len(text)-i)%3 == 0 {
			out = append(out, "\u202f"...)
		}
		out = append(out, text[i])
	}
	return sign + string(out)
}

// perSecond formats a rate, with one decimal place if it is below 10.
func perSecond(n float64) string {
	if n > 0 && n < 10 {
		return strconv.FormatFloat(n, 'f', 1, 64)
	}
	return formatNumber(int64(n + 0.5))
}

// formatConfigValue formats a config value in readable units.
func formatConfigValue(e clientlib.ConfigEntry) string {
	if e.Value == nil {
		return ""
	}
	return units.Format(e.Name, *e.Value)
}

// trendArrow returns an arrow that shows whether lag is growing or shrinking.
func trendArrow(grows int) template.HTML {
	switch {
	case grows > 0:
		return `<span class="wrong" title="Lag is growing">↗</span>`
	case grows < 0:
		return `<span class="well" title="Lag is shrinking">↘</span>`
	}
	return ""
}

// formatNumberHTML is like number, but separates the groups with CSS, so that copied text contains only digits.
func formatNumberHTML(n any) template.HTML {
	first, groups, grouped := strings.Cut(formatNumber(n), "\u202f")
	if !grouped {
		return template.HTML(first)
	}
	return template.HTML(first + `<span class="k">` + strings.ReplaceAll(groups, "\u202f", `</span><span class="k">`) + `</span>`)
}

func size(n int64) string { return units.Size(n) }

// timeLayout is the time format of pages and forms.
const timeLayout = "2006-01-02 15:04:05.000"

func formatTime(t time.Time) string {
	if t.IsZero() {
		return "–"
	}
	return t.UTC().Format(timeLayout)
}

// formatTimeOfDay formats the time of day, with the date if it is not today.
func formatTimeOfDay(t time.Time) string {
	if t = t.UTC(); t.Format(time.DateOnly) != time.Now().UTC().Format(time.DateOnly) {
		return t.Format(time.DateTime) + " UTC"
	}
	return t.Format(time.TimeOnly) + " UTC"
}

func formatAge(t time.Time) string {
	if t.IsZero() {
		return "–"
	}
	return formatSeconds(time.Since(t).Seconds())
}

func formatSeconds(seconds float64) string { return units.Seconds(seconds) }

// formatLagSeconds formats a lag in seconds. If longer is set, the value is only a lower bound.
func formatLagSeconds(seconds float64, longer bool) string {
	switch {
	case longer && seconds < 1:
		return "?"
	case longer:
		return "over " + formatSeconds(seconds)
	}
	return formatSeconds(seconds)
}

func join(list []int32) string {
	out := make([]string, len(list))
	for i, n := range list {
		out[i] = strconv.Itoa(int(n))
	}
	return strings.Join(out, ", ")
}
