package beside

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// upgraded installs what the Helm chart makes with TLS and users, and upgrades it as a StatefulSet
// does: from the last pod to the first, each when the one before is ready. q.example is a directory
// with install.yaml and upgrade.yaml: see scripts/e2e chart-check.
func (q *quorum) upgraded(ctx context.Context) error {
	var releases []*statefulSet
	for _, name := range []string{"install.yaml", "upgrade.yaml"} {
		sets, err := readExample(filepath.Join(q.example, name))
		if err != nil || sets["odradek-play"] == nil {
			return fmt.Errorf("%s has no StatefulSet odradek-play: %v", name, err)
		}
		releases = append(releases, sets["odradek-play"])
	}
	if err := q.mountSecrets(); err != nil {
		return err
	}
	pods := []int{0, 1, 2}
	for _, id := range pods {
		q.all[id].roles = "broker,controller"
	}
	install := inTurn(func() error { return q.scale(ctx, releases[0], 0, 3) }, func() error { return q.load(ctx) })
	return q.take(ctx, new(int), step{"helm install", install, pods}, step{"helm upgrade", func() error {
		for i := 2; i >= 0; i-- {
			if err := errors.Join(q.scale(ctx, releases[0], i+1, i), q.scale(ctx, releases[1], i, i+1)); err != nil {
				return err
			}
			// The connection to the process before is found broken by this one.
			_, _ = q.client.Broker(i).Request(ctx, kmsg.NewPtrApiVersionsRequest())
			if lacks := q.lacks(ctx, q.all[i]); lacks != "" {
				return fmt.Errorf("pod %d is ready, and the next would be stopped: %s", i, lacks)
			}
		}
		made, err := kadm.NewClient(q.client).CreateTopic(ctx, -1, -1, nil, "upgraded")
		if err == nil && made.NumPartitions != 7 {
			err = fmt.Errorf("a new topic has %d partitions: the new configuration says 7", made.NumPartitions)
		}
		return err
	}, pods})
}

// mountSecrets lays out what the pods find below /etc/odradek.
func (q *quorum) mountSecrets() error {
	q.guard = newGuard(filepath.Join(q.dir, "certificates"))
	q.guard.onlyScram = true
	identity, err := os.ReadFile(q.guard.authority.Identity("nodes"))
	for path, content := range map[string][]byte{"tls/tls-combined.pem": identity, "tls/ca.crt": q.guard.authority.CA(),
		"users/first-users": fmt.Appendf(nil, "SCRAM-SHA-256=[name=%s,password=%[1]s]\n", administrator)} { // any order
		folder, _, _ := strings.Cut(path, "/")
		err = errors.Join(err, os.MkdirAll(filepath.Join(q.dir, folder), 0o755),
			os.WriteFile(filepath.Join(q.dir, path), content, 0o440))
	}
	return err
}
