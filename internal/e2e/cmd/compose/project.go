package compose

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"odradek/internal/e2e/pods"
)

// stopGracePeriod is longer than the 10 seconds of Compose, because the machine may be busy.
const stopGracePeriod = time.Minute

// project runs the services of one Compose file.
type project struct {
	host *pods.Host
	name string
	file file

	containers map[string]*pods.Container
	stops      []func() error
}

// up is docker compose up --wait.
func (p *project) up(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	p.containers, p.stops = map[string]*pods.Container{}, nil
	names := map[string][]string{}
	networks := map[string]*pods.Pod{}
	for name := range p.file.Services {
		pod, err := p.host.NewPod("0123456789ab") // the host name of a container is its ID
		if err != nil {
			return err
		}
		names[name], networks[name] = []string{pod.IP}, pod
	}
	p.host.DNS.Publish("compose", names)
	for name, s := range p.file.Services {
		process, err := p.start(name, &s, networks[name])
		if err != nil {
			return fmt.Errorf("service %s: %w", name, err)
		}
		go func() { cancel(fmt.Errorf("service %s has exited: %w", name, process.Wait())) }()
	}
	for name, s := range p.file.Services {
		if len(s.Healthcheck.Test) < 2 || s.Healthcheck.Test[0] != "CMD" {
			return fmt.Errorf("service %s needs a CMD health check, because the image has no shell", name)
		}
		if err := pods.Await(ctx, "the health check of "+name, func() error {
			_, err := p.containers[name].Exec("", s.Healthcheck.Test[1:]...)
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

func (p *project) start(name string, s *service, pod *pods.Pod) (*pods.Process, error) {
	var env []string
	for key, value := range s.Environment {
		env = append(env, key+"="+value)
	}
	var mounts []pods.Mount
	for _, v := range s.Volumes {
		volume, target, _ := strings.Cut(v, ":")
		if _, ok := p.file.Volumes[volume]; !ok {
			return nil, fmt.Errorf("the volume %s is not declared", volume)
		}
		source := filepath.Join(p.host.Dir, p.name+"-"+volume)
		if err := os.MkdirAll(source, 0o755); err != nil {
			return nil, err
		}
		mounts = append(mounts, pods.Mount{Source: source, Target: target})
	}
	for _, port := range s.Ports { // HOST:PORT:CONTAINER-PORT
		colon := strings.LastIndexByte(port, ':')
		published, err := pods.Forward(port[:max(colon, 0)], func() string { return pod.IP + port[colon:] })
		if err != nil {
			return nil, err
		}
		p.stops = append(p.stops, published.Close)
	}
	container, err := pod.NewContainer(env, mounts, false)
	if err != nil {
		return nil, err
	}
	process, err := container.Start()
	p.containers[name] = container
	p.stops = append(p.stops, func() error {
		defer pod.Close()
		return process.Stop(stopGracePeriod)
	})
	return process, err
}

// down is docker compose down, which keeps the volumes.
func (p *project) down() error {
	errs := make([]error, len(p.stops))
	var all sync.WaitGroup
	for i, stop := range p.stops {
		all.Go(func() { errs[i] = stop() })
	}
	all.Wait()
	return errors.Join(errs...)
}
