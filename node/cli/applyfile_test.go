package cli

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/node/runtime"
)

// withResources returns the flags of a new node whose apply file is handled by create.
func withResources(t *testing.T, create CreateResources) *serveFlags {
	t.Setenv(applyFileVariable, "resources.yaml")
	f := flagsFor(filepath.Join(t.TempDir(), "data"))
	f.beside.Resources = func(string) (CreateResources, error) { return create, nil }
	return f
}

func TestSingleNodeRetriesApplyFile(t *testing.T) {
	failure := errors.New("topic orders was created by another client")
	end, _ := serving(t, withResources(t, func(context.Context, runtime.LocalEndpoint, func(string)) (int, error) {
		defer func() { failure = nil }()
		return 0, failure
	}))
	if err := end(); err != nil {
		t.Error(err)
	}
}

// useTopic sends the Metadata request with which a producer creates a topic.
func useTopic(address, topic string) (errcode.Code, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	req := &kmsg.MetadataRequest{Version: 1, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}
	if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, req, 1)); err != nil {
		return 0, err
	}
	var header struct{ Size, Correlation int32 }
	if err := binary.Read(conn, binary.BigEndian, &header); err != nil {
		return 0, err
	}
	body, resp := make([]byte, header.Size-4), &kmsg.MetadataResponse{Version: 1}
	if _, err := io.ReadFull(conn, body); err != nil {
		return 0, err
	}
	if err := resp.ReadFrom(body); err != nil {
		return 0, err
	}
	return errcode.Code(resp.Topics[0].ErrorCode), nil
}

func TestApplyFilePrecedesAutomaticCreation(t *testing.T) {
	var address string
	create := func(_ context.Context, at runtime.LocalEndpoint, _ func(string)) (int, error) {
		address = at.Address
		if code, err := useTopic(address, "orders"); code != errcode.LeaderNotAvailable {
			t.Errorf("before the file is applied, the result is %v, %v", code, err)
		}
		return 0, nil
	}
	end, _ := serving(t, withResources(t, create))
	if code, err := useTopic(address, "orders"); code != errcode.None || err != nil {
		t.Errorf("after the file is applied, the result is %v, %v", code, err)
	}
	if err := end(); err != nil {
		t.Error(err)
	}
}

func TestClusterMemberSurvivesApplyFile(t *testing.T) {
	create := CreateResources(func(context.Context, runtime.LocalEndpoint, func(string)) (int, error) {
		return 0, errors.New("too few brokers")
	})
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		err := create.retry(t.Context(), runtime.LocalEndpoint{}, slog.New(slog.NewTextHandler(&out, nil)),
			clusterStartTimeout)
		if text := out.String(); err != nil || strings.Count(text, "try again: too few brokers") != 1 ||
			!strings.Contains(text, "without the missing resources: too few brokers") {
			t.Errorf("%v\n%s", err, text)
		}
	})
}

func TestSignalDuringApplyFileReportsNoReadiness(t *testing.T) {
	ctx, signal := context.WithCancel(t.Context())
	defer signal()
	f := withResources(t, func(ctx context.Context, _ runtime.LocalEndpoint, _ func(string)) (int, error) {
		signal()
		<-ctx.Done()
		return 0, ctx.Err()
	})
	out := new(output)
	if err := serve(ctx, f, out); err != nil || strings.Contains(out.String(), "Odradek is ready") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestApplyFile(t *testing.T) {
	data := filepath.Join(t.TempDir(), "data")
	f := flagsFor(data)
	f.beside.Resources = func(path string) (CreateResources, error) {
		if path == "invalid.yaml" {
			return nil, errors.New("syntax error")
		}
		return func(context.Context, runtime.LocalEndpoint, func(string)) (int, error) {
			if path == "rejected.yaml" {
				return 0, errors.New("too few brokers")
			}
			return 2, nil
		}, nil
	}
	for path, want := range map[string]string{"": "names no file", "invalid.yaml": "syntax error"} {
		t.Setenv(applyFileVariable, path)
		wantRefused(t, f, applyFileVariable, want)
	}
	if !isAbsent(data) {
		t.Error("the node created its data directory although the file is invalid")
	}
	t.Setenv(applyFileVariable, "rejected.yaml")
	wantRefused(t, f, applyFileVariable, "too few brokers")

	t.Setenv(applyFileVariable, "valid.yaml\r")
	end, out := serving(t, f)
	beforeReady, _, _ := strings.Cut(out.String(), "Odradek is ready")
	if err := end(); err != nil || !strings.Contains(beforeReady, "created=2") {
		t.Errorf("%v\n%s", err, out)
	}
}
