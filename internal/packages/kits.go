package main

import (
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	kitsDir    = "clientlib/testkits"
	kitSummary = "In-memory Kafka-compatible broker for tests, with fast startup and fault injection"
)

var plainVersion = regexp.MustCompile(`^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)$`)

// kitVersion returns a version that pip, npm and Maven all accept, and that increases with the commit time.
func (r *release) kitVersion() string {
	if plainVersion.MatchString(r.version) {
		return r.version
	}
	return "0.0." + r.at.Format("20060102150405")
}

// writeKits writes a directory per platform with the packages for pip and npm, and a Maven repository.
func (r *release) writeKits(out outputDir, chosen []platform, classes string) error {
	v := r.kitVersion()
	for _, p := range chosen {
		binary, err := r.compile(p)
		if err != nil {
			return err
		}
		if err := errors.Join(
			out.put(fmt.Sprintf("%v/odradek_test-%s-py3-none-%s.whl", p, v, p.wheel),
				func() ([]byte, error) { return r.wheel(p, binary) }),
			out.put(fmt.Sprintf("%v/odradek-test-%s.tgz", p, v), r.npmKit),
			out.put(fmt.Sprintf("%v/odradek-test-%s-%s.tgz", p, p.npm, v),
				func() ([]byte, error) { return r.npmBinary(p, binary) })); err != nil {
			return err
		}
		if classes == "" {
			continue
		}
		jar := func() ([]byte, error) { return r.binaryJar(p, binary) }
		if err := r.deploy(out, "odradek-binary", "-"+p.String()+".jar", jar); err != nil {
			return err
		}
	}
	if classes == "" {
		return nil
	}
	return errors.Join(
		r.deploy(out, "odradek-binary", ".pom", r.pom("odradek-binary", "<packaging>pom</packaging>")),
		r.deploy(out, "odradek-test", ".pom", r.pom("odradek-test", r.profiles())),
		r.deploy(out, "odradek-test", ".jar", r.jar(classes, ".class")),
		r.deploy(out, "odradek-test", "-sources.jar", r.jar(kitsDir+"/java", ".java")))
}

// tree reads the files under dir that have one of the extensions, and adds prefix to their names.
func tree(dir, prefix string, extensions ...string) (entries []entry, err error) {
	root := os.DirFS(dir)
	err = fs.WalkDir(root, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !slices.ContainsFunc(extensions, func(e string) bool { return strings.HasSuffix(path, e) }) {
			return err
		}
		content, err := fs.ReadFile(root, path)
		entries = append(entries, entry{prefix + path, 0o644, content, 0})
		return err
	})
	if err == nil && len(entries) == 0 {
		err = fmt.Errorf("%s contains no files with the extensions %v", dir, extensions)
	}
	return entries, err
}

func (r *release) legal(prefix string) []entry {
	return []entry{{prefix + "LICENSE", 0o644, r.license, 0}, {prefix + "NOTICE", 0o644, r.notice, 0}}
}

func text(name, format string, args ...any) entry {
	return entry{name, 0o644, fmt.Appendf(nil, format, args...), 0}
}

func (r *release) wheel(p platform, binary []byte) ([]byte, error) {
	entries, err := tree(kitsDir+"/python/odradek_test", "odradek_test/", ".py")
	if err != nil {
		return nil, err
	}
	info := "odradek_test-" + r.kitVersion() + ".dist-info/"
	entries = append(entries, entry{"odradek_test/bin/" + p.program(), 0o755, binary, 0},
		text(info+"METADATA", "Metadata-Version: 2.1\nName: odradek-test\nVersion: %s\nSummary: %s\n"+
			"License: Apache-2.0\nRequires-Python: >=3.15\nClassifier: Framework :: Pytest\n", r.kitVersion(),
			kitSummary),
		text(info+"WHEEL", "Wheel-Version: 1.0\nGenerator: odradek\nRoot-Is-Purelib: false\nTag: py3-none-%s\n",
			strings.ReplaceAll(p.wheel, ".", "\nTag: py3-none-")),
		text(info+"entry_points.txt", "[pytest11]\nodradek = odradek_test.plugin\n"))
	entries = append(entries, r.legal(info)...)
	var record strings.Builder
	for _, e := range entries {
		sum := sha256.Sum256(e.content)
		fmt.Fprintf(&record, "%s,sha256=%s,%d\n", e.name, base64.RawURLEncoding.EncodeToString(sum[:]), len(e.content))
	}
	return zipped(r.at, append(entries, text(info+"RECORD", "%s%sRECORD,,\n", &record, info)))
}

