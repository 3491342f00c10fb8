package azure

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"odradek/disk/object/progress"
	"odradek/internal/base/input/textfile"
	"odradek/internal/base/renewing"
)

// renewalPause is the minimum time between requests to the token service while the current token is valid.
const renewalPause = 10 * time.Second

// identity exchanges a Kubernetes service account token for access tokens of Microsoft Entra ID. It renews a token in
// the background after half of its lifetime, and uses it until it expires or has been replaced.
type identity struct {
	http              *http.Client
	timeout           time.Duration
	tokenURL          *url.URL
	client, tokenFile string
	tokens            renewing.Cache[string]
}

func newIdentity(transport http.RoundTripper, timeout time.Duration) (*identity, error) {
	for _, name := range []string{"AZURE_TENANT_ID", "AZURE_CLIENT_ID", "AZURE_FEDERATED_TOKEN_FILE"} {
		if os.Getenv(name) == "" {
			return nil, fmt.Errorf("credentials=workload-identity requires %s: on AKS, label the pod with "+
				"azure.workload.identity/use=true, and annotate its service account with the client ID", name)
		}
	}
	authority, err := url.Parse(cmp.Or(os.Getenv("AZURE_AUTHORITY_HOST"), "https://login.microsoftonline.com/"))
	if err != nil || !isConfidential(authority) {
		return nil, errors.New("AZURE_AUTHORITY_HOST must have the form https://HOST/")
	}
	// A redirect could send the assertion to another host.
	client := &http.Client{Transport: transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	id := &identity{http: client, timeout: timeout,
		tokenURL: authority.JoinPath(os.Getenv("AZURE_TENANT_ID"), "oauth2/v2.0/token"),
		client:   os.Getenv("AZURE_CLIENT_ID"), tokenFile: os.Getenv("AZURE_FEDERATED_TOKEN_FILE")}
	id.tokens = renewing.Cache[string]{Request: id.request, Backoff: func(int) time.Duration { return renewalPause }}
	_, err = id.assertion()
	return id, err
}

// isConfidential reports whether a token that is sent to u is encrypted or stays on this host.
func isConfidential(u *url.URL) bool {
	host := u.Hostname()
	return u.Scheme == "https" && host != "" ||
		u.Scheme == "http" && (host == "localhost" || net.ParseIP(host).IsLoopback())
}

func (id *identity) get(ctx context.Context) (credential, error) {
	token, err := id.tokens.Get(ctx)
	if err != nil {
		if ctx.Err() != nil {
			err = explainNetwork(ctx, err, id.tokenURL.Host, "AZURE_AUTHORITY_HOST")
		}
		return credential{}, fmt.Errorf("cannot get a token for the workload identity %s: %w", id.client, err)
	}
	return credential{bearer: token, origin: "the role of the workload identity " + id.client}, nil
}

// rejected makes a renewal due, but keeps the token, because the rejection may be temporary too.
func (id *identity) rejected() { id.tokens.Renew(renewalPause) }

// assertion reads the service account token, which Kubernetes replaces regularly.
func (id *identity) assertion() (string, error) {
	text, err := textfile.Read(id.tokenFile, maxMessageBytes)
	if err != nil {
		return "", fmt.Errorf("cannot read AZURE_FEDERATED_TOKEN_FILE: %w", err)
	}
	return strings.TrimSpace(text), nil
}

func (id *identity) request() (lease renewing.Lease[string], _ error) {
	assertion, err := id.assertion()
	if err != nil {
		return lease, err
	}
	ctx, watch := progress.Start(context.Background(), id.timeout)
	defer watch.End()
	grant := clientcredentials.Config{ClientID: id.client, TokenURL: id.tokenURL.String(),
		Scopes: []string{"https://storage.azure.com/.default"}, AuthStyle: oauth2.AuthStyleInParams,
		EndpointParams: url.Values{"client_assertion": {assertion},
			"client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}}}
	start := time.Now()
	token, err := grant.Token(context.WithValue(ctx, oauth2.HTTPClient, id.http))
	if err != nil || !token.Expiry.After(start) {
		return lease, id.explain(ctx, err)
	}
	lifetime := min(time.Until(token.Expiry), 24*time.Hour)
	lease.Value, lease.RenewAt, lease.Expires = token.AccessToken, start.Add(lifetime/2), start.Add(lifetime)
	return lease, nil
}

// explain describes why there is no token. It includes only the error codes of the response, because the rest may echo
// the request.
func (id *identity) explain(ctx context.Context, err error) error {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return explainNetwork(ctx, failed.Err, id.tokenURL.Host, "AZURE_AUTHORITY_HOST")
	}
	denial, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return fmt.Errorf("%s returned no valid token: check AZURE_AUTHORITY_HOST", id.tokenURL.Host)
	}
	var body struct {
		Codes []int `json:"error_codes"`
	}
	status := denial.Response.StatusCode
	err = fmt.Errorf("%s returned status %d and no token", id.tokenURL.Host, status)
	if json.Unmarshal(denial.Body, &body) == nil && len(body.Codes) > 0 {
		err = fmt.Errorf("%w (%s, AADSTS%d)", err, errorCode(denial.ErrorCode), body.Codes[0])
	}
	if status < http.StatusInternalServerError && status != http.StatusTooManyRequests {
		err = fmt.Errorf("%w: check AZURE_TENANT_ID, AZURE_CLIENT_ID and the identity's federated credential", err)
	}
	return err
}
