package table

import "odradek/internal/testkit/need"

// Tool is a prerequisite of a row.
type Tool struct {
	Name string
	// Probe is a Bash command that succeeds if the tool is available. It may download the tool into .kafka or
	// .clients, so that no test spends its timeout on that.
	Probe   string
	Install string // how to get the tool
	// Machine is set for a property of the machine or the Git clone, which .ci/run cannot install. If that property is
	// missing, the row is reported as not run, even under .ci/run.
	Machine bool
}

func program(name string) *Tool {
	return &Tool{Name: name, Probe: "PATH=$PATH:/usr/sbin command -v " + name, Install: need.InstallCommand(name)}
}

// installAll also installs the required versions of the languages, which are newer than Debian's.
const installAll = ".ci/install"

func language(program string) *Tool {
	return &Tool{Name: program, Probe: "command -v " + program, Install: installAll}
}

// ProgramDirs returns the directories in .clients whose bin directory the runner adds to the PATH.
func ProgramDirs() []string {
	return []string{"compose", "helm", "kubernetes", "prometheus", "seaweedfs"}
}

// conda returns a program from conda-forge. dir is one of ProgramDirs.
func conda(name, dir, packages string) *Tool {
	return &Tool{Name: name, Probe: "command -v " + name,
		Install: "micromamba create -y -p .clients/" + dir + " --override-channels -c conda-forge " + packages}
}

func kafkaJars(name, flags string) *Tool {
	return &Tool{Name: name, Probe: "scripts/kafka-jars " + flags, Install: installAll}
}

// The prerequisites.
var (
	gcc         = program("gcc")
	javac       = language("javac")
	kcat        = program("kcat")
	maven       = language("mvn")
	npm         = language("npm")
	chromium    = program("chromium")
	prometheus  = program("prometheus")
	debootstrap = program("debootstrap")
	nspawn      = program("systemd-nspawn")
	xfs         = program("mkfs.xfs")
	strace      = program("strace")

	helm      = conda("helm", "helm", "kubernetes-helm")
	seaweedFS = conda("weed", "seaweedfs", "seaweedfs=4.18")
	apiServer = conda("kube-apiserver", "kubernetes", "kubernetes-client kubernetes-server etcd")

	dockerCompose = conda("docker-compose", "compose", "docker-compose")
	podman        = &Tool{Name: "Podman", Probe: "PATH=$PATH:/usr/sbin; hash podman runc catatonit iptables ip",
		Install: "apt-get install podman runc netavark aardvark-dns catatonit iptables iproute2"}

	// The class archive halves the start time of Kafka's JVMs.
	kafka       = kafkaJars("Apache Kafka", "&& scripts/e2e kafka-classes")
	kafkaBefore = kafkaJars("the previous Apache Kafka release", "-before")
	kafkaOld    = kafkaJars("Apache Kafka 2.8", "-version 2.8.2")
	kafkaTests  = kafkaJars("Apache Kafka's tests", "-tests")
	flink       = kafkaJars("Apache Flink", "-flink")
	debezium    = kafkaJars("Debezium", "-debezium")
	iceberg     = kafkaJars("Apache Iceberg", "-iceberg")
	spark       = kafkaJars("Apache Spark", "-spark")
	icebergSink = kafkaJars("Iceberg's Kafka Connect sink", "-iceberg-sink")

	postgres = &Tool{Name: "PostgreSQL", Probe: "command -v initdb || ls /usr/lib/postgresql/*/bin/initdb",
		Install: "apt-get install postgresql"}
	python    = &Tool{Name: "the Python clients", Probe: "scripts/client-tools python", Install: installAll}
	kafkajs   = &Tool{Name: "kafkajs", Probe: "scripts/client-tools js", Install: installAll}
	pyIceberg = &Tool{Name: "PyIceberg", Probe: "scripts/client-tools python-iceberg", Install: installAll}
	azurite   = &Tool{Name: "Azurite", Probe: "scripts/client-tools js-azurite", Install: installAll}

	pythonLinters = &Tool{Name: "Ruff and mypy", Probe: "scripts/client-tools python-lint", Install: installAll}
	eslint        = &Tool{Name: "ESLint", Probe: "scripts/client-tools js-lint", Install: installAll}

	root       = &Tool{Name: "root privileges", Probe: `test "$(id -u)" = 0`, Install: "sudo", Machine: true}
	namespaces = &Tool{Name: "user and network namespaces", Probe: "unshare -rnm ip link add name probe type veth",
		Install: "apt-get install iproute2, and allow user namespaces", Machine: true}
	loopDevices = &Tool{Name: "loop devices with XFS",
		Probe: `PATH=$PATH:/usr/sbin; d=$(mktemp -d); trap 'rm -rf "$d"' EXIT; cd "$d" && mkdir mount && ` +
			"truncate -s 320M image && mkfs.xfs -q image && unshare -m mount -o loop image mount",
		Install: "a virtual machine or a privileged container", Machine: true}
	containers = &Tool{Name: "a machine on which containers can start", Probe: "scripts/e2e container-check -probe",
		Install: "a virtual machine or a privileged container", Machine: true}
	clone    = &Tool{Name: "a Git clone", Probe: "git rev-parse HEAD", Install: "git clone", Machine: true}
	releases = &Tool{Name: "the Git history of the latest release", Install: "git fetch --unshallow", Machine: true,
		Probe: `git cat-file -e "$(tail -n 1 internal/compat/released.txt | cut -f 1)^{commit}"`}
)
