package apps

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/harness"
)

// Debezium is scripts/e2e debezium-check.
var Debezium = harness.Command{
	Name: "debezium-check", Usage: "BINARY [ROUNDS]", Run: checkDebezium, Grace: harness.Grace, KeepOnFailure: true,
	Summary: "Capture the changes of PostgreSQL with Debezium while brokers are killed",
	Help: `Runs Debezium's PostgreSQL connector in a distributed Kafka Connect worker with exactly-once source
support, on three nodes of BINARY. Each of the ROUNDS (default 3) kills a broker with SIGKILL while
the connector writes the rows that were inserted into a table.

Exit code 1: a read_committed consumer does not get each inserted row exactly once.
Exit code 3: Java, Debezium's jars or PostgreSQL are not available.`,
}

const workerProperties = `bootstrap.servers=%s
listeners=http://%s
group.id=connect
exactly.once.source.support=enabled
plugin.discovery=service_load
key.converter=org.apache.kafka.connect.json.JsonConverter
value.converter=org.apache.kafka.connect.json.JsonConverter
value.converter.schemas.enable=false
config.storage.topic=connect-configs
offset.storage.topic=connect-offsets
offset.storage.partitions=3
status.storage.topic=connect-status
status.storage.partitions=3
`

type debezium struct {
	classpath string
	database  postgres
}

func checkDebezium(ctx context.Context, env *harness.Env) error {
	binary, rounds, err := parseArguments(env)
	if err != nil {
		return err
	}
	d := &debezium{}
	if d.database.bin, err = findPostgres(); err != nil {
		return err
	}
	if d.classpath, err = env.Classpath(ctx, "-debezium"); err != nil {
		return err
	}
	defer d.database.stop()
	if err := d.database.start(ctx); err != nil {
		return err
	}
	if _, err := d.database.query(ctx, "CREATE TABLE orders (id integer PRIMARY KEY, note text)"); err != nil {
		return err
	}
	return run(ctx, env.Dir, binary, rounds, d)
}

func (d *debezium) start(ctx context.Context, c *check) error {
	rest, file := brokers.FreeAddress(), filepath.Join(c.dir, "worker.properties")
	properties := fmt.Appendf(nil, workerProperties, strings.Join(c.cluster.Bootstrap(), ","), rest)
	if err := os.WriteFile(file, properties, 0o600); err != nil {
		return err
	}
	err := c.process.Run(brokers.Java(d.classpath, "org.apache.kafka.connect.cli.ConnectDistributed", file))
	if err != nil {
		return err
	}
	var rejected error
	err = c.await(ctx, "the worker accepts the connector", func(ctx context.Context) (bool, error) {
		rejected = d.putConnector(ctx, rest)
		return rejected == nil, nil
	})
	if err != nil {
		return errors.Join(err, rejected)
	}
	// Rows that are inserted before the stream has started would arrive as part of the snapshot.
	return c.await(ctx, "the connector streams changes", func(ctx context.Context) (bool, error) {
		active, err := d.database.query(ctx, "SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'")
		return active != "", err
	})
}

func (d *debezium) putConnector(ctx context.Context, rest string) error {
	config, err := json.Marshal(map[string]string{
		"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "exactly.once.support": "required",
		"database.hostname": "127.0.0.1", "database.port": d.database.port, "database.user": "postgres",
		"database.dbname": "postgres", "plugin.name": "pgoutput", "topic.prefix": "shop",
		"max.batch.size": "50", // several Kafka transactions for each batch of rows
		"transforms":     "route", "transforms.route.type": "io.debezium.transforms.ByLogicalTableRouter",
		"transforms.route.topic.regex": "shop.public.orders", "transforms.route.topic.replacement": outputTopic,
	})
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, "http://"+rest+"/connectors/orders/config",
		bytes.NewReader(config))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if body, _ := io.ReadAll(resp.Body); resp.StatusCode >= 300 {
		return fmt.Errorf("the worker returned %s: %s", resp.Status, body)
	}
	return nil
}

// feed inserts the rows in transactions of up to 20.
func (d *debezium) feed(ctx context.Context, first, end int) error {
	var inserts []string
	for ; first < end; first += 20 {
		const insert = "INSERT INTO orders SELECT n, 'order ' || n FROM generate_series(%d, %d) n"
		inserts = append(inserts, fmt.Sprintf(insert, first, min(first+20, end)-1))
	}
	_, err := d.database.query(ctx, inserts...)
	return err
}

func (*debezium) inputNumber(value []byte) (int, error) {
	var change struct {
		Op    string
		After struct {
			ID   int
			Note string
		}
	}
	if err := json.Unmarshal(value, &change); err != nil {
		return 0, err
	}
	if change.Op != "c" || change.After.Note != fmt.Sprint("order ", change.After.ID) {
		return 0, errors.New("it is not the insert of an order")
	}
	return change.After.ID, nil
}
