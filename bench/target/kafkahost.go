package target

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"odradek/bench/driver"
	"odradek/bench/measure"
)

//go:embed KafkaHost.java
var kafkaHostSource []byte

// KafkaHostHeap allows the default heap size for each of three brokers. The initial size remains that of one broker.
const KafkaHostHeap = "-Xmx3G"

// KafkaHost is a JVM that runs one Kafka cluster at a time. All brokers of all its clusters share the compiled code, so
// the JIT compiler does its work only once.
type KafkaHost struct {
	Classpath string
	Dir       string // for the compiled launcher

	jvm     *driver.Process
	brokers []*Kafka
}

// Run replaces the current cluster with brokers that have not been started. It starts the JVM if necessary.
func (h *KafkaHost) Run(brokers []*Kafka) error {
	var configs []string
	for _, k := range brokers {
		k.set = append(k.set, "controlled.shutdown.enable=false") // no broker remains to take over
		if err := k.Format(); err != nil {
			return err
		}
		configs = append(configs, k.config)
	}
	if h.jvm == nil || h.Release() != nil {
		if err := h.start(); err != nil {
			return err
		}
	}
	h.brokers = brokers
	if _, _, err := h.jvm.Call(0, configs...); err != nil {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return nil
}

func (h *KafkaHost) start() error {
	source := filepath.Join(h.Dir, "KafkaHost.java")
	if err := os.WriteFile(source, kafkaHostSource, 0o644); err != nil {
		return err
	}
	compile := exec.Command("javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", h.Classpath, source)
	if out, err := compile.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot compile the Kafka launcher, which needs a JDK 17 or later: %w\n%s", err, out)
	}
	args := append(slices.Clone(kafkaJVM), KafkaHostHeap, "-cp", h.Classpath+":"+h.Dir, "KafkaHost")
	var err error
	h.jvm, err = driver.Start(exec.Command("java", args...))
	return err
}

// Brokers returns the members of the current cluster. They have no processes of their own.
func (h *KafkaHost) Brokers() []*Kafka { return h.brokers }

// Name describes the current cluster.
func (h *KafkaHost) Name() string { return fmt.Sprintf("%d × Apache Kafka", len(h.brokers)) }

// Bootstrap returns the addresses of the current cluster.
func (h *KafkaHost) Bootstrap(context.Context) (addresses []string, err error) {
	for _, k := range h.brokers {
		addresses = append(addresses, k.Address())
	}
	return addresses, nil
}

// Process returns the JVM's process ID.
func (h *KafkaHost) Process() int { return h.jvm.PID() }

// Usage returns the JVM's resource usage.
func (h *KafkaHost) Usage() (measure.Usage, error) { return measure.ProcessUsage(h.Process()) }

// DiskBytes adds up the topic's log files on all brokers.
func (h *KafkaHost) DiskBytes(topic string) (sum int64) {
	for _, k := range h.brokers {
		sum += k.DiskBytes(topic)
	}
	return sum
}

// Hold suspends the JVM.
func (h *KafkaHost) Hold() error { return h.jvm.Signal(syscall.SIGSTOP) }

// Release resumes the JVM.
func (h *KafkaHost) Release() error { return h.jvm.Signal(syscall.SIGCONT) }

// Close ends the JVM without a graceful shutdown.
func (h *KafkaHost) Close() error {
	if h.jvm == nil {
		return nil
	}
	return h.jvm.Close()
}
