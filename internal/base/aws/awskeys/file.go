package awskeys

import (
	"fmt"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/internal/base/input/textfile"
)

// credentialsFile reads static keys from a file in the format of ~/.aws/credentials. The library's provider never
// rereads the file, and runs programs that the file names.
type credentialsFile struct{ path, profile string }

// IsExpired is always true. Reading the file costs little compared with a request, and never misses a change.
func (f *credentialsFile) IsExpired() bool { return true }

// RetrieveWithCredContext implements provider.
func (f *credentialsFile) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	var value credentials.Value
	text, err := textfile.Read(f.path, 1<<20)
	if err != nil {
		return value, err
	}
	var section string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if name, ok := strings.CutPrefix(line, "["); ok {
			name, _, _ = strings.Cut(name, "]")
			section = strings.TrimSpace(name)
		}
		name, setting, _ := strings.Cut(line, "=")
		if section != f.profile {
			continue
		}
		switch strings.ToLower(strings.TrimSpace(name)) {
		case "aws_access_key_id":
			value.AccessKeyID = strings.TrimSpace(setting)
		case "aws_secret_access_key":
			value.SecretAccessKey = strings.TrimSpace(setting)
		case "aws_session_token":
			value.SessionToken = strings.TrimSpace(setting)
		}
	}
	if value.AccessKeyID == "" || value.SecretAccessKey == "" {
		return value, fmt.Errorf("%s has no section [%s] with aws_access_key_id and aws_secret_access_key: add it, "+
			"or select another section with AWS_PROFILE", f.path, f.profile)
	}
	return value, nil
}
