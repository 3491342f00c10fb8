package quotas

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"odradek/internal/e2e/brokers"
)

const (
	quota       = 1 << 20 // bytes per second for each tenant
	recordSize  = 1000
	records     = 60 * quota / recordSize // a minute's worth
	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule required "
)

// tenant is a user with a client ID, and the quota entity that applies to it.
type tenant struct{ user, client, entity string }

var tenants = []tenant{
	{"alice", "any", "--user alice"},
	{"dave", "etl", "--client etl"},
	{"bob", "app", "--user bob --client app"},
	{"carol", "any", "--user carol --client-defaults"},
	{"dave", "other", "--client-defaults"},
}

// testBroker is one broker together with Kafka's tools.
type testBroker struct {
	*brokers.Broker
	classpath, dir string
}

func rates(binary, classpath, dir string) error {
	set := map[string]string{"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"inter.broker.listener.name": "PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN",
		"sasl.mechanism.inter.broker.protocol": "PLAIN",
		"listener.name.plaintext.plain.sasl.jaas.config": plainModule +
			`username="admin" password="p" user_admin="p" ` +
			`user_alice="p" user_bob="p" user_carol="p" user_dave="p";`}
	kafka, ours, end, err := brokers.StartBoth(binary, classpath, dir, set, nil)
	defer end()
	if err != nil {
		return err
	}
	var measured [2][]rate
	for i, b := range []*brokers.Broker{ours, kafka} {
		s := testBroker{b, classpath, dir}
		if err := s.prepare(); err != nil {
			return fmt.Errorf("%s: %w", b.Name, err)
		}
		measured[i], err = s.measure()
		if err := errors.Join(err, s.makeTopics()); err != nil {
			return fmt.Errorf("%s: %w", b.Name, err)
		}
	}
	return checkRates(measured[0], measured[1])
}

// rate is the throughput of one client as a fraction of its quota.
type rate struct {
	fraction    float64
	description string
}

// checkRates requires each rate to be within 5% of the quota. The tools count only the payload, and include the start
// of their clients, so they report less than the quota for Kafka too. The lower limit is then 95% of Kafka's rate,
// but never less than 85% of the quota.
func checkRates(ours, kafka []rate) (err error) {
	for i, r := range ours {
		if r.fraction < max(0.95*min(kafka[i].fraction, 1), 0.85) || r.fraction > 1.05 {
			err = errors.Join(err, fmt.Errorf("%s; Kafka reaches %.2f", r.description, kafka[i].fraction))
		}
	}
	return err
}

// tool runs a Java class as the given user and client ID.
func (s testBroker) tool(user, client, class string, args ...string) (string, error) {
	file, err := os.CreateTemp(s.dir, "client")
	if err != nil {
		return "", err
	}
	fmt.Fprintf(file, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nclient.id=%s\nbuffer.memory=2000000\n"+
		"sasl.jaas.config=%susername=%q password=\"p\";\n", client, plainModule, user)
	if err := file.Close(); err != nil {
		return "", err
	}
	out, err := brokers.Java(s.classpath, class, append(args, "--bootstrap-server", s.Address, "--command-config",
		file.Name())...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", class, err, out)
	}
	return string(out), err
}

func (s testBroker) setQuota(entity, values string) error {
	_, err := s.tool("admin", "admin", "kafka.admin.ConfigCommand",
		append([]string{"--alter", "--add-config", values}, strings.Fields(entity)...)...)
	return err
}

// prepare fills the topic that the consumers read, and sets the quotas.
func (s testBroker) prepare() error {
	c, err := kgo.NewClient(kgo.SeedBrokers(s.Address), kgo.SASL(plain.Auth{User: "admin", Pass: "p"}.AsMechanism()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(64<<10))
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := kadm.NewClient(c).CreateTopics(context.Background(), 1, 1, nil, "read", "written"); err != nil {
		return err
	}
	all := make([]*kgo.Record, records)
	for i := range all {
		all[i] = &kgo.Record{Topic: "read", Value: make([]byte, recordSize)}
	}
	err = c.ProduceSync(context.Background(), all...).FirstErr()
	for i := 0; err == nil && i < len(tenants); i++ {
		err = s.setQuota(tenants[i].entity, fmt.Sprintf("producer_byte_rate=%d,consumer_byte_rate=%[1]d", quota))
	}
	return err
}

// These patterns extract the records per second and the throttle time from the tools' output.
var (
	producerOutput = regexp.MustCompile(
		`(?s)sent, ([\d.]+) records/sec[^\n]*99\.9th.*produce-throttle-time-avg\S* *: ([\d.]+)`)
	consumerOutput = regexp.MustCompile(`(?s), ([\d.]+)\n.*fetch-throttle-time-avg\S* *: ([\d.]+)`)
)

// measure lets all tenants produce and consume concurrently.
func (s testBroker) measure() ([]rate, error) {
	measured, errs := make([]rate, 2*len(tenants)), make([]error, 2*len(tenants))
	var all sync.WaitGroup
	for i := range measured {
		t, verb, pattern := tenants[i/2], "writes", producerOutput
		args := []string{"org.apache.kafka.tools.ProducerPerformance", "--topic", "written", "--throughput", "-1",
			"--record-size", fmt.Sprint(recordSize)}
		if i%2 == 1 {
			verb, pattern = "reads", consumerOutput
			args = []string{"org.apache.kafka.tools.ConsumerPerformance", "--topic", "read", "--timeout", "60000",
				"--group", fmt.Sprint("g", i)}
		}
		all.Go(func() {
			out, err := s.tool(t.user, t.client, args[0], append(args[1:], "--num-records", fmt.Sprint(records),
				"--print-metrics")...)
			match := pattern.FindStringSubmatch(out)
			if match == nil {
				errs[i] = errors.Join(err, fmt.Errorf("%s prints no rate:\n%.2000s", args[0], out))
				return
			}
			perSecond, _ := strconv.ParseFloat(match[1], 64)
			got := perSecond * recordSize / quota
			measured[i] = rate{got, fmt.Sprintf("%-12s %-31s %-6s %.2f of its quota, throttle-time-avg %s ms", s.Name,
				t.entity, verb, got, match[2])}
		})
	}
	all.Wait()
	for _, r := range measured {
		fmt.Println(r.description)
	}
	return measured, errors.Join(errs...)
}

// makeTopics uses Java's Admin client to create more topics at once than the mutation quota allows.
func (s testBroker) makeTopics() error {
	if err := s.setQuota("--user alice", "controller_mutation_rate=5"); err != nil {
		return err
	}
	out, err := s.tool("alice", "any", filepath.Join("clients", "JavaManyTopics.java"))
	fmt.Printf("%-12s %s", s.Name, out[max(strings.LastIndex(strings.TrimSpace(out), "\n")+1, 0):])
	return err
}
