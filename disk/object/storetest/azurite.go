package storetest

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"odradek/internal/base/freeport"
)

// The account of the Azurite server and its key. The name of the container is Bucket.
const (
	AzureAccount = "testaccount"
	AzureKey     = "dGhlIGtleSBvZiB0aGUgdGVzdCBhY2NvdW50"
)

// ErrNoAzurite explains how to install the emulator.
var ErrNoAzurite = errors.New("the emulator Azurite is missing; get it with: scripts/client-tools js-azurite")

// AzureURL returns the tier.url for a prefix of the test container.
func AzureURL(endpoint, prefix string) string {
	return fmt.Sprintf("azure://%s/%s/%s?endpoint=%s/%[1]s", AzureAccount, Bucket, prefix, endpoint)
}

// AzureSAS returns a SAS token for the test account. permissions is a subset of "rwdlc", in that order.
func AzureSAS(permissions string, expiry time.Time) string {
	const version, services, resources = "2019-12-12", "b", "co"
	end := expiry.UTC().Format(time.RFC3339)
	key, _ := base64.StdEncoding.DecodeString(AzureKey) // the constant is valid
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(strings.Join([]string{AzureAccount, permissions, services, resources, "", end, "", "", version,
		""}, "\n")))
	return url.Values{"sv": {version}, "ss": {services}, "srt": {resources}, "sp": {permissions}, "se": {end},
		"sig": {base64.StdEncoding.EncodeToString(mac.Sum(nil))}}.Encode()
}

// Azurite is Microsoft's emulator of Azure Blob Storage. It listens only on the loopback interface.
type Azurite struct {
	Endpoint string // an HTTP URL without a path

	cmd    *exec.Cmd
	exited chan struct{}
}

func findAzurite() (string, error) {
	dir, _ := filepath.Abs(cmp.Or(os.Getenv("ODRADEK_TREE"), "."))
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, ".clients", "js-azurite.installed")); err == nil {
			return filepath.Join(dir, ".clients", "js-azurite", "node_modules", ".bin", "azurite-blob"), nil
		}
	}
	return "", ErrNoAzurite
}

// StartAzurite starts a server with its data and its log in dir. Call Ready before you use it.
func StartAzurite(dir string) (*Azurite, error) {
	script, err := findAzurite()
	if err != nil {
		return nil, err
	}
	ports, err := freeport.Ports(1)
	if err = cmp.Or(err, os.MkdirAll(dir, 0o777)); err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(dir, "azurite.log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd := exec.Command("node", script, "--disableTelemetry", "--silent", "--location", dir,
		"--blobHost", "127.0.0.1", "--blobPort", fmt.Sprint(ports[0]), "--blobKeepAliveTimeout", "120")
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = dir, log, log, endWithParent()
	cmd.Env = []string{"HOME=" + dir, "AZURITE_ACCOUNTS=" + AzureAccount + ":" + AzureKey}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	a := &Azurite{Endpoint: fmt.Sprintf("http://127.0.0.1:%d", ports[0]), cmd: cmd, exited: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // Ready reports an early exit
		close(a.exited)
	}()
	return a, nil
}

// Ready waits for the server, and creates the container.
func (a *Azurite) Ready(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPut, fmt.Sprintf("%s/%s/%s?restype=container&%s", a.Endpoint,
		AzureAccount, Bucket, AzureSAS("wc", time.Now().Add(time.Hour))), nil)
	for err == nil {
		if response, err := http.DefaultClient.Do(r); err == nil {
			defer response.Body.Close()
			if response.StatusCode != http.StatusCreated && response.StatusCode != http.StatusConflict {
				return fmt.Errorf("cannot create the container: %s", response.Status)
			}
			return nil
		}
		select {
		case <-a.exited:
			err = errors.New("the process has exited")
		case <-ctx.Done():
			err = ctx.Err()
		case <-time.After(50 * time.Millisecond):
		}
	}
	return fmt.Errorf("cannot start Azurite (see %s): %w", filepath.Join(a.cmd.Dir, "azurite.log"), err)
}

// Stop kills the server and waits for it to exit.
func (a *Azurite) Stop() {
	_ = a.cmd.Process.Kill() // it fails only if the process has exited
	<-a.exited
}
