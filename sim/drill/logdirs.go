package drill

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/sim/cluster"
)

func moveRequest(topic, dir string) *kmsg.AlterReplicaLogDirsRequest {
	return &kmsg.AlterReplicaLogDirsRequest{Version: 1, Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{Dir: dir,
		Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: topic, Partitions: []int32{0}}}}}}
}

// dirsOf returns the log directories in which a broker has partition 0 of a topic, or a future replica of it.
func (d *Drill) dirsOf(n *cluster.Node, topic string) (dirs []string) {
	for _, dir := range call[*kmsg.DescribeLogDirsResponse](d, fixed(n), &kmsg.DescribeLogDirsRequest{}).Dirs {
		isTopic := func(t kmsg.DescribeLogDirsResponseDirTopic) bool { return t.Topic == topic }
		if slices.ContainsFunc(dir.Topics, isTopic) {
			dirs = append(dirs, dir.Dir)
		}
	}
	return dirs
}

// checkLogDirMove moves a replica to the log directory that the request names.
func checkLogDirMove(d *Drill) {
	if d.w.Opt.Dirs < 2 {
		return
	}
	t, p := d.createTopic(1, 1), d.newProducer()
	d.produce(&p, t, 0)
	n := d.leader(t.name, 0)()
	d.expectError("an unknown log directory", errcode.LogDirNotFound, fixed(n), moveRequest(t.name, "/none"))
	if target := d.rng.IntN(d.w.Opt.Dirs); !n.Cfg.At(d.image()).Cordoned(cluster.DirPath(target)) {
		path := cluster.DirPath(target)
		d.do(step{to: fixed(n), req: moveRequest(t.name, path)})
		for until := d.w.Now + 2*responseBound + 4*d.followerDelay(); ; d.sleep(pollInterval) {
			dirs := d.dirsOf(n, t.name)
			if slices.Equal(dirs, []string{path}) {
				break
			}
			if d.w.Now > until {
				d.fail("deadline", "%s has %s in %v after a move to %s", n.Name, t.name, dirs, path)
			}
		}
		d.leadersChanged()
		d.produce(&p, t, 0)
		d.readAll(t, 0)
	}
	d.deleteTopic(t)
}
