// Package kafkaclasses builds the class data sharing archive that brokers.Java uses.
package kafkaclasses

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"odradek/internal/e2e/brokers"
)

// Write builds the archive for a class path unless it exists. dir is for temporary files.
func Write(classpath, dir string) error {
	archive := brokers.Classes(classpath)
	if _, err := os.Stat(archive); err == nil {
		return nil
	}
	list, err := loadedClasses(classpath, dir)
	if err != nil {
		return err
	}
	names := filepath.Join(dir, "names")
	if err := os.WriteFile(names, []byte(strings.Join(list, "\n")+"\n"), 0o600); err != nil {
		return err
	}
	jars, _, _ := strings.Cut(classpath, ":") // the archive can contain only jars, not directories
	part := fmt.Sprintf("%s.%d", archive, os.Getpid())
	defer os.Remove(part)
	dump := exec.Command("java", append(slices.Clone(brokers.JavaFlags), "-Xshare:dump", "-Xlog:disable", "-XX:SharedClassListFile="+names, "-XX:SharedArchiveFile="+part, "-cp", jars)...)
	if out, err := dump.CombinedOutput(); err != nil {
		return fmt.Errorf("%v: %w\n%s", dump.Args, err, out)
	}
	return os.Rename(part, archive)
}

// loadedClasses runs a broker and its clients, and returns the names of all classes that they loaded.
func loadedClasses(classpath, dir string) ([]string, error) {
	flags, runs := brokers.JavaFlags, 0
	next := func() {
		runs++
		brokers.JavaFlags = append(slices.Clone(flags), fmt.Sprintf("-XX:DumpLoadedClassList=%s/%d.classes", dir, runs))
	}
	defer func() { brokers.JavaFlags = flags }()
	next()
	kafka, err := brokers.StartKafka(classpath, dir, nil)
	if err != nil {
		return nil, err
	}
	defer kafka.End()
	for _, tool := range [][]string{
		{"org.apache.kafka.tools.TopicCommand", "--create", "--topic", "t"},
		{"org.apache.kafka.tools.ConsoleProducer", "--topic", "t"},
		{"org.apache.kafka.tools.consumer.ConsoleConsumer", "--topic", "t", "--group", "g", "--from-beginning", "--max-messages", "1"},
	} {
		next()
		cmd := brokers.Java(classpath, tool[0], append(tool[1:], "--bootstrap-server", kafka.Address)...)
		cmd.Stdin = strings.NewReader("a line\n")
		if out, err := cmd.CombinedOutput(); err != nil {
			return nil, fmt.Errorf("%v: %w\n%s", cmd.Args, err, out)
		}
	}
	var all []string
	for i := range runs {
		f, err := os.Open(fmt.Sprintf("%s/%d.classes", dir, i+1))
		if err != nil {
			return nil, err
		}
		for lines := bufio.NewScanner(f); lines.Scan(); {
			// The IDs of different runs collide. Only the classes of custom loaders need them, and have a source.
			name, rest, _ := strings.Cut(lines.Text(), " id: ")
			if !strings.HasPrefix(name, "#") && !strings.Contains(rest, " source: ") {
				all = append(all, name)
			}
		}
		f.Close()
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}
