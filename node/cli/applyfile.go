package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"odradek/core/config"
	"odradek/node/runtime"
	"odradek/node/settings"
)

// applyFileVariable names a file or directory in the format of odradek apply. It is a variable, not a flag, because a
// CI service container often cannot set a command line. See design record 131.
const applyFileVariable = "ODRADEK_APPLY_FILE"

// clusterStartTimeout is how long a node of a larger cluster tries to create the resources. Other brokers may not have
// registered yet, or may be creating the same resources.
const clusterStartTimeout = time.Minute

// minApplyAttempts also applies to a single node. Its listeners are already open, so an attempt fails if a client
// creates one of the resources at the same time.
const minApplyAttempts = 3

// CreateResources creates the missing resources of a file, and returns how many it has created.
type CreateResources func(ctx context.Context, endpoint runtime.LocalEndpoint, warn func(string)) (int, error)

// readApplyFile parses the file that applyFileVariable names. It returns nil if there is nothing to create. A node that
// is only a controller ignores the variable, so that all nodes can share an environment.
func (b *Services) readApplyFile(cfg *config.Node, given *settings.Settings) (create CreateResources, err error) {
	path, named := os.LookupEnv(applyFileVariable)
	if !named || b.Resources == nil || !cfg.Broker {
		return nil, nil
	}
	if path = strings.TrimSpace(path); path == "" || path == "-" {
		err = errors.New("the variable names no file; set it to the path of a file for odradek apply, or unset it")
	} else if err = runtime.CheckBrokerEndpoint(cfg, given.Entries()); err == nil {
		create, err = b.Resources(path)
	}
	if err != nil {
		return nil, UsageError{fmt.Errorf("%s: %w", applyFileVariable, err)}
	}
	return create, nil
}

// nodeOptions returns the options of a node that creates no topic automatically until createResources has returned.
func (s *startup) nodeOptions() runtime.Options {
	s.applying = new(atomic.Bool)
	s.applying.Store(s.resources != nil)
	options := s.options
	options.DefersCreation = s.applying.Load
	return options
}

func (s *startup) createResources(ctx context.Context, node *runtime.Node, log *slog.Logger) error {
	err := s.resources.run(ctx, node, log)
	s.applying.Store(err != nil || ctx.Err() != nil) // the node is then about to stop
	return err
}

// run creates the resources through a running broker. It returns nil if a signal interrupts it.
func (create CreateResources) run(ctx context.Context, node *runtime.Node, log *slog.Logger) error {
	if create == nil {
		return nil
	}
	endpoint, ok := node.BrokerEndpoint()
	if !ok {
		return fmt.Errorf("%s: %w", applyFileVariable, runtime.ErrNoOwnCredentials)
	}
	if cfg := node.Config(); !cfg.Controller || len(cfg.Voters()) > 1 {
		return create.retry(ctx, endpoint, log, clusterStartTimeout)
	}
	return create.retry(ctx, endpoint, log, 0)
}

// retry makes the attempts. patience is 0 on a single node, which fails if they all do. A member of a cluster only logs
// that, because the quorum and its partitions may depend on it.
func (create CreateResources) retry(ctx context.Context, endpoint runtime.LocalEndpoint, log *slog.Logger,
	patience time.Duration) error {
	deadline := time.Now().Add(patience)
	warned := map[string]bool{}
	warn := func(reason string) {
		if !warned[reason] {
			warned[reason] = true
			log.Warn("apply-file-warning", "reason", reason)
		}
	}
	for total, attempt := 0, 1; ; attempt++ {
		created, err := create(ctx, endpoint, warn)
		switch total += created; {
		case err == nil:
			log.Info("apply-file-done", "created", total)
			return nil
		case ctx.Err() != nil:
			return nil
		case attempt < minApplyAttempts:
		case patience == 0:
			return fmt.Errorf("%s: %w", applyFileVariable, err)
		case time.Now().After(deadline):
			warn("the broker continues without the missing resources: " + err.Error())
			return nil
		default:
			warn("the broker will try again: " + err.Error())
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}
