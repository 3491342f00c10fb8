package testcluster

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// FormatKafka formats a directory for a combined Apache Kafka broker and controller with `kafka-storage format`, and
// returns the path of its configuration file. java returns the command that runs a Kafka class. If voters is empty, the
// node is the only voter. Entries in set override the defaults.
func FormatKafka(
	java func(class string, args ...string) *exec.Cmd, dir string, at Place, voters []Place, set ...string,
) (config string, err error) {
	if len(voters) == 0 {
		voters = []Place{at}
	}
	lines := []string{
		"process.roles=broker,controller", fmt.Sprintf("node.id=%d", at.ID),
		"listeners=PLAINTEXT://" + at.Clients + ",CONTROLLER://" + at.Controllers,
		"controller.listener.names=CONTROLLER", "controller.quorum.voters=" + quorum(voters),
		"log.dirs=" + filepath.Join(dir, "data"), "group.initial.rebalance.delay.ms=0",
		"offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1",
		"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
		"transaction.state.log.num.partitions=1",
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	config = filepath.Join(dir, "server.properties")
	text := strings.Join(append(lines, set...), "\n") + "\n"
	if err := os.WriteFile(config, []byte(text), 0o644); err != nil {
		return "", err
	}
	format := java("kafka.tools.StorageTool", "format", "--cluster-id", ClusterID, "--config", config)
	out, err := format.CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		return "", fmt.Errorf("%w: get it with: apt-get install openjdk-25-jre-headless", err)
	} else if err != nil {
		return "", fmt.Errorf("kafka-storage format: %w\n%s", err, out)
	}
	return config, nil
}
