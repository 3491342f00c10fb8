package mskiam

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/core/security"
	"odradek/internal/testkit/need"
	"odradek/net/wire"
)

const broker = "127.0.0.1:9098" // only signed, never dialed

// roleSigner returns a signer that assumes a role at a mock of STS.
func roleSigner(t *testing.T, sts http.HandlerFunc) *signer {
	server := httptest.NewServer(sts)
	t.Cleanup(server.Close)
	t.Setenv("AWS_ENDPOINT_URL_STS", server.URL)
	return &signer{identity: security.AWS{Region: "eu-west-1",
		Role: security.AWSRole{ARN: "reader", AccessKeyID: "id", SecretKey: "secret"}}}
}

func TestFailedRenewalKeepsValidKeys(t *testing.T) {
	s := roleSigner(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })
	for _, left := range []time.Duration{time.Hour, -time.Hour} {
		s.keys.Store(&credentials.Value{Expiration: time.Now().Add(left)})
		if err := s.Prepare(t.Context(), broker); (err == nil) != (left > 0) {
			t.Errorf("with keys that expire in %v: got %v", left, err)
		}
	}
}

func TestSlowSourceOutlivesAConnectionAttempt(t *testing.T) {
	var requests atomic.Int32
	respond := make(chan struct{})
	s := roleSigner(t, func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		<-respond
		fmt.Fprint(w, `<AssumeRoleResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleResult>
			<Credentials><AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey>
			<Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`)
	})
	err := s.Prepare(t.Context(), broker)
	close(respond)
	if !strings.Contains(fmt.Sprint(err), "has not responded") || errors.Is(err, wire.ErrRefused) {
		t.Errorf("got %v, want a retriable error about the source", err)
	}
	need.Eventually(t, "the keys are loaded", func() bool { return s.Prepare(t.Context(), broker) == nil })
	if n := requests.Load(); n != 1 {
		t.Errorf("STS received %d requests", n)
	}
}
