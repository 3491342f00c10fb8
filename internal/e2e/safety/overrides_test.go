package safety

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// TestOverriddenSettings checks that a node logs a warning for each static setting that a dynamic config overrides.
// Each warning includes a command, and running that command must remove the override.
func TestOverriddenSettings(t *testing.T) {
	t.Parallel()
	c := startCluster(t, layout{controllers: []int{1}, brokers: []int{2}})
	broker := c.nodes[2]
	broker.mustCLI("config", "alter", "--brokers", "log.flush.interval.messages=1000", "log.retention.ms=90000000",
		"min.insync.replicas=1")
	broker.mustCLI("config", "alter", "--broker", "2", "log.cleanup.policy=compact", "cordoned.log.dirs="+broker.Data)
	broker.set("min.insync.replicas=2", "log.flush.interval.messages=1", "log.retention.hours=-1",
		"log.cleanup.policy=compact,delete", "cordoned.log.dirs=")
	c.nodes[1].set("min.insync.replicas=2")
	commandsAfterRestart := func(n *node) (commands []string) {
		n.stop()
		n.start()
		n.awaitLog("Odradek is ready")
		for _, m := range regexp.MustCompile(`level=WARN .* command="(.*?)"`).FindAllStringSubmatch(n.log(), -1) {
			commands = append(commands, m[1])
		}
		return commands
	}
	ofController := commandsAfterRestart(c.nodes[1])
	commands := commandsAfterRestart(broker)
	if len(commands) != 5 || len(ofController) != 1 || !strings.Contains(broker.log(), ofController[0]) {
		t.Fatalf("the broker prints %q, the controller %q", commands, ofController)
	}
	for _, command := range commands {
		cmd := exec.Command("sh", "-c", `odradek() { "$BINARY" "$@"; }; `+command)
		cmd.Env = append(os.Environ(), "BINARY="+binary)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", command, err, out)
		}
	}
	c.createTopic("orders", 2)
	eventually(t, "a topic has the static values", func() bool {
		_, out := broker.cli("config", "describe", "--topic", "orders")
		return len(regexp.MustCompile(`(?m)^(min.insync.replicas\t2|flush.messages\t1|retention.ms\t-1|`+
			`cleanup.policy\tcompact,delete)\t`).FindAllString(out, -1)) == 4
	})
	if left := commandsAfterRestart(broker); len(left) > 0 {
		t.Errorf("still overridden: %q", left)
	}
}
