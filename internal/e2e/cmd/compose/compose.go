// Package compose checks the Docker Compose examples.
package compose

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.yaml.in/yaml/v3"

	"odradek/internal/e2e/harness"
	"odradek/internal/e2e/pods"
)

// Command is scripts/e2e compose-check.
var Command = harness.Command{
	Name:    "compose-check",
	Usage:   "BINARY",
	Summary: "Run the services of the Docker Compose examples",
	Help: `Runs each service of docs/examples/compose-*.yaml as a process with the image's settings and the
service's environment, host name, volumes and published ports. It waits for the health checks, runs
the docker compose exec commands of the manual, and produces and consumes from the host and from
another container. It then recreates the containers and reads the records again.

Exit code 3: ip or user namespaces are not available.`,
	Run:           run,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

// file has every field that the examples may use. The check fails on others, because it would not apply them.
type file struct {
	Services    map[string]service
	Volumes     map[string]any
	Environment any `yaml:"x-environment"`
	Node        any `yaml:"x-node"`
}

type service struct {
	Image          string
	Ports, Volumes []string
	Environment    map[string]string
	Healthcheck    struct {
		Test        []string
		Interval    string
		StartPeriod string `yaml:"start_period"`
	}
}

// examples have the bootstrap addresses that the manual states.
var examples = []struct{ file, host, internal string }{
	{"compose-single.yaml", "127.0.0.1:9092", "odradek:19092"},
	{"compose-cluster.yaml", "127.0.0.1:9092,127.0.0.1:9094,127.0.0.1:9096",
		"broker-1:19092,broker-2:19092,broker-3:19092"},
}

func run(ctx context.Context, env *harness.Env) error {
	binary, _, err := env.ParseBinary(0, 0)
	if err != nil {
		return err
	}
	manual, err := os.ReadFile(env.Tree("docs/get-started/docker.md"))
	if err != nil {
		return err
	}
	return pods.Sandbox(ctx, env, binary, func(host *pods.Host) error {
		for _, e := range examples {
			if !strings.Contains(string(manual), "`"+e.host+"`") ||
				!strings.Contains(string(manual), "`"+e.internal+"`") {
				return fmt.Errorf("the manual does not state the addresses %s and %s", e.host, e.internal)
			}
			p := &project{host: host, name: e.file}
			if err := p.read(env.Tree("docs/examples/" + e.file)); err != nil {
				return err
			}
			if err := p.check(ctx, string(manual), e.host, e.internal); err != nil {
				return fmt.Errorf("%s: %w", e.file, err)
			}
			fmt.Printf("%s: healthy; clients on the host and in a container work; records survive down and up\n",
				e.file)
		}
		return nil
	})
}

func (p *project) read(path string) error {
	text, err := os.Open(path)
	if err != nil {
		return err
	}
	defer text.Close()
	decoder := yaml.NewDecoder(text)
	decoder.KnownFields(true)
	if err := decoder.Decode(&p.file); err != nil {
		return fmt.Errorf("%s: %w", filepath.Base(path), err)
	}
	return nil
}

var execLine = regexp.MustCompile(`(?m)^docker compose exec (\S+) (.*)$`)

func (p *project) check(ctx context.Context, manual, fromHost, fromContainer string) error {
	if err := p.up(ctx); err != nil {
		return err
	}
	topic := ""
	for _, m := range execLine.FindAllStringSubmatch(manual, -1) {
		if c := p.containers[m[1]]; c != nil {
			if _, err := c.Exec("", strings.Fields(m[2])...); err != nil {
				return err
			}
			if _, rest, ok := strings.Cut(m[2], "topic create "); ok {
				topic = strings.Fields(rest)[0]
			}
		}
	}
	if topic == "" {
		return errors.New("the manual creates no topic in this example")
	}
	pod, err := p.host.NewPod("application")
	if err != nil {
		return err
	}
	defer pod.Close()
	application, err := pod.NewContainer(nil, nil, true)
	if err != nil {
		return err
	}
	_, err = application.Exec("container\n", "odradek", "produce", topic, "--bootstrap", fromContainer)
	if err != nil {
		return err
	}
	if err := useFromHost(ctx, fromHost, topic); err != nil {
		return err
	}
	if err := errors.Join(p.down(), p.up(ctx)); err != nil {
		return err
	}
	out, err := application.Exec("", "odradek", "consume", topic, "--bootstrap", fromContainer)
	if err == nil && (!strings.Contains(out, "container\n") || !strings.Contains(out, "host\n")) {
		err = fmt.Errorf("records are missing after down and up: %q", out)
	}
	return errors.Join(err, p.down())
}

// useFromHost produces one record and consumes two. The brokers must advertise published ports.
func useFromHost(ctx context.Context, bootstrap, topic string) error {
	published := strings.Split(bootstrap, ",")
	client, err := kgo.NewClient(kgo.SeedBrokers(published...), kgo.ConsumeTopics(topic),
		kgo.DefaultProduceTopic(topic))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	brokers, err := kadm.NewClient(client).ListBrokers(ctx)
	if err != nil {
		return err
	}
	for _, b := range brokers {
		if address := fmt.Sprint(b.Host, ":", b.Port); !slices.Contains(published, address) {
			return fmt.Errorf("broker %d advertises %s to the host, which is not a published port", b.NodeID, address)
		}
	}
	err = client.ProduceSync(ctx, kgo.StringRecord("host")).FirstErr()
	for n := 0; n < 2 && err == nil; {
		fetches := client.PollFetches(ctx)
		n, err = n+fetches.NumRecords(), fetches.Err()
	}
	return err
}
