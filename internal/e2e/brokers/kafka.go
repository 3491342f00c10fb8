package brokers

import (
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"odradek/internal/testkit/testcluster"
)

// JavaFlags keep a short-lived Java process small and quick to start. Who measures it sets others first.
// Without the last two, the JVM prints warnings about Kafka's libraries, and some checks require an empty stderr.
var JavaFlags = []string{"-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
	"--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"}

// Classes is the file with Kafka's classes that cmd/kafkaclasses writes beside the jars. A virtual machine that has none, or another one's, reads the jars.
func Classes(classpath string) string {
	jars, _, _ := strings.Cut(classpath, ":")
	return filepath.Dir(jars) + ".jsa"
}

// Java returns a command that runs a class of Apache Kafka's, or of a directory at the end of the class path.
func Java(classpath, class string, args ...string) *exec.Cmd {
	flags := append(slices.Clone(JavaFlags), "-XX:SharedArchiveFile="+Classes(classpath), "-Xlog:disable", "-cp", classpath, class)
	return exec.Command("java", append(flags, args...)...)
}

// StartKafka formats a directory and runs Apache Kafka on it: broker and controller in one process,
// unless set says that it is a broker only and names the quorum.
func StartKafka(classpath, dir string, set map[string]string) (*Broker, error) {
	return StartKafkaAt(classpath, dir, FreeAddress(), set)
}

// StartKafkaAt is StartKafka with the address of its clients, and options of the virtual machine.
func StartKafkaAt(classpath, dir, address string, set map[string]string, options ...string) (*Broker, error) {
	places, err := testcluster.Places(1)
	if err != nil {
		return nil, err
	}
	places[0].Clients = address
	b := &Broker{Node: &testcluster.Node{WorkDir: dir}, Address: address}
	b.Name = "Apache Kafka"
	if set["process.roles"] == "broker" {
		set = maps.Clone(set)
		set["listeners"] = "PLAINTEXT://" + b.Address
	}
	java := func(class string, args ...string) *exec.Cmd { return Java(classpath, class, args...) }
	config, err := testcluster.FormatKafka(java, dir, places[0], nil, settings(set)...)
	if err != nil {
		return nil, err
	}
	line := slices.Insert(Java(classpath, "kafka.Kafka", config).Args, 1, options...)
	b.Substitute = func() *exec.Cmd { return exec.Command(line[0], line[1:]...) }
	return b, b.Again()
}
