package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"odradek/internal/checks/table"
)

// With CDPATH, cd can enter another tree, and it prints the directory, which corrupts $(cd DIR && pwd).
func TestScriptsIgnoreCDPATH(t *testing.T) {
	first := regexp.MustCompile(`(?m)^unset CDPATH$|^[^#\n]*\bcd `)
	for _, dir := range []string{"../../scripts", "../../.ci"} {
		scripts, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, script := range scripts {
			text, err := os.ReadFile(filepath.Join(dir, script.Name()))
			if err != nil {
				t.Fatal(err)
			}
			if found := string(first.Find(text)); found != "" && found != "unset CDPATH" {
				t.Errorf("%s: add the line `unset CDPATH` before the first cd", script.Name())
			}
		}
	}
}

// installCI copies .ci/run into the repository, with the given commands as the download and as scripts/test.
func (r *repository) installCI(download, test string) {
	run, err := os.ReadFile("../../.ci/run")
	if err != nil {
		r.t.Fatal(err)
	}
	r.sh("mkdir .ci scripts")
	for name, text := range map[string]string{".ci/run": string(run), ".ci/install": "true",
		"scripts/kafka-jars": "true", "scripts/client-tools": download, "scripts/test": test} {
		if err := os.WriteFile(filepath.Join(r.root, name), []byte("#!/usr/bin/env bash\n"+text), 0o755); err != nil {
			r.t.Fatal(err)
		}
	}
}

func TestInstallReplacesOnlyOutdatedLanguages(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	r := newRepository(t)
	r.sh(fmt.Sprintf("mkdir .ci bin && cp %[1]q/.ci/install .ci && cp %[1]q/.python-version .", root))
	for name, command := range map[string]string{
		"apt-get": "", "sudo": "", "promtool": "", "helm": "", "weed": "", "micromamba": `echo "$*" >>installed`,
		"go": "echo go1.27.1", "python3": "echo 3.9.18", "javac": "echo javac 25", "node": "echo v18.20.4",
		"mvn": "echo Apache Maven 3.10.0",
	} {
		if err := os.WriteFile(filepath.Join(r.root, "bin", name), []byte("#!/bin/sh\n"+command), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	got := r.sh("PATH=$PWD/bin:$PATH .ci/install && cat installed")
	if !strings.HasSuffix(got, "/.clients/languages --override-channels -c conda-forge python=3.15 nodejs=26") {
		t.Errorf("micromamba ran with %q", got)
	}
}

func TestInstalledLanguagesPrecedeThoseOfTheSystem(t *testing.T) {
	r := newRepository(t, row("a", table.Default, "git | grep -x installed"))
	r.sh("mkdir -p .clients/languages/bin && cd $_ && echo 'echo installed' >git && chmod +x git")
	r.expect("", 0)
}

func TestCIRunsBothTiersDespiteAFailedDownload(t *testing.T) {
	r := newRepository(t)
	r.installCI("exit 3", `echo "test$*" >>runs`)
	if runs := r.sh(".ci/run >/dev/null && cat runs"); runs != "test\ntest--rest" {
		t.Errorf("CI ran %q", runs)
	}
}

func TestFailedCIEndsItsDownloads(t *testing.T) {
	r := newRepository(t)
	r.installCI(hangs, "until [ -e pid ]; do sleep 0.01; done; exit 7")
	if code := r.sh(".ci/run >/dev/null 2>&1; echo $?"); code != "7" {
		t.Errorf("exit code %s, want 7", code)
	}
	r.awaitEnd(r.awaitHang())
}
