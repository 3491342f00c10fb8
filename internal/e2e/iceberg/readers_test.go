package iceberg

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

// row has the form of rowstest.Case.Stored.
type row map[string]any

type request struct {
	Action     string            `json:"action"`
	Location   string            `json:"location"`
	Catalog    string            `json:"catalog"`
	Table      string            `json:"table"`
	Database   string            `json:"database"`
	Properties map[string]string `json:"properties"`
}

type response struct {
	Rows           []row
	Catalog, Error string

	IDs   []int64  // the result of the action "stored"
	Lines []string // the result of Spark's statement

	// The results of the action "count". Spark also sets Bytes.
	Count, Distinct int
	Bytes           int64
}

// reader is a program in the directory readers. All tests share one process, because it is slow to start.
type reader struct {
	name    string
	command func(t *testing.T) *exec.Cmd

	mu     sync.Mutex
	cmd    *exec.Cmd
	in     io.WriteCloser
	out    *json.Decoder
	stderr testcluster.Output
}

var (
	pyIceberg = &reader{name: "PyIceberg", command: func(t *testing.T) *exec.Cmd {
		return exec.Command(tool(t, "client-tools", "python-iceberg"), "readers/reader.py")
	}}
	java = &reader{name: "Java", command: func(t *testing.T) *exec.Cmd {
		need.Tool(t, "javac")
		classPath, err := os.ReadFile(tool(t, "kafka-jars", "-iceberg"))
		check(t, err)
		return exec.Command("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData",
			"-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote", // for a faster start
			"-cp", strings.TrimSpace(string(classPath)), "readers/Reader.java")
	}}
	readers = []*reader{pyIceberg, java}
	// spark takes a statement as its action.
	spark = &reader{name: "Spark", command: func(t *testing.T) *exec.Cmd {
		need.Tool(t, "javac")
		classPath, err := os.ReadFile(tool(t, "kafka-jars", "-spark"))
		check(t, err)
		args := []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx2g",
			"--sun-misc-unsafe-memory-access=allow", // Arrow needs the Unsafe buffers of Netty
			"-Djava.io.tmpdir=" + scratch, "-cp", strings.TrimSpace(string(classPath))}
		for _, name := range []string{"java.lang", "java.nio", "sun.nio.ch", "sun.util.calendar"} {
			args = append(args, "--add-opens=java.base/"+name+"=ALL-UNNAMED")
		}
		return exec.Command("java", append(args, "readers/Spark.java", scratch)...)
	}}
)

var installing sync.Mutex

// tool runs a script that installs a prerequisite, and returns the path that it prints.
func tool(t *testing.T, script string, args ...string) string {
	t.Helper()
	installing.Lock()
	defer installing.Unlock()
	out, err := exec.Command("../../../scripts/"+script, args...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 3 {
		need.Missing(t, string(exit.Stderr))
	}
	check(t, err)
	return strings.TrimSpace(string(out))
}

// isolatedEnvironment hides the configuration, credentials and proxy of the user from a program.
func isolatedEnvironment() []string {
	return []string{"HOME=" + scratch, "PATH=" + os.Getenv("PATH"), "AWS_EC2_METADATA_DISABLED=true",
		"SPARK_LOCAL_IP=127.0.0.1", "SPARK_LOCAL_HOSTNAME=localhost"}
}

func (r *reader) start(t *testing.T) {
	cmd := r.command(t)
	cmd.Env = isolatedEnvironment()
	cmd.Stderr = &r.stderr
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	check(t, cmp.Or(inErr, outErr, cmd.Start()))
	r.cmd, r.in, r.out = cmd, in, json.NewDecoder(out)
	r.out.UseNumber()
}

func (r *reader) stop() {
	if r.cmd != nil {
		_, _ = r.in.Close(), r.cmd.Wait() // call has reported any earlier exit
	}
}

func (r *reader) call(t *testing.T, req request) (resp response, err error) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cmd == nil {
		r.start(t)
	}
	if err := cmp.Or(json.NewEncoder(r.in).Encode(req), r.out.Decode(&resp)); err != nil {
		t.Fatalf("%s: %v\n%s", r.name, err, r.stderr.String())
	}
	if resp.Error != "" {
		err = fmt.Errorf("%s: %s", r.name, resp.Error)
	}
	return resp, err
}

// read returns the rows of a table. The reader also checks that the column bounds do not hide rows from a filter.
func (r *reader) read(t *testing.T, l *lake, table string) []row {
	t.Helper()
	resp, err := r.call(t, l.request("read", table))
	check(t, err)
	return resp.Rows
}
