package chart

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sys/unix"

	"odradek/internal/e2e/pods"
)

// fullDiskScenario fills the volume of pod 0 under load, and expects a scale-up to free space on it.
func (c *cluster) fullDiskScenario(ctx context.Context) error {
	volume := c.agent.host.ClaimDir(c.namespace, "data-"+release+"-0")
	if err := errors.Join(os.MkdirAll(volume, 0o755),
		unix.Mount("tmpfs", volume, "tmpfs", 0, "size=400m")); err != nil {
		return err
	}
	defer unix.Unmount(volume, unix.MNT_DETACH)
	if err := errors.Join(c.applyDefinitions(ctx), c.createNamespace("restricted"), c.installWithOperator(ctx,
		`{external: {enabled: true, allowUnauthenticated: true, type: NodePort},
		config: {offsets.topic.num.partitions: 3}}`)); err != nil {
		return err
	}
	l, err := c.startLoad(ctx, nil)
	if err != nil {
		return err
	}
	if err := runSteps(ctx, l, c.commandStep("topic create large --partitions 10"),
		step{"produce 120 MiB", func() error { return l.produceLarge(ctx, 240) }},
		step{"the status reports the full disk of pod 0", func() error { return c.fillVolume(ctx, volume) }},
		step{"its replicas fall behind", func() error { return l.produceLarge(ctx, 10) }},
		step{"replicas=5 moves replicas off that disk, and the cluster becomes ready", func() error {
			return errors.Join(c.upgradeAndWait(ctx, "replicas=5"), c.expectNodes(ctx, 5))
		}}); err != nil {
		return err
	}
	return errors.Join(l.finish(ctx), c.uninstall(ctx))
}

// produceLarge spreads incompressible records of 512 KiB over the topic large.
func (l *load) produceLarge(ctx context.Context, count int32) error {
	value := make([]byte, 512<<10)
	rand.Read(value)
	var records []*kgo.Record
	for i := range count {
		records = append(records, &kgo.Record{Topic: "large", Partition: i % 10, Value: value})
	}
	return l.client.ProduceSync(ctx, records...).FirstErr()
}

// fillVolume takes the free space repeatedly, because the node deletes its journal and releases preallocated space.
func (c *cluster) fillVolume(ctx context.Context, volume string) error {
	const left = 6 << 20
	files := 0
	return pods.Await(ctx, "a full disk", func() error {
		var space unix.Statfs_t
		if err := unix.Statfs(volume, &space); err != nil {
			return err
		}
		if free := int64(space.Bavail) * int64(space.Bsize); free > left {
			files++
			return errors.Join(fmt.Errorf("%d bytes were free", free),
				os.WriteFile(filepath.Join(volume, fmt.Sprint("filler", files)), make([]byte, free-left), 0o600))
		}
		var r customResource
		err := c.api.do("GET", c.resourcePath("cluster", release), nil, &r)
		if err == nil && !containsAll(r.condition(), []string{release + "-0", "its disk is full"}) {
			err = fmt.Errorf("the condition is %q", r.condition())
		}
		return err
	})
}
