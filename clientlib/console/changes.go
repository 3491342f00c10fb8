package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"odradek/clientlib/proto"
)

// change is a route that changes the cluster.
type change struct {
	path   string
	handle page
	// commands returns the equivalent of a submitted form. The form may be invalid.
	commands func(form url.Values) []command
}

// changes lists all routes that change the cluster. Console.changing guards and audits each of them.
func (c *Console) changes() []change {
	return []change{
		{"/produce", c.produce, one(produceCommand)},
		{"/topics/create", c.createTopic, one(createTopicCommand)},
		{"/topic/config", c.configureTopic, one(configureTopicCommand)},
		{"/topic/grow", c.growTopic, one(growTopicCommand)},
		{"/topic/delete", c.deleteTopic, named("topic delete", "name")},
		{"/reset", c.reset, resetCommands},
		{"/group/delete", c.deleteGroup, named("group delete", "id")},
		{"/redrive", c.redrive, one(redriveCommand)},
		{"/clients/subscribe", c.subscribeToClients, one(subscribeCommand)},
		{"/drain", c.drain, one(drainCommand)},
		{"/undrain", c.undrain, named("broker undrain", "broker")},
		{"/moves/cancel", c.cancelMoves, fixed(odradek("cluster moves").with("--cancel"))},
		{"/moves/throttle", c.throttleMoves, one(throttleCommand)},
		{"/backup/create", c.createRestorePoint, fixed(odradek("backup create"))},
		{"/schema/register", c.registerSchema, one(registerCommand)},
		{"/schema/config", c.configureSubject, one(configureSubjectCommand)},
		{"/users/create", c.createUser, one(createUserCommand)},
		{"/user/password", c.setPassword, one(setPasswordCommand)},
		{"/user/delete", c.deleteUser, named("user delete", "name")},
		{"/user/groups/add", c.addUserGroups, one(addGroupsCommand)},
		{"/user/groups/remove", c.removeUserGroup, one(removeGroupCommand)},
		{"/acls/create", c.createACLs, one(createACLsCommand)},
		{"/acls/delete", c.deleteACL, one(deleteACLCommand)},
		{"/quota/set", c.setQuotas, one(setQuotasCommand)},
		{"/quota/delete", c.deleteQuotas, one(deleteQuotasCommand)},
	}
}

func one(of func(url.Values) command) func(url.Values) []command {
	return func(form url.Values) []command { return []command{of(form)} }
}

func fixed(c command) func(url.Values) []command {
	return func(url.Values) []command { return []command{c} }
}

// named is the equivalent of a form with one field, which is the command's argument.
func named(name, field string) func(url.Values) []command {
	return func(form url.Values) []command { return []command{odradek(name, form.Get(field))} }
}

// attempt is one request to a changing route. Only the request's goroutine uses it.
type attempt struct {
	script   string // the equivalent commands
	session  *session
	status   int  // of the page that the handler rendered, if any
	proposed bool // the handler only asked for a confirmation
}

type attemptKey struct{}

// attemptOf returns nil for a request that changes nothing.
func attemptOf(r *http.Request) *attempt {
	a, _ := r.Context().Value(attemptKey{}).(*attempt)
	return a
}

var errReadOnly = &problem{http.StatusForbidden, "this console is read-only: to allow changes, set " +
	"console.mode=write on the node, or run odradek console without --read-only"}

// changing enforces read-only mode for a route, and writes its audit event. The cluster checks the user's permissions,
// and ServeHTTP has already rejected cross-origin requests.
func (c *Console) changing(route change) page {
	return func(w http.ResponseWriter, r *http.Request, s *session) error {
		err := parseForm(r)
		a := &attempt{script: script(route.commands(r.Form), c.options.Bootstrap), session: s}
		if c.options.ReadOnly {
			err = errReadOnly
		} else if err == nil {
			err = route.handle(w, r.WithContext(context.WithValue(r.Context(), attemptKey{}, a)), s)
		}
		if err != nil {
			a.status = statusOf(err)
		}
		if !a.proposed {
			c.audit(r, a)
		}
		if !a.proposed && uncertain(err) {
			return errors.Join(err, errors.New("the change may have been applied: check before you repeat it"))
		}
		return err
	}
}

// uncertain reports whether an error, such as a timeout, leaves open whether the cluster has applied a change.
func uncertain(err error) bool {
	_, own := errors.AsType[*problem](err)
	return err != nil && !own && statusOf(err) >= http.StatusInternalServerError &&
		!errors.Is(err, proto.ErrUnsupported)
}

func parseForm(r *http.Request) error {
	err := r.ParseForm()
	if err == nil {
		err = decodeFields(r.Form)
	}
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		return &problem{http.StatusRequestEntityTooLarge, fmt.Sprintf("the form is larger than %d MiB: use odradek "+
			"produce for a large record, and odradek schema register for a large schema", maxFormBytes>>20)}
	} else if err != nil {
		return wrong("cannot parse the form: %v", err)
	}
	return nil
}
