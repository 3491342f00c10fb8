package e2e

import (
	"regexp"
	"testing"

	"odradek/internal/testkit/testcluster"
)

// awaitPage waits until a page of the admin listener matches a pattern.
func awaitPage(t *testing.T, n *node, path, pattern string) {
	t.Helper()
	until(t, path+" has "+pattern, func() bool {
		_, text, _ := testcluster.Place{Admin: n.admin}.Get(t.Context(), path)
		return regexp.MustCompile(pattern).MatchString(text)
	})
}

func startNodeWithSubscription(t *testing.T) *node {
	n := start(t)
	cli := ownCommand(t, "ODRADEK_BOOTSTRAP="+n.address)
	cli.expect(t, "topic create t", "", 0, "")
	cli.expect(t, "config alter --client-metrics all metrics=* interval.ms=200 match=client_id=app", "", 0, "")
	return n
}

func TestOutsideTelemetry(t *testing.T) {
	t.Parallel()
	n := startNodeWithSubscription(t)
	// The tool's default timeout is 1.5 seconds. After a timeout, it would count its records twice.
	producer := javaTool(t, "ConsoleProducer").command(t, "--topic", "t", "--bootstrap-server", n.address,
		"--command-property", "client.id=app", "--request-timeout-ms", "60000")
	input, err := producer.StdinPipe()
	if err == nil {
		err = producer.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = input.Close(), producer.Wait() }()
	for _, total := range []string{"2", "4"} {
		_, _ = input.Write([]byte("a\nb\n"))
		awaitPage(t, n, "/metrics/clients",
			`kafka_client_producer_record_send_total\{client_id="app",client_instance_id="[\w-]+"\} `+total+`\n`)
	}
	awaitPage(t, n, "/clients", `(?s)apache-kafka-java 4.*Records/s" class="n">\d.*\d ms<.*"Errors" class="n">0<`)
	awaitPage(t, n, "/metrics", `odradek_telemetry_dropped_total\{kind="series"\} 0`)
}
