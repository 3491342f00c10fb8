package console

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"slices"
	"sync"
)

const (
	receiptsMax  = 32
	receiptBytes = 64 << 10
)

// receipts stores the equivalent CLI commands of a session's latest changes. The page that follows a change looks them
// up by a random ID. If the URL contained the commands themselves, a crafted link could make the console recommend any
// command.
type receipts struct {
	mu   sync.Mutex
	list []receipt
}

type receipt struct{ id, script string }

func (r *receipts) add(script string) (id string) {
	if len(script) > receiptBytes {
		script = "# the command is too long to show"
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	id = rand.Text()
	r.list = append(r.list[max(len(r.list)-receiptsMax+1, 0):], receipt{id, script})
	return id
}

func (r *receipts) find(id string) (script string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if i := slices.IndexFunc(r.list, func(r receipt) bool { return r.id == id }); i >= 0 {
		return r.list[i].script
	}
	return ""
}

// redirectAfterChange redirects to a page that confirms a change and shows its equivalent command.
func redirectAfterChange(w http.ResponseWriter, r *http.Request, path, what string, query ...string) error {
	a := attemptOf(r)
	q := url.Values{"done": {what}, "change": {a.session.receipts.add(a.script)}}
	for i := 0; i < len(query); i += 2 {
		q.Set(query[i], query[i+1])
	}
	http.Redirect(w, r, path+"?"+q.Encode(), http.StatusSeeOther)
	return nil
}