func (r *release) npm(manifest map[string]any, entries ...entry) ([]byte, error) {
	manifest["version"], manifest["license"], manifest["description"] = r.kitVersion(), "Apache-2.0", kitSummary
	content, err := json.MarshalIndent(manifest, "", "  ")
	if err != nil {
		return nil, err
	}
	return compressed(r.at, append(append(entries, text("package/package.json", "%s\n", content)),
		r.legal("package/")...))
}

// npmKit declares the binary packages as optional peer dependencies, which npm never fetches on its own. In a public
// registry, those names may belong to someone else.
func (r *release) npmKit() ([]byte, error) {
	entries, err := tree(kitsDir+"/node", "package/", ".js", ".d.ts")
	if err != nil {
		return nil, err
	}
	peers, optional := map[string]string{}, map[string]any{}
	for _, p := range platforms {
		name := "odradek-test-" + p.npm
		peers[name], optional[name] = r.kitVersion(), map[string]bool{"optional": true}
	}
	return r.npm(map[string]any{"name": "odradek-test", "main": "index.js", "types": "index.d.ts",
		"engines": map[string]string{"node": ">=26"}, "peerDependencies": peers, "peerDependenciesMeta": optional},
		entries...)
}

func (r *release) npmBinary(p platform, binary []byte) ([]byte, error) {
	system, processor, _ := strings.Cut(p.npm, "-")
	return r.npm(map[string]any{"name": "odradek-test-" + p.npm, "os": []string{system}, "cpu": []string{processor},
		"preferUnplugged": true}, entry{"package/" + p.program(), 0o755, binary, 0})
}

// deploy writes a file of an artifact to its path in the Maven repository, together with the checksum that Maven
// requests.
func (r *release) deploy(out outputDir, artifact, extension string, make func() ([]byte, error)) error {
	name := fmt.Sprintf("maven/odradek/%s/%s/%[1]s-%[2]s%s", artifact, r.kitVersion(), extension)
	content, err := make()
	if err := out.put(name, func() ([]byte, error) { return content, err }); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(string(out), name+".sha1"), fmt.Appendf(nil, "%x", sha1.Sum(content)), 0o644)
}

func (r *release) pom(artifact, more string) func() ([]byte, error) {
	return func() ([]byte, error) {
		return fmt.Appendf(nil, `<project xmlns="http://maven.apache.org/POM/4.0.0">
<modelVersion>4.0.0</modelVersion>
<groupId>odradek</groupId><artifactId>%s</artifactId><version>%s</version>
<description>%s</description>
<licenses><license><name>Apache-2.0</name></license></licenses>
%s
</project>
`, artifact, r.kitVersion(), kitSummary, more), nil
	}
}

// profiles returns Maven profiles that select the binary for the current platform.
func (r *release) profiles() string {
	out := "<profiles>\n"
	for _, p := range platforms {
		out += fmt.Sprintf("<profile><id>%v</id><activation><os>%s</os></activation><dependencies><dependency>"+
			"<groupId>odradek</groupId><artifactId>odradek-binary</artifactId><version>%s</version>"+
			"<classifier>%[1]v</classifier></dependency></dependencies></profile>\n", p, p.maven, r.kitVersion())
	}
	return out + "</profiles>"
}

func (r *release) jar(dir, extension string) func() ([]byte, error) {
	return func() ([]byte, error) {
		entries, err := tree(dir, "", extension)
		if err != nil {
			return nil, err
		}
		manifest := text("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\r\nAutomatic-Module-Name: odradek.test\r\n\r\n")
		return zipped(r.at, append([]entry{manifest, {"META-INF/LICENSE", 0o644, r.license, 0}}, entries...))
	}
}

func (r *release) binaryJar(p platform, binary []byte) ([]byte, error) {
	dir := "odradek/" + p.String() + "/"
	return zipped(r.at, append(r.legal("META-INF/"), text(dir+"sha256", "%x", sha256.Sum256(binary)),
		entry{dir + p.program(), 0o755, binary, 0}))
}
