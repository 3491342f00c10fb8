package manifest

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"odradek/core/security"
	"odradek/internal/base/input/textfile"
)

// maxPasswordBytes limits the size of a password file.
const maxPasswordBytes = 64 << 10

// secretKey identifies a value in a Kubernetes Secret.
type secretKey struct{ name, key string }

// secretValue is the value of a secretKey in one namespace.
type secretValue struct {
	namespace string
	value     security.Secret
}

// passwordSource is a file, an environment variable or a key of a Secret.
type passwordSource struct {
	file, variable string
	secret         secretKey
	namespace      string
}

// defaultSecret is where Strimzi stores the password that it generates for a user.
func defaultSecret(user string) secretKey { return secretKey{user, "password"} }

// passwordFields returns the mapping in the field password, which must have exactly one of the given fields. Its error
// message does not quote the input, because the input may be the password itself.
func (r *reader) passwordFields(o *object, hint string, fields ...string) *object {
	n := o.values["password"]
	if n.Kind != yaml.MappingNode || len(n.Content) != 2 || !slices.Contains(fields, n.Content[0].Value) {
		r.fail(n, "password must name its source and cannot contain the password itself; %s", hint)
		return &object{reader: r, node: n, invalid: true}
	}
	return o.child("password")
}

func (r *reader) nativePassword(o *object, user string) passwordSource {
	if o.values["password"] == nil {
		return passwordSource{secret: defaultSecret(user)}
	}
	fields := r.passwordFields(o, "write password: {file: PATH} or password: {env: VARIABLE}", "file", "env")
	source := passwordSource{file: fields.text("file"), variable: fields.text("env")}
	if source.file != "" && !filepath.IsAbs(source.file) {
		source.file = filepath.Join(r.dir, source.file)
	}
	return source
}

func (r *reader) strimziPassword(authentication *object, meta metadata) passwordSource {
	source := passwordSource{secret: defaultSecret(meta.name), namespace: meta.namespace}
	if authentication.has("password") {
		from := r.passwordFields(authentication, "use valueFrom.secretKeyRef", "valueFrom").require("valueFrom").
			child("valueFrom").allowOnly("secretKeyRef").require("secretKeyRef")
		reference := from.child("secretKeyRef").allowOnly("name", "key", "optional").require("name", "key")
		source.secret = secretKey{reference.text("name"), reference.text("key")}
	}
	return source
}

// secret stores the values of a Secret. As in Kubernetes, stringData takes precedence over data.
func (r *reader) secret(o *object) {
	meta := r.metadata(o.require("metadata"))
	values := map[string]string{}
	data, plain := o.child("data"), o.child("stringData")
	for key, n := range data.values {
		decoded, err := base64.StdEncoding.DecodeString(n.Value)
		if err != nil && !isNull(n) {
			r.fail(n, "a value in data is not valid Base64; use stringData for plain text")
		} else if !isNull(n) {
			values[key] = string(decoded)
		}
	}
	for key, n := range plain.values {
		if !isNull(n) {
			values[key], _ = r.scalar(n, "a value in stringData")
		}
	}
	for key, value := range values {
		id := secretKey{meta.name, key}
		r.secrets[id] = append(r.secrets[id], secretValue{meta.namespace, security.Secret(value)})
	}
}

// Password reads the password of a user. If secretsDir is not empty, it has the file NAME/KEY for
// each value of a Secret that is not in the input.
func (m *Manifest) Password(user, secretsDir string) (security.Secret, error) {
	source := m.passwords[user]
	switch {
	case source.file != "":
		return passwordFile(source.file)
	case source.variable != "":
		return oneLine(os.Getenv(source.variable), fmt.Sprintf("the environment variable %.100q", source.variable))
	}
	name := fmt.Sprintf("key %q of Secret %q", source.secret.key, source.secret.name)
	var found []security.Secret
	for _, s := range m.secrets[source.secret] {
		if s.namespace == source.namespace || s.namespace == "" || source.namespace == "" {
			found = append(found, s.value)
		}
	}
	path := filepath.Join(source.secret.name, source.secret.key)
	switch found = slices.Compact(found); {
	case len(found) > 1:
		return "", fmt.Errorf("the input has different values for %s; remove all but one", name)
	case len(found) == 1 && found[0] == "":
		return "", fmt.Errorf("%s is empty", name)
	case len(found) == 1:
		return found[0], nil // byte for byte, as Strimzi uses it
	case !filepath.IsLocal(path) || filepath.Base(source.secret.name) != source.secret.name:
		return "", fmt.Errorf("%s is not in the input and cannot be a file name; set password.file or password.env",
			name)
	case secretsDir == "":
		return "", fmt.Errorf("no password is available: put it in the file %q and pass --secrets DIR, add %s to "+
			"the input, or set password.file or password.env in a User document", filepath.Join("DIR", path), name)
	}
	return passwordFile(filepath.Join(secretsDir, path))
}

func passwordFile(path string) (security.Secret, error) {
	text, err := textfile.Read(path, maxPasswordBytes)
	if err != nil {
		return "", fmt.Errorf("cannot read the password: %w", err)
	}
	return oneLine(text, "the password file "+path)
}

func oneLine(text, source string) (security.Secret, error) {
	switch text = strings.TrimRight(text, "\r\n"); {
	case text == "":
		return "", fmt.Errorf("%s is empty or not set", source)
	case strings.ContainsAny(text, "\r\n"):
		return "", fmt.Errorf("%s has more than one line; it must contain only the password", source)
	}
	return security.Secret(text), nil
}
