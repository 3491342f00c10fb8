package moves

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
)

// testCruiseControl sends the requests of Cruise Control and Strimzi, using Kafka's Admin client.
func testCruiseControl(r *run) {
	if out, err := exec.Command("javac", "-nowarn", "-cp", r.classpath, "-d", r.dir, "clients/JavaCruise.java").
		CombinedOutput(); err != nil {
		fail("javac: %v\n%s", err, out)
	}
	c, l := r.startLoadedCluster(1)
	cruise := func(args ...string) *command {
		return c.startCommand(c.java("JavaCruise", append([]string{c.bootstrap()}, args...)...))
	}
	cruise("in_use", "4").wantExit(0, "replicas: 9; in its directories: 9; cordoned: false")
	c.checkRecordingRules()
	c.odradek("config alter --broker 4 cordoned.log.dirs=*").wantExit(0)
	removal := cruise("remove_broker", "4", "500000")
	c.awaitOutput("cluster moves", "the throttle of broker")
	c.kill(2)
	c.awaitOutput("cluster moves", "broker 2 is fenced")
	l.awaitProgress()
	c.start(2)
	printPassed("remove_broker, while another broker is killed and comes back: %s",
		strings.TrimSpace(removal.wantExit(0, "moved 9")))
	c.awaitNoThrottles()
	c.awaitEmpty(c.node(4).LogDirs[0])
	printPassed("Strimzi's question: %s",
		strings.TrimSpace(cruise("in_use", "4").wantExit(0,
			"replicas: none; in its directories: none; cordoned: true")))

	c.odradek("config alter --broker 4 --delete cordoned.log.dirs").wantExit(0)
	c.awaitHealthy()
	printPassed("rebalance: %s", strings.TrimSpace(cruise("rebalance", "4", "50000000").
		wantExit(0, "leaders {1=3, 2=3, 3=3, 4=3}")))
	c.awaitNoThrottles()
	if on := c.replicasOn(4); len(on) != 9 {
		fail("broker 4 has %v", on)
	}
	cruise("remove_broker", "4", "50000000").wantExit(0, "moved 9")
	c.stop(4)
	printPassed("after a scale-down: %s",
		strings.TrimSpace(cruise("unregister", "4").wantExit(0, "registered: [1, 2, 3]")))
	c.awaitHealthy()
	l.stopAndVerify()
}

// checkRecordingRules checks that a node exports every metric that the recording rules for Cruise Control use.
func (c *cluster) checkRecordingRules() {
	rules := string(must(os.ReadFile("../../docs/examples/cruise-control.rules.yml")))
	_, page, err := c.node(1).Get(c.ctx, "/metrics/detail")
	check(err)
	read := regexp.MustCompile(`\b(kafka|odradek)_[a-z_]+\b`).FindAllString(rules, -1)
	for _, name := range read {
		if !regexp.MustCompile(`(?m)^` + name + `[{ ]`).MatchString(page) {
			fail("the recording rules read %s, which a node does not have", name)
		}
	}
	printPassed("the recording rules read our metrics in %d places, and a node has each", len(read))
}
