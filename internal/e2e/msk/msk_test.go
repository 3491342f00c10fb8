// Package msk tests IAM authentication against an imitation of Amazon MSK that verifies signatures with AWS's library.
// All keys are made up, every client names its source of keys, and all servers are on the loopback interface.
package msk

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-msk-iam-sasl-signer-go/signer"
	"github.com/aws/aws-sdk-go-v2/aws"
	franz "github.com/twmb/franz-go/pkg/sasl/aws"

	"odradek/internal/base/freeport"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

// configurations are the client properties that AWS documents, without the end of the JAAS line.
var configurations = map[string]string{
	"AWS_MSK_IAM": `sasl.mechanism=AWS_MSK_IAM
sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler
sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required `,
	"OAUTHBEARER": `sasl.mechanism=OAUTHBEARER
sasl.login.callback.handler.class=software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler
sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler
sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required `,
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// TestGatewayAcceptsOtherSigners shows that the imitation expects the messages that clients of the real service send.
func TestGatewayAcceptsOtherSigners(t *testing.T) {
	const host = "b-1.shop.kafka." + region + ".amazonaws.com" // only signed
	for _, keys := range []aws.Credentials{keysOf("user"), keysOf("role")} {
		token, _, err := signer.GenerateAuthTokenFromCredentialsProvider(t.Context(), region,
			aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return keys, nil }))
		_, verifyErr := verify("OAUTHBEARER", []byte(token), host)
		must(t, err, verifyErr)
		_, message, err := franz.Auth{AccessKey: keys.AccessKeyID, SecretKey: keys.SecretAccessKey,
			SessionToken: keys.SessionToken}.AsManagedStreamingIAMMechanism().Authenticate(t.Context(), host+":9098")
		_, verifyErr = verify("AWS_MSK_IAM", message, host)
		must(t, err, verifyErr)
	}
}

type fixture struct {
	gateway
	t                    *testing.T
	binary, dir, address string
	env                  []string // the whole environment of a command
}

func start(t *testing.T) *fixture {
	f := &fixture{t: t, binary: os.Getenv("ODRADEK"), dir: t.TempDir()}
	if f.binary == "" {
		need.Missing(t, "set ODRADEK to the path of the binary")
	}
	t.Setenv("AWS_PROFILE", "")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	free, portErr := freeport.Addresses(1)
	must(t, err, portErr)
	f.address, f.backend = listener.Addr().String(), free[0]
	sts := httptest.NewServer(http.HandlerFunc(serveSTS))
	t.Cleanup(func() { listener.Close(); sts.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go f.serve(conn)
		}
	}()
	f.startNode("listeners=PLAINTEXT://"+f.backend, "advertised.listeners=PLAINTEXT://"+f.address)
	f.env = []string{"HOME=" + f.dir, "AWS_EC2_METADATA_DISABLED=true", "AWS_ENDPOINT_URL_STS=" + sts.URL,
		"AWS_ACCESS_KEY_ID=env", "AWS_SECRET_ACCESS_KEY=" + keysOf("env").SecretAccessKey, "AWS_ROLE_ARN=pod",
		"AWS_WEB_IDENTITY_TOKEN_FILE=" + f.write("token", "jwt")}
	return f
}

func (f *fixture) startNode(settings ...string) testcluster.Cluster {
	nodes, err := testcluster.Processes(f.binary, testcluster.Config{Dir: filepath.Join(f.t.TempDir(), "data"),
		Settings: append(settings, "offsets.topic.num.partitions=1")})
	must(f.t, err)
	f.t.Cleanup(nodes.Kill)
	must(f.t, nodes.Start(f.t.Context(), 2*time.Minute))
	return nodes
}

func (f *fixture) write(name, text string) string {
	path := filepath.Join(f.dir, name)
	must(f.t, os.WriteFile(path+".new", []byte(text), 0o600), os.Rename(path+".new", path))
	return path
}

func profile(name, id string) string {
	return fmt.Sprintf("[%s]\naws_access_key_id=%s\naws_secret_access_key=%s\n", name, id, keysOf(id).SecretAccessKey)
}

func (f *fixture) properties(name, mechanism, options, source string) string {
	return f.write(name+".properties", fmt.Sprintf("bootstrap.servers=%s\nsecurity.protocol=SASL_PLAINTEXT\n%s%s;\n"+
		"sasl.aws.region=%s\nsasl.aws.credentials=%s\n", f.address, configurations[mechanism], options, region, source))
}

func (f *fixture) run(stdin string, args ...string) error {
	cmd := exec.CommandContext(f.t.Context(), f.binary, args...)
	cmd.Env, cmd.Stdin = f.env, strings.NewReader(stdin)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

func TestCommands(t *testing.T) {
	f := start(t)
	file := "file:" + f.write("keys", profile("default", "first")+profile("other", "second"))
	for mechanism := range configurations {
		for _, c := range []struct{ source, options, id, failure string }{
			{source: "env", id: "env"},
			{source: file, id: "first"},
			{source: file, options: `awsProfileName="other"`, id: "second"},
			{source: "web-identity", id: "role-pod-jwt"},
			{source: "env", options: `awsRoleArn="reader" awsRoleExternalId="7"`, id: "role-reader-env7"},
			{source: "env", options: `awsRoleArn=a awsRoleAccessKeyId=own awsRoleSecretAccessKey=s`, id: "role-a-own"},
			{source: "env", options: `awsRoleArn="denied"`, failure: "cannot assume the role denied: not authorized"},
			{source: file, options: `awsProfileName="typo"`, failure: "has no section [typo]"},
			{source: "env", options: `awsProfileName="other"`, failure: "needs a credentials file"},
			{source: "env\nsasl.aws.region=us-east-1", failure: "wrong signature"},
			{source: "env\nsasl.aws.region=", failure: "set sasl.aws.region"},
			{source: "env\nsasl.aws.region=Ireland", failure: "invalid AWS region"},
			{source: "sso", failure: "is not supported"},
		} {
			err := f.run("", "topic", "list", "--config", f.properties("cli", mechanism, c.options, c.source))
			_, accepted := f.accepted.Load(mechanism + " " + c.id)
			if accepted != (err == nil) || accepted != (c.failure == "") ||
				!strings.Contains(fmt.Sprint(err), c.failure) {
				t.Errorf("%s with %+v: got %v", mechanism, c, err)
			}
		}
	}
}

func TestMirrorContinuesWithRotatedKeys(t *testing.T) {
	f := start(t)
	standby := f.startNode("mirror.sources.dir=" + f.dir)
	for mechanism := range configurations {
		name := strings.ToLower(mechanism[:3])
		f.properties(name, mechanism, "", "file:"+f.write(name, profile("default", "old")))
		cli := "--config=" + f.properties("cli", mechanism, "", "env")
		must(t, f.run("", "topic", "create", name, cli))
		_, err := standby.Command(t.Context(), "", "mirror", "create", name, "--topic", name)
		must(t, err)
		for _, id := range []string{"old", "new"} {
			f.write(name, profile("default", id))
			need.Eventually(t, "the mirror uses the key "+id, func() bool {
				_, accepted := f.accepted.Load(mechanism + " " + id)
				return accepted
			})
			must(t, f.run(id+"\n", "produce", name, cli))
			need.Eventually(t, "the mirror copies the record", func() bool {
				out, _ := standby.Command(t.Context(), "", "consume", name)
				return strings.Contains(out, id)
			})
		}
	}
	for identity := range f.changed.Range {
		t.Errorf("a connection has changed its identity to %s", identity)
	}
}
