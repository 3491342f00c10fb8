package restcatalog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"odradek/internal/base/renewing"
)

// renewalBackoff is the pause after a failed renewal of a token that is still valid.
const renewalBackoff = 10 * time.Second

// newTokens uses OAuth2's client credentials grant. own must contain only the file's settings, so that a catalog cannot
// redirect the secret of another service. A renewal leaves most of a call's time for its request.
func (c *Catalog) newTokens(own *session) *renewing.Cache[string] {
	grant := &clientcredentials.Config{TokenURL: own.tokenURI, AuthStyle: oauth2.AuthStyleInParams,
		Scopes: []string{cmp.Or(own.file["scope"], "catalog")}, EndpointParams: url.Values{}}
	grant.ClientID, grant.ClientSecret = splitCredential(own.file["credential"])
	for _, key := range []string{"audience", "resource"} {
		if value := own.file[key]; value != "" {
			grant.EndpointParams.Set(key, value)
		}
	}
	client := &http.Client{Transport: tokenTransport{c, own}}
	return &renewing.Cache[string]{
		Request:  func() (renewing.Lease[string], error) { return c.requestToken(grant, client) },
		Backoff:  func(int) time.Duration { return renewalBackoff },
		Patience: c.options.Timeout / 4,
	}
}

func (c *Catalog) requestToken(grant *clientcredentials.Config, client *http.Client) (renewing.Lease[string], error) {
	ctx, cancel := context.WithTimeout(context.Background(), c.options.Timeout)
	defer cancel()
	start, lifetime := time.Now(), time.Hour
	token, err := grant.Token(context.WithValue(ctx, oauth2.HTTPClient, client))
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return renewing.Lease[string]{}, failed.Err
	} else if err != nil { // The library's error can quote the response.
		return renewing.Lease[string]{}, errors.New("the response has no valid access_token and expires_in")
	}
	if !token.Expiry.IsZero() {
		lifetime = min(time.Until(token.Expiry), 24*time.Hour)
	}
	return renewing.Lease[string]{Value: token.AccessToken, RenewAt: start.Add(lifetime * 3 / 4),
		Expires: start.Add(lifetime)}, nil
}

// tokenTransport sends a token request like any other request: with the file's headers, without following redirects,
// and without secrets in its errors.
type tokenTransport struct {
	catalog *Catalog
	session *session
}

// RoundTrip implements http.RoundTripper.
func (t tokenTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	defer r.Body.Close()
	form, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	var body json.RawMessage
	post := request{r.Method, r.URL.String(), r.Header.Get("Content-Type"), form}
	if err := t.catalog.send(r.Context(), t.session, post, &body); err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(body))}, nil
}
