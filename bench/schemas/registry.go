package schemas

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"time"

	"odradek/bench/measure"
	"odradek/internal/base/freeport"
)

const (
	connections = 16
	byID        = "/schemas/ids/%d"
	bySubject   = "/subjects/t%d-value/versions/latest"
)

// measureRegistry restarts a broker with a number of schemas, and then looks up random ones.
func measureRegistry(ctx context.Context, p *Plan, count int, out io.Writer) error {
	ports, err := freeport.Ports(1)
	if err != nil {
		return err
	}
	address := fmt.Sprint("127.0.0.1:", ports[0])
	b, err := startBroker(ctx, p.Binary, p.Dir, "schema.registry.listener="+address,
		"schema.registry.max.writes.per.second=1000000") // also lifts the limit for reads
	if err != nil {
		return err
	}
	defer b.close()
	empty, _ := measure.Memory(b.PID())
	client := &http.Client{Timeout: startTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: connections}}
	defer client.CloseIdleConnections()
	if err := b.storeSchemas(ctx, count); err != nil {
		return err
	}
	if err := b.Stop(startTimeout); err != nil {
		return err
	}
	started := time.Now()
	if err := b.Start(); err != nil {
		return err
	}
	if err := b.Await(ctx, startTimeout, func(ctx context.Context) bool {
		return lookUp(ctx, client, "http://"+address+byID, count) == nil
	}); err != nil {
		return err
	}
	usage, err := measure.ProcessUsage(b.PID())
	if err != nil {
		return err
	}
	resident, _ := measure.Memory(b.PID())
	fmt.Fprintf(out, "%d schemas: startup %.2f s (%.2f s of CPU), resident memory %d MiB (%d MiB without schemas)\n",
		count, time.Since(started).Seconds(), usage.CPU.Seconds(), resident>>20, empty>>20)
	for _, kind := range [][2]string{{"by ID", byID}, {"of the latest version", bySubject}} {
		cpu, elapsed, err := b.cost(func() error {
			return inParallel(connections, p.Lookups, func(int) error {
				return lookUp(ctx, client, "http://"+address+kind[1], 1+rand.IntN(count))
			})
		})
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "  lookups %s: %.0f per second, %.0f per second of broker CPU\n", kind[0],
			float64(p.Lookups)/elapsed.Seconds(), float64(p.Lookups)/cpu.Seconds())
	}
	return nil
}

func lookUp(ctx context.Context, client *http.Client, urlFormat string, id int) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf(urlFormat, id), nil)
	if err != nil {
		return err
	}
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && !bytes.Contains(body, fmt.Appendf(nil, `Event%d\"`, id)) {
		return fmt.Errorf("%s returned %s without schema %d: %.200s", req.URL, resp.Status, id, body)
	}
	return err
}
