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
	// still is a topic, and a group, that nothing happens to: what tools say of them stays the same.
	still = "still"
	// toolRounds is how often each tool is asked through each broker. A tool asks some broker, whichever
	// it is led to: so often, and brokers of each make have answered.
	toolRounds = 3
)

// ownDefaults are keys of topics whose default depends on who is asked: a broker of ours syncs each batch,
// and deletes files at once.
var ownDefaults = []string{"  flush.messages=", "  file.delete.delay.ms="}

// questions are what Kafka's tools are asked.
var questions = []string{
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

// prepareTools makes what there is to be told.
func (c *cluster) prepareTools(ctx context.Context) error {
	if err := c.create(ctx, still, 2); err != nil {
		return err
	}
	admin := kadm.NewClient(c.client)
	for i := range 10 {
		r := &kgo.Record{Topic: still, Key: fmt.Append(nil, i), Value: []byte("x")}
		if err := c.client.ProduceSync(ctx, r).FirstErr(); err != nil {
			return err
		}
	}
	keep, most := "7200000", "2000000"
	_, err := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "retention.ms", Value: &keep}}, still)
	_, other := admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{{Name: "message.max.bytes", Value: &most}})
	offsets := kadm.Offsets{}
	offsets.AddOffset(still, 0, 2, -1)
	offsets.AddOffset(still, 1, 3, -1)
	_, third := admin.CreateACLs(ctx, kadm.NewACLs().Topics(still).Allow("User:bob").Operations(kadm.OpRead, kadm.OpDescribe))
	return errors.Join(err, other, third, admin.CommitAllOffsets(ctx, still, offsets))
}

// compareTools asks Kafka's tools the same through each broker, while some are ours and some Kafka's.
func (c *cluster) compareTools(ctx context.Context) error {
	properties, err := c.properties(administrator)
	if err != nil {
		return err
	}
	if out, err := exec.CommandContext(ctx, "javac", "-nowarn", "-cp", c.classpath, "-d", c.dir, "clients/JavaTools.java").CombinedOutput(); err != nil {
		return fmt.Errorf("javac: %w\n%s", err, out)
	}
	var first []string
	var wrong error
	told := map[int]bool{} // questions that have failed
	for _, m := range c.brokers() {
		all, err := c.ask(ctx, m.Clients, properties)
		if err != nil {
			return fmt.Errorf("tools through node %d: %w", m.ID, err)
		}
		if first == nil {
			first = all[:len(questions)]
		}
		for i, said := range all {
			of := i % len(questions)
			if told[of] || said == first[of] && strings.HasPrefix(said, "exit status 0\n") {
				continue
			}
			told[of] = true
			wrong = errors.Join(wrong, fmt.Errorf("%s: through node %d it says\n%sand first it said\n%s", questions[of], m.ID,
				without(said, first[of]), without(first[of], said)))
		}
	}
	if err := os.WriteFile(filepath.Join(c.dir, "tools.txt"), []byte(strings.Join(first, "\n")), 0o644); err != nil {
		return err
	}
	if wrong == nil {
		fmt.Printf("%d questions of Kafka's tools have the same answers through each broker, %d times\n", len(questions), toolRounds)
	}
	return wrong
}

// ask runs each tool several times in one process, see JavaTools, and returns what they say.
func (c *cluster) ask(ctx context.Context, address, properties string) (all []string, err error) {
	var in []byte
	text := func(s string) { in = append(binary.BigEndian.AppendUint16(in, uint16(len(s))), s...) }
	for range toolRounds {
		for _, q := range questions {
			words := append(strings.Fields(q), "--bootstrap-server", address, "--command-config", properties)
			text(words[0])
			in = binary.BigEndian.AppendUint32(in, uint32(len(words)-1))
			for _, w := range words[1:] {
				text(w)
			}
			text("") // its standard input
		}
	}
	ctx, cancel := context.WithTimeout(ctx, followTime)
	defer cancel()
	java := brokers.Java(c.classpath+":"+c.dir, "JavaTools")
	java = exec.CommandContext(ctx, java.Args[0], java.Args[1:]...)
	java.Stdin = bytes.NewReader(in)
	out, err := java.Output()
	if err != nil {
		return nil, err
	}
	for answers := bytes.NewReader(out); len(all) < toolRounds*len(questions); {
		var status, length uint32
		if err := binary.Read(answers, binary.BigEndian, &status); err != nil {
			return nil, err
		}
		said := ""
		for range 2 { // standard output, standard error
			if err := binary.Read(answers, binary.BigEndian, &length); err != nil {
				return nil, err
			}
			part := make([]byte, length)
			if _, err := io.ReadFull(answers, part); err != nil {
				return nil, err
			}
			said += string(part)
		}
		all = append(all, fmt.Sprintf("exit status %d\n%s", status, sorted(said)))
	}
	return all, nil
}

// sorted has the lines in one order, since tools print some as they come, and drops what must differ.
func sorted(said string) string {
	lines := strings.Split(strings.TrimSpace(said), "\n")
	lines = slices.DeleteFunc(lines, func(line string) bool {
		return slices.ContainsFunc(ownDefaults, func(key string) bool { return strings.HasPrefix(line, key) })
	})
	slices.Sort(lines)
	return strings.Join(lines, "\n") + "\n"
}

// without are the lines that the other one has not.
func without(said, other string) (out string) {
	has := strings.Split(other, "\n")
	for line := range strings.Lines(said) {
		if !slices.Contains(has, strings.TrimSuffix(line, "\n")) {
			out += line
		}
	}
	return out
}
