package target

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/bench/kafka"
	"odradek/internal/testkit/testcluster"
)

// Kafka is Apache Kafka, broker and controller in one, on a directory of its own.
type Kafka struct {
	running
	classpath string
	dir       string
	set       []string
	place     testcluster.Place
	voters    []testcluster.Place
	config    string // its file; empty: its directory is not formatted
}

// kafkaJVM are the options that Apache Kafka's own start script gives a broker (kafka-server-start.sh and kafka-run-class.sh of 4.x), and no others.
var kafkaJVM = []string{"-Xmx1G", "-Xms1G", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
	"-XX:+ExplicitGCInvokesConcurrent", "-XX:MaxInlineLevel=15", "-Djava.awt.headless=true"}

// toolJVM are those of its command line tools.
var toolJVM = []string{"-Xmx512m", "-XX:+UseG1GC", "-Djava.awt.headless=true"}

// KafkaJVM says what a broker's virtual machine is started with.
func KafkaJVM() string { return strings.Join(kafkaJVM, " ") }

// Classpath is that of a directory which scripts/kafka-jars filled, with the version of Kafka.
func Classpath(dir string) (classpath, version string, err error) {
	found, err := filepath.Glob(filepath.Join(dir, "classpath-*"))
	if err != nil || len(found) == 0 {
		return "", "", fmt.Errorf("cannot find Apache Kafka in %s; download it with scripts/kafka-jars %s", dir, dir)
	}
	// The file names absolute paths of when it was made; the jars lie beside it.
	version, _ = strings.CutPrefix(filepath.Base(found[len(found)-1]), "classpath-")
	jars, err := filepath.Abs(filepath.Join(dir, "jars-"+version))
	if err != nil {
		return "", "", err
	}
	if _, err := os.Stat(jars); err != nil {
		return "", "", fmt.Errorf("cannot find the Kafka jar files in %s; download them with scripts/kafka-jars %s",
			dir, dir)
	}
	return filepath.Join(jars, "*") + ":" + jars, version, nil
}

// KafkaTool is a command that runs a class of Apache Kafka's.
func KafkaTool(ctx context.Context, classpath, class string, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "java", append(append(append([]string{}, toolJVM...), "-cp", classpath, class), args...)...)
}

// NewKafka describes a broker that is not started yet; place and voters are empty for one by itself.
func NewKafka(classpath, dir string, set []string, place testcluster.Place, voters []testcluster.Place) *Kafka {
	k := &Kafka{classpath: classpath, dir: dir, set: set, place: place, voters: voters}
	k.Broker = &testcluster.Broker{Name: "Apache Kafka"}
	return k
}

// Name is what it is.
func (k *Kafka) Name() string { return "Apache Kafka" }

// Address is where clients find it, known once it was started.
func (k *Kafka) Address() string { return k.place.Clients }

// Data is its log directory.
func (k *Kafka) Data() string { return filepath.Join(k.dir, "data") }

// kafkaReadyMax bounds the start of a virtual machine beside others.
const kafkaReadyMax = 90 * time.Second

// Bootstrap starts it, formatting its directory the first time, and waits until it answers.
func (k *Kafka) Bootstrap(ctx context.Context) ([]string, error) {
	if !k.Running() {
		if err := k.Start(); err != nil {
			return nil, err
		}
		ready := func(context.Context) bool {
			return kafka.Ready([]string{k.place.Clients}, max(1, len(k.voters))) == nil
		}
		if err := k.Await(ctx, kafkaReadyMax, ready); err != nil {
			_ = k.Close()
			return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
		}
	}
	return []string{k.place.Clients}, nil
}

// Start executes it and does not wait for it.
func (k *Kafka) Start() error {
	if err := k.Format(); err != nil {
		return err
	}
	args := append(slices.Clone(kafkaJVM), "-cp", k.classpath, "kafka.Kafka", k.config)
	return k.Run(exec.Command("java", args...))
}

// Format makes its directory, as `kafka-storage format` does, once.
func (k *Kafka) Format() error {
	if k.config != "" {
		return nil
	}
	if err := choose(&k.place); err != nil {
		return err
	}
	tool := func(class string, args ...string) *exec.Cmd {
		return KafkaTool(context.Background(), k.classpath, class, args...)
	}
	var err error
	k.config, err = testcluster.FormatKafka(tool, k.dir, k.place, k.voters, k.set...)
	return err
}

// DiskBytes adds up the topic's log files.
func (k *Kafka) DiskBytes(topic string) int64 { return logBytes(k.Data(), topic) }
