package console

import (
	"cmp"
	"net/url"
	"regexp"
	"strings"
)

// The functions in this file return the CLI commands that are equivalent to the forms for topics, groups and brokers.

func field(form url.Values, name string) string { return strings.TrimSpace(form.Get(name)) }

// produceCommand returns the command for the produce form. It omits the record, because commands are written to the
// audit log.
func produceCommand(form url.Values) command {
	c := odradek("produce", field(form, "topic")).withValue("--partition", field(form, "partition"))
	if form.Get("key") != "" {
		c = c.with("--key", `\t`)
	}
	for _, part := range []string{"key", "value"} {
		if form.Get(part+"-kind") == schemaKind {
			c = c.with("--"+part+"-schema", cmp.Or(field(form, part+"-schema"), "latest")).
				withValue("--"+part+"-message", field(form, part+"-message"))
		}
	}
	return c
}

func createTopicCommand(form url.Values) command {
	c := odradek("topic create", field(form, "name"))
	for _, name := range []string{"partitions", "replicas"} {
		c = c.withValue("--"+name, strings.TrimLeft(field(form, name), "0")) // 0 selects the default
	}
	var configs []string
	for line := range strings.Lines(form.Get("configs")) {
		if key, value, ok := strings.Cut(line, "="); ok {
			configs = append(configs, "-c", configArgument(strings.TrimSpace(key), strings.TrimSpace(value)))
		}
	}
	return c.with(configs...)
}

func configureTopicCommand(form url.Values) command {
	c := odradek("topic alter", form.Get("name"))
	if form.Get("default") != "" {
		return c.with("--delete", field(form, "key"))
	}
	return c.with("-c", configArgument(field(form, "key"), form.Get("value")))
}

var secretKey = regexp.MustCompile(`(?i)password|secret|jaas|keystore\.key`)

// configArgument formats key=value, and hides a secret value. No topic config is secret, but a user can paste a
// client's properties by mistake.
func configArgument(key, value string) string {
	if secretKey.MatchString(key) {
		value = "HIDDEN"
	}
	return key + "=" + value
}

func growTopicCommand(form url.Values) command {
	return odradek("topic alter", form.Get("name")).with("--partitions", field(form, "partitions"))
}

// resetCommands returns one command for each distinct offset that the preview showed.
func resetCommands(form url.Values) (commands []command) {
	byOffset := map[string]int{}
	for _, text := range form["set"] {
		fields := strings.SplitN(text, ":", 4) // see resetRow.Value
		if len(fields) != 4 {
			continue
		}
		i, known := byOffset[fields[2]]
		if !known {
			i, byOffset[fields[2]] = len(commands), len(commands)
			commands = append(commands,
				odradek("group reset-offsets", form.Get("id")).with("--to-offset", fields[2], "--execute"))
		}
		commands[i].flags = append(commands[i].flags, "--topic", fields[3]+":"+fields[0])
	}
	return commands
}

func redriveCommand(form url.Values) command {
	return odradek("group redrive", form.Get("id")).withValue("--to", field(form, "to"))
}

func subscribeCommand(form url.Values) command {
	c := odradek("config alter").with("--client-metrics", consoleSubscription, "--delete", "match")
	if form.Get("stop") != "" {
		return c.with("--delete", "metrics", "--delete", "interval.ms")
	}
	c.args = []string{"metrics=" + consoleMetrics, "interval.ms=30000"}
	return c
}

func drainCommand(form url.Values) command {
	throttle := defaultFormThrottle
	if form.Has("throttle") {
		throttle = cmp.Or(field(form, "throttle"), "off")
	}
	return odradek("broker drain", field(form, "broker")).with("--throttle", throttle)
}

func throttleCommand(form url.Values) command {
	return odradek("cluster moves").with("--throttle", cmp.Or(field(form, "throttle"), "off"))
}
