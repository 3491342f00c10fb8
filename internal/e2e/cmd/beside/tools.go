package beside

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
)

const (
	// idleName names a topic and a group that never change, so that the tools' output for them is stable.
	idleName = "still"
	// toolRounds is how often each tool runs against each broker. A tool may contact any broker, so several runs are
	// needed to reach both implementations.
	toolRounds = 3
)

// differentDefaults are the topic configs whose default differs: Odradek syncs each batch, and deletes files at once.
var differentDefaults = []string{"  flush.messages=", "  file.delete.delay.ms="}

// toolCommands are the invocations of Kafka's tools that are compared.
var toolCommands = []string{
	"org.apache.kafka.tools.TopicCommand --list",
	"org.apache.kafka.tools.TopicCommand --describe",
	"org.apache.kafka.tools.TopicCommand --describe --topic still",
	"org.apache.kafka.tools.ConfigCommand --describe --entity-type topics --entity-name still",
	"org.apache.kafka.tools.ConfigCommand --describe --entity-type brokers --entity-default",
	"org.apache.kafka.tools.ConfigCommand --describe --entity-type users",
	"org.apache.kafka.tools.ConfigCommand --describe --all --entity-type topics --entity-name still",
	"org.apache.kafka.tools.AclCommand --list",
	"org.apache.kafka.tools.ClusterTool cluster-id",
	"org.apache.kafka.tools.GetOffsetShell --topic still",
	"org.apache.kafka.tools.LogDirsCommand --describe --topic-list still",
	"org.apache.kafka.tools.consumer.group.ConsumerGroupCommand --list",
	"org.apache.kafka.tools.consumer.group.ConsumerGroupCommand --describe --group still",
	"org.apache.kafka.tools.consumer.group.ConsumerGroupCommand --describe --group still --state",
}

// prepareTools creates the resources that the tools describe.
func (c *cluster) prepareTools(ctx context.Context) error {
	if err := c.createTopicAndWait(ctx, idleName, 2); err != nil {
		return err
	}
	admin := kadm.NewClient(c.client)
	for i := range 10 {
		r := &kgo.Record{Topic: idleName, Key: fmt.Append(nil, i), Value: []byte("x")}
		if err := c.client.ProduceSync(ctx, r).FirstErr(); err != nil {
			return err
		}
	}
	keep, most := "7200000", "2000000"
	_, err := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "retention.ms", Value: &keep}}, idleName)
	_, other := admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{{Name: "message.max.bytes", Value: &most}})
	offsets := kadm.Offsets{}
	offsets.AddOffset(idleName, 0, 2, -1)
	offsets.AddOffset(idleName, 1, 3, -1)
	_, third := admin.CreateACLs(ctx,
		kadm.NewACLs().Topics(idleName).Allow("User:bob").Operations(kadm.OpRead, kadm.OpDescribe))
	return errors.Join(err, other, third, admin.CommitAllOffsets(ctx, idleName, offsets))
}

// compareTools runs Kafka's tools against each broker of a mixed cluster, and checks that the output is always the
// same.
func (c *cluster) compareTools(ctx context.Context) error {
	properties, err := c.properties(administrator)
	if err != nil {
		return err
	}
	if out, err := exec.CommandContext(ctx, "javac", "-nowarn", "-cp", c.classpath, "-d", c.dir, "clients/JavaTools.java").CombinedOutput(); err != nil {
		return fmt.Errorf("javac: %w\n%s", err, out)
	}
	var first []string
	var errs error
	failed := map[int]bool{} // commands that have already failed
	for _, m := range c.brokers() {
		all, err := c.runTools(ctx, m.Clients, properties)
		if err != nil {
			return fmt.Errorf("tools through node %d: %w", m.ID, err)
		}
		if first == nil {
			first = all[:len(toolCommands)]
		}
		for i, output := range all {
			of := i % len(toolCommands)
			if failed[of] || output == first[of] && strings.HasPrefix(output, "exit status 0\n") {
				continue
			}
			failed[of] = true
			errs = errors.Join(errs,
				fmt.Errorf("%s: through node %d it printed\n%sbut at first it printed\n%s", toolCommands[of], m.ID,
					without(output, first[of]), without(first[of], output)))
		}
	}
	if err := os.WriteFile(filepath.Join(c.dir, "tools.txt"), []byte(strings.Join(first, "\n")), 0o644); err != nil {
		return err
	}
	if errs == nil {
		fmt.Printf("%d questions of Kafka's tools have the same answers through each broker, %d times\n",
			len(toolCommands), toolRounds)
	}
	return errs
}

// runTools runs each tool several times in one JVM (see JavaTools.java), and returns the outputs.
func (c *cluster) runTools(ctx context.Context, address, properties string) (all []string, err error) {
	var in []byte
	text := func(s string) { in = append(binary.BigEndian.AppendUint16(in, uint16(len(s))), s...) }
	for range toolRounds {
		for _, q := range toolCommands {
			words := append(strings.Fields(q), "--bootstrap-server", address, "--command-config", properties)
			text(words[0])
			in = binary.BigEndian.AppendUint32(in, uint32(len(words)-1))
			for _, w := range words[1:] {
				text(w)
			}
			text("") // standard input
		}
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	java := brokers.Java(c.classpath+":"+c.dir, "JavaTools")
	java = exec.CommandContext(ctx, java.Args[0], java.Args[1:]...)
	java.Stdin = bytes.NewReader(in)
	out, err := java.Output()
	if err != nil {
		return nil, err
	}
	for responses := bytes.NewReader(out); len(all) < toolRounds*len(toolCommands); {
		var status, length uint32
		if err := binary.Read(responses, binary.BigEndian, &status); err != nil {
			return nil, err
		}
		output := ""
		for range 2 { // standard output, standard error
			if err := binary.Read(responses, binary.BigEndian, &length); err != nil {
				return nil, err
			}
			part := make([]byte, length)
			if _, err := io.ReadFull(responses, part); err != nil {
				return nil, err
			}
			output += string(part)
		}
		all = append(all, fmt.Sprintf("exit status %d\n%s", status, normalize(output)))
	}
	return all, nil
}

// normalize sorts the lines, because the tools print some in arbitrary order, and drops those that are expected to
// differ.
func normalize(output string) string {
	lines := strings.Split(strings.TrimSpace(output), "\n")
	lines = slices.DeleteFunc(lines, func(line string) bool {
		return slices.ContainsFunc(differentDefaults, func(key string) bool { return strings.HasPrefix(line, key) })
	})
	slices.Sort(lines)
	return strings.Join(lines, "\n") + "\n"
}

// without returns the lines of output that other does not contain.
func without(output, other string) (out string) {
	has := strings.Split(other, "\n")
	for line := range strings.Lines(output) {
		if !slices.Contains(has, strings.TrimSuffix(line, "\n")) {
			out += line
		}
	}
	return out
}
