package storetest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/internal/base/freeport"
)

// The bucket and the static credentials of the test server.
const (
	Bucket    = "odradek"
	Region    = "us-east-1"
	AccessKey = "test"
	SecretKey = "testsecret"
)

// ErrNoSeaweedFS explains how to install the test server.
var ErrNoSeaweedFS = errors.New("SeaweedFS is missing; get it with: " +
	"micromamba create -y -p .clients/seaweedfs --override-channels -c conda-forge seaweedfs=4.18")

// UseCredentials puts the test server's credentials into the environment, and disables the instance metadata service.
// setenv is os.Setenv or the Setenv of a test.
func UseCredentials(setenv func(name, value string)) {
	setenv("AWS_ACCESS_KEY_ID", AccessKey)
	setenv("AWS_SECRET_ACCESS_KEY", SecretKey)
	setenv("AWS_SESSION_TOKEN", "")
	setenv("AWS_EC2_METADATA_DISABLED", "true")
}

// URL returns the tier.url for a prefix of the test bucket.
func URL(endpoint, prefix string) string {
	return fmt.Sprintf("s3://%s/%s?region=%s&endpoint=%s", Bucket, prefix, Region, endpoint)
}

// FindSeaweedFS returns the path of the weed program. It looks in .clients/seaweedfs of the source tree, then in PATH.
func FindSeaweedFS() (string, error) {
	dir, _ := filepath.Abs(cmp.Or(os.Getenv("ODRADEK_TREE"), "."))
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if path, err := exec.LookPath(filepath.Join(dir, ".clients", "seaweedfs", "bin", "weed")); err == nil {
			return path, nil
		}
	}
	if path, err := exec.LookPath("weed"); err == nil {
		return path, nil
	}
	return "", ErrNoSeaweedFS
}

// SeaweedFS is an S3 server that listens only on the loopback interface.
type SeaweedFS struct {
	Endpoint string // an HTTP URL

	cmd    *exec.Cmd
	exited chan struct{}
	ports  []int
}

// StartSeaweedFS starts a server with its data and its log in dir. Call Ready before you use it.
func StartSeaweedFS(dir string) (*SeaweedFS, error) {
	program, err := FindSeaweedFS()
	if err != nil {
		return nil, err
	}
	ports, err := freeport.Ports(8)
	if err = cmp.Or(err, os.MkdirAll(dir, 0o777)); err != nil {
		return nil, err
	}
	args := []string{"-logtostderr=true", "server", "-dir=" + dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
		"-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=256", "-volume.max=32", "-s3",
		"-s3.port.iceberg=0"}
	for i, service := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, fmt.Sprintf("-%s.port=%d", service, ports[2*i]),
			fmt.Sprintf("-%s.port.grpc=%d", service, ports[2*i+1]))
	}
	log, err := os.Create(filepath.Join(dir, "weed.log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	s := &SeaweedFS{Endpoint: fmt.Sprintf("http://127.0.0.1:%d", ports[0]), cmd: exec.Command(program, args...),
		exited: make(chan struct{}), ports: ports}
	s.cmd.Dir, s.cmd.Stdout, s.cmd.Stderr, s.cmd.SysProcAttr = dir, log, log, endWithParent()
	s.cmd.Env = []string{"HOME=" + dir} // so that it reads no configuration of the user
	UseCredentials(func(name, value string) { s.cmd.Env = append(s.cmd.Env, name+"="+value) })
	if err := s.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = s.cmd.Wait() // it always ends by a signal, or Ready reports the exit
		close(s.exited)
	}()
	return s, nil
}

// Ready creates Bucket and waits until it accepts objects. That takes 15 seconds from the start, during which the
// server is idle.
func (s *SeaweedFS) Ready(ctx context.Context) error {
	if err := s.createBucket(ctx); err != nil {
		return fmt.Errorf("SeaweedFS did not start (see %s): %w", filepath.Join(s.cmd.Dir, "weed.log"), err)
	}
	return nil
}

func (s *SeaweedFS) createBucket(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	client, err := minio.New(strings.TrimPrefix(s.Endpoint, "http://"), &minio.Options{Region: Region, MaxRetries: 1,
		Creds: credentials.NewStaticV4(AccessKey, SecretKey, ""), BucketLookup: minio.BucketLookupPath})
	if err != nil {
		return err
	}
	for created := false; ; {
		if !created {
			err = client.MakeBucket(ctx, Bucket, minio.MakeBucketOptions{})
			created = err == nil || minio.ToErrorResponse(err).Code == minio.BucketAlreadyOwnedByYou
		}
		for i := 0; created && i < 2; i++ { // only the second upload waits for the server's warm-up
			_, err = client.PutObject(ctx, Bucket, "ready", strings.NewReader("ready"), 5, minio.PutObjectOptions{})
		}
		if err == nil {
			return client.RemoveObject(ctx, Bucket, "ready", minio.RemoveObjectOptions{})
		}
		select {
		case <-s.exited:
			return errors.New("the process has exited")
		case <-ctx.Done():
			return err
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// Stop kills the server and waits for it to exit.
func (s *SeaweedFS) Stop() {
	_ = s.cmd.Process.Kill() // it fails only if the process has exited
	<-s.exited
	for _, port := range s.ports { // it names its Unix sockets after its ports
		sockets, _ := filepath.Glob(fmt.Sprintf("/tmp/seaweed*-%d.sock", port))
		for _, socket := range sockets {
			_ = os.Remove(socket) // a leftover does no harm
		}
	}
}
