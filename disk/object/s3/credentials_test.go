package s3

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"odradek/internal/base/aws/awskeys"
)

const (
	tokenFileVariable   = "AWS_WEB_IDENTITY_TOKEN_FILE"
	relativeURIVariable = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
	fullURIVariable     = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
)

// issuer is a loopback mock of the three services that issue temporary credentials. Each key has the next number.
func issuer(t *testing.T) string {
	var issued atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		expiry := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
		switch {
		case r.FormValue("WebIdentityToken") == "jwt":
			fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
				<AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>key%d</AccessKeyId>
				<SecretAccessKey>s</SecretAccessKey><Expiration>%s</Expiration></Credentials>
				</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, issued.Add(1), expiry)
		case r.URL.Path == "/container" || strings.HasSuffix(r.URL.Path, "/role"):
			fmt.Fprintf(w, `{"Code": "Success", "AccessKeyId": "key%d", "SecretAccessKey": "s", "Expiration": %q}`,
				issued.Add(1), expiry)
		default: // the instance's token, and its list of roles
			fmt.Fprint(w, "role")
		}
	}))
	t.Cleanup(server.Close)
	for _, name := range []string{"AWS_ENDPOINT_URL_STS", "AWS_EC2_METADATA_SERVICE_ENDPOINT"} {
		t.Setenv(name, server.URL)
	}
	return server.URL
}

func writeFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTemporaryCredentialsAreReloadedAfterARejection(t *testing.T) {
	for _, mode := range []string{"web-identity", "container", "instance"} {
		t.Run(mode, func(t *testing.T) {
			isolate(t)
			endpoint := issuer(t)
			var p *awskeys.Cache
			var err error
			switch mode {
			case "web-identity":
				t.Setenv(tokenFileVariable, writeFile(t, "jwt\n"))
				t.Setenv("AWS_ROLE_ARN", "arn")
				p, err = awskeys.Open(mode, "r", "")
			case "container":
				t.Setenv(fullURIVariable, endpoint+"/container")
				p, err = awskeys.Open(mode, "r", "")
			default:
				p, err = awskeys.Instance(endpoint)
			}
			if err != nil {
				t.Fatal(err)
			}
			keys := make(chan string, 3)
			s := mock(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
				_, key, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
				if keys <- key[:4]; strings.HasSuffix(r.URL.Path, "denied") {
					w.WriteHeader(http.StatusForbidden)
					return
				}
				w.WriteHeader(http.StatusNoContent)
			})
			s.credentials = p
			for _, step := range [][2]string{{"allowed", "key1"}, {"denied", "key1"}, {"allowed", "key2"}} {
				if err := s.Delete(t.Context(), step[0]); (err != nil) != (step[0] == "denied") || len(keys) == 0 {
					t.Fatalf("%s: got %v", step[0], err)
				}
				if key := <-keys; key != step[1] {
					t.Errorf("the request used %s, want %s", key, step[1])
				}
			}
		})
	}
}

func TestNoModeFallsBack(t *testing.T) {
	isolate(t)
	endpoint := issuer(t)
	expect := func(mode, want string) {
		t.Helper()
		if _, err := awskeys.Open(mode, "r", ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", mode, err, want)
		}
	}
	expect("web-identity", "needs the environment variable "+tokenFileVariable)
	expect("container", "needs the environment variable "+relativeURIVariable)
	expect("instance", "AWS_EC2_METADATA_DISABLED is true")
	expect("profile", "is not supported")
	t.Setenv(fullURIVariable, endpoint)
	t.Setenv(tokenFileVariable, writeFile(t, "jwt"))
	t.Setenv("AWS_SECRET_ACCESS_KEY", "")
	expect("env", "needs the environment variable AWS_SECRET_ACCESS_KEY")
	expect("container", "conflicts with the environment variable "+tokenFileVariable)
	if _, err := awskeys.Instance(endpoint); err == nil {
		t.Error("instance credentials accept the variables of other modes")
	}
}

func TestCredentialsFile(t *testing.T) {
	path := writeFile(t, "\ufeff# comment\r\n[default]\r\naws_access_key_id=a\r\naws_secret_access_key = b=\r\n"+
		"[other]\r\naws_access_key_id = c\r\n")
	keys, _ := awskeys.Open("file:"+path, "r", "default")
	value, err := keys.Get(t.Context())
	if err != nil || value.AccessKeyID != "a" || value.SecretAccessKey != "b=" {
		t.Errorf("got %+v, %v", value, err)
	}
	keys, _ = awskeys.Open("file:"+path, "r", "other")
	_, err = keys.Get(t.Context())
	if err == nil || !strings.Contains(err.Error(), "has no section [other] with") {
		t.Errorf("an incomplete profile returned %v", err)
	}
}
