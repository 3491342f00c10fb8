package containers

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"odradek/internal/e2e/harness"
)

// copyProject copies the project that pins the libraries of a recipe.
func copyProject(env *harness.Env, name, dir string) error {
	return os.CopyFS(dir, os.DirFS(env.Tree("internal/e2e/cmd/containers/testdata/"+name)))
}

func prepareGo(ctx context.Context, env *harness.Env, dir string) error {
	code, err := blocks(env, testcontainersPage, "Go", "go", 1)
	if err != nil {
		return err
	}
	return inOrder(
		func() error { return copyProject(env, "go", dir) },
		func() error { return writeFile(filepath.Join(dir, "shop_test.go"), code[0]) },
		env.Command(ctx, "go", "-C", dir, "test", "-c", "-vet=off", "-o", "shop.test").Run)
}

func (e *engine) goRecipe(ctx context.Context) error {
	return e.expect(ctx, "./shop.test -test.v -test.timeout 3m", "--- PASS: TestSendsAnOrder")
}

var className = regexp.MustCompile(`(?m)^class (\w+)`)

func prepareJava(ctx context.Context, env *harness.Env, dir string) error {
	if err := harness.Require("mvn", ".ci/install"); err != nil {
		return err
	}
	if err := copyProject(env, "java", dir); err != nil {
		return err
	}
	for heading, count := range map[string]int{"Java": 2, "Spring Boot": 1} {
		classes, err := blocks(env, testcontainersPage, heading, "java", count)
		if err != nil {
			return err
		}
		for _, class := range classes {
			name := className.FindStringSubmatch(class)
			if name == nil {
				return fmt.Errorf("%s: a block in section %q declares no class", testcontainersPage, heading)
			}
			if err := writeFile(filepath.Join(dir, "src/test/java/shop", name[1]+".java"), class); err != nil {
				return err
			}
		}
	}
	// No test has this tag, so Maven only compiles, and downloads all that the offline run needs.
	return env.Command(ctx, "mvn", "-B", "-q", "-f", dir, "test", "-Dgroups=download").Run()
}

// javaRecipes runs the two tests of the page, and the test that the stock Kafka module fails as the page states.
func (e *engine) javaRecipes(ctx context.Context) error {
	return e.expect(ctx, "mvn -B --offline test -Dimage="+image, "Tests run: 3, Failures: 0, Errors: 0, Skipped: 0")
}
