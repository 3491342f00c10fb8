// Package toolscheck compares the output of Kafka's command-line tools on Odradek and Apache Kafka.
package toolscheck

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/cmd/applycheck"
)

//go:embed testdata/script.txt
var script string

// common is the configuration of both: two partitions, so that a default is seen to be one; nothing is deleted by age in between.
var common = map[string]string{"num.partitions": "2", "log.retention.check.interval.ms": "86400000", "broker.session.timeout.ms": "120000",
	"group.initial.rebalance.delay.ms": "0", "log.cleaner.enable": "false", "offsets.topic.num.partitions": "1", "offsets.topic.replication.factor": "1",
	"transaction.state.log.num.partitions": "1", "transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1",
	"min.insync.replicas":                          "1", // Kafka stores it even if it is not set
	"share.coordinator.state.topic.num.partitions": "1", "share.coordinator.state.topic.replication.factor": "1",
	"share.coordinator.state.topic.min.isr": "1", "group.share.session.timeout.ms": "3600000",
	"group.share.max.session.timeout.ms": "3600000", "group.share.assignment.interval.ms": "0",
	"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}

// kafkaOnly keeps Kafka's own threads from doing something in between.
var kafkaOnly = map[string]string{"log.initial.task.delay.ms": "86400000"}

// check runs the script. It reports whether every difference is explained.
func check(binary, classpath, dir string, verbose, rewrite bool) (bool, error) {
	commands, err := parse(script)
	if err != nil {
		return false, err
	}
	if classpath, err = compile(classpath, dir); err != nil {
		return false, err
	}
	kafka, ours, end, err := brokers.StartBoth(binary, classpath, dir, common, kafkaOnly)
	defer end()
	if err != nil {
		return false, err
	}
	var sides [2]*side
	for i, b := range []*brokers.Broker{kafka, ours} {
		if sides[i], err = newSide(b, classpath, filepath.Join(dir, []string{"kafka", "ours"}[i])); err != nil {
			return false, err
		}
		defer sides[i].end()
	}
	began, r := time.Now(), newReport()
	for i := range commands {
		c := &commands[i]
		results, err := both(sides, c)
		if err == nil && c.text == apisOfTool {
			err = checkAPIs(results, rewrite)
		}
		if err != nil {
			return false, fmt.Errorf("line %d, %s: %w", c.line, c.text, err)
		}
		r.add(c, results, verbose)
	}
	ok := r.print(os.Stdout)
	fmt.Printf("in %ds\n", int(time.Since(began).Seconds()))
	// Kafka is running with an authorizer, so the short form of apply-check needs no JVM of its own.
	return ok, applycheck.Run(binary, kafka.Address, filepath.Join(dir, "apply"), applycheck.ShortTopics)
}
