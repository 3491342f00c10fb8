package chart

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"odradek/internal/e2e/pods"
)

const (
	release      = "shop"
	setClusterID = "clusterId=4L6g3nShT-eMCtK--X86sw"
)

// helm runs Helm with its own home directory and an explicit kubeconfig, so that it never finds a real cluster.
type helm struct {
	chart, home, kubeconfig string
}

var appVersion = regexp.MustCompile(`(?m)^appVersion: .*`)

// newHelm unpacks a packaged chart, or copies a source directory. The copy has the appVersion that the cases expect.
func newHelm(dir, chart string) (*helm, error) {
	home, err := os.MkdirTemp(dir, "helm")
	if err != nil {
		return nil, err
	}
	h := &helm{chart: filepath.Join(home, "odradek"), home: home, kubeconfig: filepath.Join(home, "no-cluster")}
	if err := os.WriteFile(h.kubeconfig, nil, 0o600); err != nil {
		return nil, err
	}
	if info, err := os.Stat(chart); err != nil {
		return nil, err
	} else if !info.IsDir() {
		if out, err := exec.Command("tar", "-xzf", chart, "-C", home).CombinedOutput(); err != nil {
			return nil, fmt.Errorf("unpacking %s: %w: %s", chart, err, out)
		}
	} else if err := os.CopyFS(h.chart, os.DirFS(chart)); err != nil {
		return nil, err
	}
	path := filepath.Join(h.chart, "Chart.yaml")
	text, err := os.ReadFile(path)
	filled := appVersion.ReplaceAllString(strings.Replace(string(text), "SEMANTIC", "1.10.0", 1), "appVersion: 1.10.0")
	return h, errors.Join(err, os.WriteFile(path, []byte(filled), 0o644))
}

func (h *helm) run(ctx context.Context, stdin string, args ...string) (string, error) {
	return h.runProgram(ctx, stdin, "helm", args...)
}

// runProgram runs helm or kubectl, and returns its standard output. The error has both outputs.
func (h *helm) runProgram(ctx context.Context, stdin, program string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, program, append([]string{"--kubeconfig", h.kubeconfig}, args...)...)
	var stderr strings.Builder
	cmd.Env = []string{"HOME=" + h.home, "PATH=" + os.Getenv("PATH"), "GOGC=400"}
	cmd.Stdin, cmd.Stderr = strings.NewReader(stdin), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%s%s", program, args[0], err, out, &stderr)
	}
	return string(out), err
}

func (h *helm) template(ctx context.Context, namespace, values string, flags ...string) (string, error) {
	return h.run(ctx, values, append([]string{"template", release, h.chart, "--namespace", namespace,
		"--set", setClusterID, "--values", "-"}, flags...)...)
}

// object has the fields that the checks read from the chart's resources, of whichever kind.
type object struct {
	Kind     string
	Metadata pods.Metadata
	Data     map[string]string
	Spec     struct {
		Replicas             int
		Template             pods.Manifest
		VolumeClaimTemplates []struct{ Metadata pods.Metadata }
		Ports                []servicePort
		Endpoints            []struct {
			Port, Scheme, Path string
			Authorization      *struct{ Credentials pods.Reference }
			TLSConfig          struct{ ServerName string }
		}
	}
}

type servicePort struct {
	Name           string
	Port, NodePort int
}

// decode returns the first object of each kind in a manifest.
func decode(manifest string) (map[string]*object, error) {
	objects := map[string]*object{}
	for decoder := yaml.NewDecoder(strings.NewReader(manifest)); ; {
		var document any
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			return objects, nil
		} else if err != nil {
			return nil, err
		}
		text, err := json.Marshal(document)
		o := new(object)
		if err = errors.Join(err, json.Unmarshal(text, o)); err != nil {
			return nil, err
		}
		if objects[o.Kind] == nil {
			objects[o.Kind] = o
		}
	}
}
