package beside

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// statefulSet holds the pod settings of one StatefulSet in the Kubernetes example.
type statefulSet struct {
	name  string
	first int // the first ordinal
	args  []string
	env   []string // NAME=value
	grace time.Duration
}

// The example is parsed line by line. scripts/package-check validates it as Kubernetes would.
var (
	sharedLine = regexp.MustCompile(`(?m)^  ([A-Z_]+): "?([^"\s]+)`)
	envLine    = regexp.MustCompile(`(?m)^ +- \{name: ([A-Z_]+), value: (.*)\}$`)
	podAddress = regexp.MustCompile(`odradek-\w+-(\d+)\.odradek-\w+(?:\.\w+\.svc)?:(\d+)`)
)

// readExample returns the StatefulSets of the example by name.
func readExample(path string) (map[string]*statefulSet, error) {
	text, err := os.ReadFile(path)
	sets := map[string]*statefulSet{}
	var shared []string
	for doc := range strings.SplitSeq(string(text), "\n---\n") {
		field := func(pattern string) string {
			return append(regexp.MustCompile(pattern).FindStringSubmatch(doc), "", "")[1]
		}
		switch field(`(?m)^kind: (\w+)`) {
		case "ConfigMap":
			for _, m := range sharedLine.FindAllStringSubmatch(doc, -1) {
				shared = append(shared, m[1]+"="+m[2])
			}
		case "StatefulSet":
			s := &statefulSet{name: field(`serviceName: (\S+)`), args: []string{"serve"},
				env: append([]string{}, shared...)}
			s.first, _ = strconv.Atoi(field(`ordinals: \{start: (\d+)`))
			s.grace, _ = time.ParseDuration(field(`terminationGracePeriodSeconds: (\d+)`) + "s")
			if args := field(`args: \[(.*)\]`); args != "" {
				s.args = strings.Split(args, ", ")
			}
			for _, m := range envLine.FindAllStringSubmatch(doc, -1) {
				if value, err := strconv.Unquote(m[2]); err == nil {
					m[2] = value
				}
				s.env = append(s.env, m[1]+"="+m[2])
			}
			sets[s.name] = s
		}
	}
	return sets, err
}

// startPod starts the process of a pod. Only its name, addresses, volumes and secrets are replaced with local ones.
func (q *quorum) startPod(s *statefulSet, ordinal int) error {
	m := q.nodesByID[ordinal]
	line := exec.Command(q.binary, s.args...)
	line.Env = []string{"KAFKA_LOG_DIRS=" + q.dataDir(ordinal), "KAFKA_ADMIN_LISTENER=" + m.Admin}
	own := strings.NewReplacer("$(POD)", fmt.Sprintf("%s-%d", s.name, ordinal), "=hostname", fmt.Sprint("=", ordinal),
		"://:9093", "://"+m.Controllers, "://:9092", "://"+m.Clients, "$(NAMESPACE)", "shop")
	for _, variable := range s.env {
		line.Env = append(line.Env, podAddress.ReplaceAllStringFunc(own.Replace(variable), func(address string) string {
			parts := podAddress.FindStringSubmatch(address)
			id, _ := strconv.Atoi(parts[1])
			return map[string]string{"9092": q.nodesByID[id].Clients, "9093": q.nodesByID[id].Controllers}[parts[2]]
		}))
	}
	q.members = append(q.members, m)
	return m.Run(line)
}

// scale acts like a StatefulSet with the policy Parallel. It starts all missing pods and waits for their readiness
// probes, or sends SIGTERM to all surplus pods.
func (q *quorum) scale(ctx context.Context, s *statefulSet, from, to int) error {
	for i := from; i < to; i++ {
		if err := q.startPod(s, s.first+i); err != nil {
			return err
		}
	}
	errs := make([]error, max(from, to))
	var all sync.WaitGroup
	for i := from; i < to; i++ {
		m := q.nodesByID[s.first+i]
		all.Go(func() { errs[i] = m.Await(ctx, recoveryTimeout, m.Ready) })
	}
	for i := to; i < from; i++ {
		m := q.removeMember(s.first + i)
		all.Go(func() { errs[i] = m.Stop(s.grace) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// scaleControllers scales the example's controllers from one to three, to five and back. With loseVolume, it starts
// three at once, and the first then loses its volume.
func (q *quorum) scaleControllers(ctx context.Context, loseVolume bool) error {
	sets, err := readExample(q.example)
	controllers, brokers := sets["odradek-controller"], sets["odradek-broker"]
	if err != nil || controllers == nil || brokers == nil {
		return fmt.Errorf("%s does not have both StatefulSets: %v", q.example, err)
	}
	replicas, ordinals := 0, []int{0, 1, 2, 3, 4}
	scaled := func(to int) step {
		return step{fmt.Sprint("kubectl scale --replicas=", to), func() error {
			from := replicas
			replicas = to
			for id := from - 1; id >= to; id-- {
				if err := q.odradek("quorum", "remove", strconv.Itoa(id)); err != nil {
					return err
				}
			}
			return q.scale(ctx, controllers, from, to)
		}, ordinals[:to]}
	}
	applied := func(n int) step {
		return step{fmt.Sprint("kubectl apply, with replicas: ", n), sequence(scaled(n).do,
			func() error { return q.scale(ctx, brokers, 0, 3) }, func() error { return q.startLoad(ctx) }),
			ordinals[:n]}
	}
	if loseVolume {
		return q.runSteps(ctx, new(int), applied(3), step{"pod 0 loses its volume", sequence(
			func() error { return q.loseDisk(0) },
			func() error { return q.scale(ctx, controllers, 0, 1) }), ordinals[:3]})
	}
	restart := step{"kubectl rollout restart", func() (err error) {
		for i := 2; i >= 0 && err == nil; i-- {
			err = q.scale(ctx, controllers, i+1, i)
			if strings.Contains(q.nodesByID[i].Tail(), "msg=left-quorum") {
				err = fmt.Errorf("pod %d left the voter set during a routine restart", i)
			}
			err = errors.Join(err, q.scale(ctx, controllers, i, i+1))
		}
		return err
	}, ordinals[:3]}
	return q.runSteps(ctx, new(int), applied(1), scaled(3), scaled(5), scaled(3), restart, scaled(1), scaled(5),
		scaled(1))
}
