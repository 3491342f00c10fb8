package console

import (
	"crypto/subtle"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"odradek/net/oauth"
)

// Users sign in at the cluster's identity provider, and the console presents their token to the brokers.

const (
	callbackPath = "/login/callback"
	attemptMax   = 10 * time.Minute
)

// callback returns the OAuth redirect URL, which must be registered with the provider.
func (c *Console) callback(r *http.Request) string {
	switch {
	case c.options.URL != "":
		return strings.TrimSuffix(c.options.URL, "/") + callbackPath
	case r.TLS != nil:
		return "https://" + r.Host + callbackPath
	}
	return "http://" + r.Host + callbackPath
}

// attemptCookie binds a sign-in attempt to the browser that started it, so that an injected authorization code is
// rejected.
func attemptCookie(r *http.Request, value string, seconds int) *http.Cookie {
	return &http.Cookie{Name: sessionCookieName(r) + "_attempt", Value: value, Path: callbackPath, MaxAge: seconds,
		HttpOnly: true,
		Secure:   r.TLS != nil, SameSite: http.SameSiteLaxMode}
}

func (c *Console) toProvider(w http.ResponseWriter, r *http.Request) {
	to, a, err := c.options.Provider.Begin(r.Context(), c.callback(r))
	if err != nil {
		c.rejectSignIn(w, r, c.loginPage(redirectTarget(r)), http.StatusBadGateway,
			"Cannot reach the identity provider: "+
				err.Error())
		return
	}
	saved := url.Values{"state": {a.State}, "verifier": {a.Verifier}, "next": {redirectTarget(r)}}
	http.SetCookie(w, attemptCookie(r, saved.Encode(), int(attemptMax.Seconds())))
	http.Redirect(w, r, to, http.StatusSeeOther)
}

func (c *Console) fromProvider(w http.ResponseWriter, r *http.Request) {
	var saved url.Values
	if mine, err := r.Cookie(attemptCookie(r, "", 0).Name); err == nil {
		saved, _ = url.ParseQuery(mine.Value)
	}
	http.SetCookie(w, attemptCookie(r, "", -1))
	a, form := oauth.Attempt{State: saved.Get("state"), Verifier: saved.Get("verifier")},
		c.loginPage(localPath(saved.Get("next")))
	address, _, _ := net.SplitHostPort(r.RemoteAddr)
	switch {
	case a.State == "" || subtle.ConstantTimeCompare([]byte(a.State), []byte(r.FormValue("state"))) != 1:
		c.rejectSignIn(w, r, form, http.StatusForbidden,
			"This sign-in attempt has expired or was started in another browser. Sign in again.")
	case r.FormValue("error") != "":
		c.rejectSignIn(w, r, form, http.StatusForbidden,
			fmt.Sprintf("The identity provider rejected the sign-in: %.100s", r.FormValue("error")))
	case !c.logins.mayTry(address):
		c.rejectSignIn(w, r, form, http.StatusTooManyRequests, tooManyFailures)
	default:
		login, err := c.options.Provider.Finish(r.Context(), c.callback(r), r.FormValue("code"), a)
		if err != nil {
			c.logins.recordFailure(address)
			c.rejectSignIn(w, r, form, http.StatusForbidden, err.Error())
			return
		}
		c.startSession(w, r, form, login)
	}
}
