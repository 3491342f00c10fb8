package core

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
)

// moveDirs runs the script commands that move replicas between log directories.
func (n *testNode) moveDirs(command string, f fields) {
	if command == "movedir" { // movedir topic=t partition=0 to=/d1
		req := &kmsg.AlterReplicaLogDirsRequest{Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{Dir: f["to"],
			Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: f["topic"],
				Partitions: []int32{int32(f.num("partition", 0))}}}}}}
		n.watch = func(fx *contract.Effects) {
			for i := range fx.Replies {
				if r, is := fx.Replies[i].Body.(*kmsg.AlterReplicaLogDirsResponse); is {
					n.out.WriteString("answered " + errcode.Code(r.Topics[0].Partitions[0].ErrorCode).String() + "\n")
				}
			}
		}
		n.request(f, api.AlterReplicaLogDirs, 2, func(r *contract.Request) { r.Body = req })
		return
	}
	// The command "moved copied=70 end=1 behind swapped" delivers the result of the pending disk step.
	done := &contract.Moved{Copied: f.num("copied", 0), Size: f.num("size", 0), End: record.Offset(f.num("end", 0))}
	_, done.Behind = f["behind"]
	_, done.Swapped = f["swapped"]
	n.step(contract.Event{Kind: contract.EvMoved, Stream: n.core.replica.Moves.Stepping().Stream, Moved: done})
}
