package suite

import (
	"context"
	"crypto/sha1"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"odradek/internal/e2e/harness"
)

// testJars match the jars whose classes suite.Prepare reads.
var testJars = []string{
	"kafka-clients-integration-tests*-test.jar", "kafka-streams-integration-tests*-test.jar", "kafka-tools*-test.jar",
	"kafka-server-[0-9]*-test.jar", "kafka-storage*-test.jar", "kafka_2.13*-test.jar", "connect-runtime*-test.jar",
	"connect-mirror*-test.jar", "older/*.jar", "connect-file-[0-9]*[0-9].jar", "connect-mirror-[0-9]*[0-9].jar",
}

// compile builds the Java classes that replace Kafka's servers, and returns their directory. The
// result is cached next to the jars, under a hash of the sources.
func compile(ctx context.Context, env *harness.Env, jars string) (string, error) {
	sources := env.Tree("internal/e2e/cmd/suite/java")
	files, err := glob(sources, "*")
	if err != nil {
		return "", err
	}
	hash := sha1.New()
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		hash.Write(text)
	}
	built := filepath.Join(jars, fmt.Sprintf("built-%.6x", hash.Sum(nil)))
	if _, err := os.Stat(built); err == nil {
		return built, nil
	}
	part, err := os.MkdirTemp(jars, filepath.Base(built)+".")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(part)
	if err := compileInto(ctx, env, sources, jars, part); err != nil {
		return "", err
	}
	// A concurrent run may have created it first.
	if err := os.Rename(part, built); err != nil && !errors.Is(err, os.ErrExist) {
		return "", err
	}
	return built, nil
}

func compileInto(ctx context.Context, env *harness.Env, sources, jars, dir string) error {
	classes := filepath.Join(dir, "suite")
	services := filepath.Join(classes, "META-INF", "services")
	extension := filepath.Join(services, "org.junit.jupiter.api.extension.Extension")
	logging, err := os.ReadFile(filepath.Join(sources, "log4j2.properties"))
	if err = errors.Join(err, os.MkdirAll(services, 0o755), os.WriteFile(extension, []byte("suite.Worker\n"), 0o644),
		os.WriteFile(filepath.Join(classes, "log4j2.properties"), logging, 0o644)); err != nil {
		return err
	}
	files, err := glob(sources, "*.java")
	if err != nil {
		return err
	}
	args := []string{"-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-proc:none", "-d", classes, "-cp", jars + "/*"}
	if err := env.Command(ctx, "javac", append(args, files...)...).Run(); err != nil {
		return fmt.Errorf("javac: %w", err)
	}
	if files, err = glob(jars, testJars...); err != nil {
		return err
	}
	args = []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classes + ":" + jars + "/*", "suite.Prepare"}
	if err := env.Command(ctx, "java", slices.Concat(args, []string{dir}, files)...).Run(); err != nil {
		return fmt.Errorf("suite.Prepare: %w", err)
	}
	return nil
}

// glob returns the files in dir that match the patterns. Each pattern must match a file.
func glob(dir string, patterns ...string) (files []string, err error) {
	for _, pattern := range patterns {
		found, err := filepath.Glob(filepath.Join(dir, pattern))
		if len(found) == 0 {
			return nil, errors.Join(fmt.Errorf("no file in %s matches %s", dir, pattern), err)
		}
		files = append(files, found...)
	}
	return files, nil
}
