package apps

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/harness"
	"odradek/internal/testkit/testcluster"
)

// nobody is the user and group ID under which the server runs if the check runs as root, because PostgreSQL does not
// run as root.
const nobody = 65534

// postgres is a PostgreSQL server on loopback, with logical replication and without passwords.
type postgres struct {
	bin, dir, port string
	process        testcluster.Broker
}

// findPostgres returns the directory of PostgreSQL's programs. Debian does not put them on the PATH.
func findPostgres() (string, error) {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if path, err := exec.LookPath("initdb"); err == nil {
		found = append(found, path)
	}
	if len(found) == 0 {
		return "", harness.Missingf("PostgreSQL is missing; get it with: apt-get install postgresql")
	}
	initdb, err := filepath.EvalSymlinks(found[len(found)-1]) // the other programs are next to the link's target
	return filepath.Dir(initdb), err
}

// start creates a database in a temporary directory. Call stop, also after an error.
func (p *postgres) start(ctx context.Context) (err error) {
	if p.dir, err = os.MkdirTemp("", "postgres"); err != nil {
		return err
	}
	var prefix []string
	if os.Geteuid() == 0 {
		if err := os.Chown(p.dir, nobody, nobody); err != nil {
			return err
		}
		prefix = []string{"setpriv", fmt.Sprint("--reuid=", nobody), fmt.Sprint("--regid=", nobody), "--clear-groups",
			"--pdeathsig=keep"}
	}
	command := func(program string, args ...string) *exec.Cmd {
		line := slices.Concat(prefix, []string{filepath.Join(p.bin, program), "-D", p.dir}, args)
		cmd := exec.Command(line[0], line[1:]...)
		cmd.Dir = "/"
		return cmd
	}
	initdb := command("initdb", "--username=postgres", "--auth=trust", "--no-sync", "--locale=C", "--encoding=UTF8")
	if out, err := initdb.CombinedOutput(); err != nil {
		return fmt.Errorf("initdb: %w\n%s", err, out)
	}
	if _, p.port, err = net.SplitHostPort(brokers.FreeAddress()); err != nil {
		return err
	}
	p.process.Name = "PostgreSQL"
	err = p.process.Run(command("postgres", "-h", "127.0.0.1", "-p", p.port, "-k", "", "-c", "wal_level=logical"))
	if err != nil {
		return err
	}
	var last error
	err = p.process.Await(ctx, hangTimeout, func(ctx context.Context) bool {
		_, last = p.query(ctx, "SELECT 1")
		return last == nil
	})
	return errors.Join(err, last)
}

// query runs each statement in a transaction of its own, and returns the rows.
func (p *postgres) query(ctx context.Context, statements ...string) (string, error) {
	args := []string{"-XqAt", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", p.port, "-U", "postgres"}
	for _, statement := range statements {
		args = append(args, "-c", statement)
	}
	out, err := exec.CommandContext(ctx, filepath.Join(p.bin, "psql"), args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("psql: %w\n%s", err, out)
	}
	return string(out), nil
}

func (p *postgres) stop() {
	_ = p.process.Stop(20 * time.Second) // kills the server after that time
	_ = os.RemoveAll(p.dir)
}
