package awskeys

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestErrorPageOfCredentialServiceIsExplained(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "<html>Sign in</html>")
	}))
	defer server.Close()
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("token"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("AWS_ENDPOINT_URL_STS", server.URL)
	t.Setenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "")
	t.Setenv(fullURIVariable, server.URL)
	t.Setenv(relativeURIVariable, "")
	t.Setenv(tokenFileVariable, "")
	container, err := containerProvider()
	if err != nil {
		t.Fatal(err)
	}
	for i, keys := range []*Cache{container, newWebIdentity(token, "arn:aws:iam::1:role/a", "", "us-east-1")} {
		if _, err := keys.Get(t.Context()); err == nil || !strings.Contains(err.Error(), "unknown format") {
			t.Errorf("source %d returned %v", i, err)
		}
	}
}
