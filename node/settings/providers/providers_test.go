package providers

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/config"
)

func entries(settings ...string) (list []config.Entry) {
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		list = append(list, config.Entry{Key: key, Value: value})
	}
	return list
}

func TestReferences(t *testing.T) {
	root := t.TempDir()
	allowed, outside := filepath.Join(root, "secrets"), filepath.Join(root, "secrets-other")
	for path, content := range map[string]string{
		allowed + "/all.properties": "\ufeffa=first\r\nb = second\r\na=last\r\n", allowed + "/password": "s3cret\r\n",
		allowed + "/broken.properties": "a=hunter2\\uXY", allowed + "/nested": "${env:APP_KEY}",
		allowed + "/large": strings.Repeat("x", MaxBytes+1), outside + "/password": "a=hunter2",
	} {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for link, target := range map[string]string{"inside": "password", "outside": outside + "/password"} {
		if err := os.Symlink(target, filepath.Join(allowed, link)); err != nil {
			t.Skip(err)
		}
	}
	const class = ".class=org.apache.kafka.common.config.provider."
	s, err := New(entries("config.providers=file, dir,env", "config.providers.file"+class+"FileConfigProvider",
		"config.providers.dir"+class+"DirectoryConfigProvider", "config.providers.env"+class+"EnvVarConfigProvider",
		"config.providers.file.param.allowed.paths="+allowed, "config.providers.dir.param.allowed.paths="+allowed,
		"config.providers.env.param.allowlist.pattern=APP_.*"), []string{"APP_KEY=a=b", "MY_APP_KEY=hunter2"})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ value, want, problem string }{
		{"${file:@/all.properties:a}", "last", ""},
		{"x${file:@/all.properties:b}-${dir:@:password}y", "xsecond-s3crety", ""},
		{"${dir:@:inside}", "s3cret", ""},
		{"${dir:@:nested}", "${env:APP_KEY}", ""},
		{"${env:APP_KEY}", "a=b", ""},
		{"${vault:a:b} ${plain} ${env:APP_KEY", "${vault:a:b} ${plain} ${env:APP_KEY", ""},
		{"${file:@/all.properties:c}", "", `no property "c"`},
		{"${file:@/broken.properties:a}", "", "not a valid properties file"},
		{"${file:@:a}", "", "not a regular file"},
		{"${file:a}", "", "expected ${file:PATH:KEY}"},
		{"${file:@-other/password:a}", "", "allowed.paths"},
		{"${file:@/../secrets-other/password:a}", "", "allowed.paths"},
		{"${dir:@:outside}", "", "allowed.paths"},
		{"${dir:@:../secrets-other/password}", "", "name of a file"},
		{"${dir:@:missing}", "", "no such file"},
		{"${dir:@:large}", "", "larger than the limit"},
		{"${env:MY_APP_KEY}", "", "allowlist.pattern"},
		{"${env:APP_MISSING}", "", "not set"},
	} {
		got, err := s.ResolveStatic(config.Entry{Key: "k", Value: strings.ReplaceAll(c.value, "@", allowed)})
		if got != c.want || (err != nil) != (c.problem != "") ||
			err != nil && (!strings.Contains(err.Error(), c.problem) || strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("%s: got %q, %v; want %q, %s", c.value, got, err, c.want, c.problem)
		}
	}
}

func TestInvalidProviders(t *testing.T) {
	const file, env = "config.providers.p.class=FileConfigProvider", "config.providers.p.class=EnvVarConfigProvider"
	for problem, settings := range map[string][]string{
		"class must be":            nil,
		`not "com.example.Vault"`:  {"config.providers.p.class=com.example.Vault"},
		"has no parameter":         {file, "config.providers.p.param.allowed.path=/etc"},
		"must be an absolute path": {file, "config.providers.p.param.allowed.paths=secrets"},
		"not a regular expression": {env, "config.providers.p.param.allowlist.pattern=["},
	} {
		_, err := New(entries(append(settings, "config.providers=p")...), nil)
		if err == nil || !strings.Contains(err.Error(), problem) {
			t.Errorf("%v: got %v, want %q", settings, err, problem)
		}
	}
}
