package cli

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/security"
	"odradek/internal/base/input/textfile"
)

// usersFile is the environment variable that names a file of users in the format of --add-scram, one per line. A file
// is needed because other users can see a command line, and because Kubernetes mounts secrets as files.
const usersFile = "ODRADEK_ADD_SCRAM_FILE"

// maxUsersBytes bounds that file. It fits ten thousand lines of 100 bytes.
const maxUsersBytes = 1 << 20

// initialUsers returns the users that a new cluster starts with. An existing cluster already has its users, so the
// arguments are ignored and the file need not exist.
func initialUsers(given []string, cfg *config.Node, log *slog.Logger) (
	out []*image.UserScramCredentialRecord, err error) {
	path, named := os.LookupEnv(usersFile)
	switch {
	case len(given) == 0 && !named:
		return nil, mistypedUsers(os.Environ())
	case !cfg.Controller:
		log.Warn("users for a new cluster are given to its controllers: this node is none, and passes them over")
		return nil, nil
	case hasMetadata(cfg.Directories()[0]):
		log.Info("users for a new cluster are passed over: this one has its own", "hint",
			"to add a user or reset a password, run odradek user add NAME")
		return nil, nil
	}
	where := make([]string, len(given))
	for i := range given {
		where[i] = "--add-scram"
	}
	if named {
		lines, err := userLines(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", usersFile, err)
		}
		for _, line := range lines {
			given, where = append(given, line), append(where, usersFile)
		}
	}
	for i, text := range given {
		salt := make([]byte, security.SaltBytes)
		if _, err := rand.Read(salt); err != nil {
			return nil, err
		}
		user, err := security.ParseUser(text, salt)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", where[i], err)
		}
		out = append(out, user)
	}
	return out, nil
}

// mistypedUsers rejects a variable that looks like a misspelling of usersFile. Ignoring it would create a cluster to
// which no client can authenticate.
func mistypedUsers(environ []string) error {
	for _, variable := range environ {
		name, _, _ := strings.Cut(variable, "=")
		if strings.HasPrefix(name, "ODRADEK_") && strings.Contains(name, "SCRAM") {
			return fmt.Errorf("unknown environment variable %s: did you mean %s, which names a file with SCRAM users?",
				name, usersFile)
		}
	}
	return nil
}

// userLines reads the users file in any encoding that common editors write.
func userLines(path string) (lines []string, err error) {
	if path = strings.TrimSpace(path); path == "" { // An environment file may have Windows line endings.
		return nil, fmt.Errorf("the variable is empty; set it to the path of a file with lines such as " +
			"SCRAM-SHA-512=[name=admin,password=…], or unset it")
	}
	text, err := textfile.ReadUnchecked(path, maxUsersBytes)
	if err != nil {
		return nil, err
	}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			if err := textfile.Check(line, i+1); err != nil {
				return nil, fmt.Errorf("%s: %w", path, err)
			}
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return nil, fmt.Errorf("%s contains no users", path)
	}
	return lines, nil
}

// hasMetadata reports whether a log directory contains cluster metadata records. A directory that has only been
// formatted has none.
func hasMetadata(dir string) bool {
	for _, pattern := range []string{"*.log", "*.checkpoint"} {
		files, _ := filepath.Glob(filepath.Join(dir, "__cluster_metadata-0", pattern))
		for _, file := range files {
			if info, err := os.Stat(file); err == nil && info.Size() > 0 {
				return true
			}
		}
	}
	return false
}
