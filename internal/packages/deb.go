package main

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"strings"
)

// debControl is the format of the control file: version, architecture and installed size in KiB. The epoch sorts
// the version above those of 0.5.0 and earlier, which have the form 0.TIME.COMMIT.
const debControl = `Package: odradek
Version: 1:%s
Architecture: %s
Maintainer: The Odradek maintainers <maintainers@odradek.invalid>
Installed-Size: %d
Depends: passwd
Section: database
Priority: optional
Description: Kafka-compatible event streaming broker
 A durable, replicated broker that works with unmodified Apache Kafka clients.
 One binary contains the broker, the controller, the command-line tools and a
 web console.
`

// deb builds a Debian package, which is an ar archive of the control files and the data.
func (r *release) deb() ([]byte, error) {
	content := []entry{
		{"./", 0o755, nil, 0},
		{"./etc/", 0o755, nil, 0},
		{"./etc/odradek/", 0o755, nil, 0},
		// Postinst changes the owner to the service user.
		{"./etc/odradek/server.properties", 0o600, r.file("server.properties"), 0},
		{"./usr/", 0o755, nil, 0},
		{"./usr/bin/", 0o755, nil, 0},
		{"./usr/bin/odradek", 0o755, r.binary, 0},
		{"./usr/lib/", 0o755, nil, 0},
		{"./usr/lib/systemd/", 0o755, nil, 0},
		{"./usr/lib/systemd/system/", 0o755, nil, 0},
		{"./usr/lib/systemd/system/odradek.service", 0o644, r.file("odradek.service"), 0},
		{"./usr/share/", 0o755, nil, 0},
		{"./usr/share/bash-completion/", 0o755, nil, 0},
		{"./usr/share/bash-completion/completions/", 0o755, nil, 0},
		{"./usr/share/bash-completion/completions/odradek", 0o644, r.bash, 0},
		{"./usr/share/doc/", 0o755, nil, 0},
		{"./usr/share/doc/odradek/", 0o755, nil, 0},
		{"./usr/share/doc/odradek/copyright", 0o644, r.file("copyright"), 0},
		{"./usr/share/doc/odradek/LICENSE", 0o644, r.license, 0}, // the README links to it
	}
	content = append(content, r.docsIn("./usr/share/doc/odradek/")...)
	var sums strings.Builder
	size := 0
	for _, e := range content {
		if size += len(e.content); e.content != nil && !strings.HasPrefix(e.name, "./etc/") {
			fmt.Fprintf(&sums, "%x  %s\n", md5.Sum(e.content), strings.TrimPrefix(e.name, "./"))
		}
	}
	control := fmt.Sprintf(debControl, r.version, r.arch, size/1024)
	controlFiles, err := compressed(r.at, []entry{
		{"./", 0o755, nil, 0},
		{"./conffiles", 0o644, []byte("/etc/odradek/server.properties\n"), 0},
		{"./control", 0o644, []byte(control), 0},
		{"./md5sums", 0o644, []byte(sums.String()), 0},
		{"./postinst", 0o755, r.file("postinst"), 0},
		{"./postrm", 0o755, r.file("postrm"), 0},
		{"./prerm", 0o755, r.file("prerm"), 0},
	})
	if err != nil {
		return nil, err
	}
	data, err := compressed(r.at, content)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	out.WriteString("!<arch>\n")
	for _, m := range []struct {
		name    string
		content []byte
	}{{"debian-binary", []byte("2.0\n")}, {"control.tar.gz", controlFiles}, {"data.tar.gz", data}} {
		fmt.Fprintf(&out, "%-16s%-12d%-6d%-6d%-8o%-10d`\n", m.name, r.at.Unix(), 0, 0, 0o100644, len(m.content))
		if out.Write(m.content); len(m.content)%2 == 1 {
			out.WriteByte('\n')
		}
	}
	return out.Bytes(), nil
}
