package sim

import (
	"testing"

	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// Seeds that sweeps have found. Each shows what stands beside it for as long as its world stays the
// same; afterwards it is one more seed.
func TestSeedsThatFailed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		profile string
		seed    uint64
		shows   string
	}{
		{scenario.Cluster, 1957, "the last reader is sent to a start that the next leader has not come to"},
		{scenario.Cluster, 2646,
			"a repeat is acknowledged, and a replica leads that has lost the batch with the power"},
		{scenario.Cluster, 6713, "a damaged log loses its end, and other producers write at those offsets"},
		{scenario.Cluster, 7666,
			"a controller places a partition while its predecessor's registration lacks a directory"},
		{scenario.Cluster, 8094, "the journal writes over damage that lies behind other damage"},
		{scenario.Cluster, 11109, "a leader commits on the word of a follower that has crashed since"},
		{scenario.Cluster, 15352, "a leader that has a successor acknowledges a repeat of what it has deleted"},
		{scenario.Cluster, 18747, "a follower is cut behind a gap that its cleaner has left"},
		{scenario.Cluster, 19224, "a log rots between its last copy and the handover"},
		{scenario.Change, 8537,
			"a directory's report is refused while the replica is away, and it comes back unnoticed"},
		{scenario.Quorum, 5, "the sync of a metadata batch completes before its write, and the voters' fetches wait"},
		{scenario.Quorum, 33, "a broker that is not a voter must find a new controller before its session ends"},
		{scenario.Quorum, 150, "a connection for forwarded requests is still half-open when the drill begins"},
		{scenario.Operator, 9000644, "the first start after a partition's restore loses power before it registers"},
		{scenario.Tier, 9000374, "a truncation makes the core abandon a compaction that is still running"},
		{scenario.Rehearse, 9000519, "a producer changes to transaction.version 2 while its markers are in flight"},
		{scenario.Operator, 20000299, "a restored broker is unregistered while it is in the ELR"},
		{scenario.Operator, 20000333, "a reassignment is cancelled while a restore keeps its partition offline"},
		{scenario.Operator, 20000344, "a cancellation removes a witness of a restored replica in the ELR"},
		{scenario.Operator, 20003051, "a replica is reassigned while its broker stops for the directory's restore"},
		{scenario.Operator, 10000873, "the only ISR member loses the log directory to which it had moved a replica"},
		{scenario.Tier, 10001037, "an ISR proposal is sent on a half-open connection"},
		{scenario.Tier, 10001032, "a delayed request restores a topic again after its deletion"},
		{scenario.Voters, 11000588, "a leader that was elected before the upgrade of kraft.version resigns"},
		{scenario.Voters, 10000047, "a vote from before the upgrade of kraft.version is stored in the new format"},
		{scenario.Change, 10000628, "a corrupt batch on the leader starves another partition of the throttle"},
		{scenario.Tier, 10001786, "a log without fsync loses an abort marker after the aborted batch was compacted"},
		{scenario.Tier, 20006805, "an unclean election removes the marker of a transaction that is in the store"},
		{scenario.Tier, 20001692, "a follower has deleted more records than the unclean leader ever had"},
		{scenario.Tier, 10002694, "a topic is deleted between the first manifest of its restore and the pointer"},
		{scenario.Tier, 30001295, "an upload takes effect after its timeout, and after tiering was disabled"},
		{scenario.Tier, 30001273, "a restore point begins while a restarted broker may not write to the store yet"},
		{scenario.Tier, 30001950, "a partition without records is restored into a nearly full log directory"},
		{scenario.Tier, 30002137, "restore points begin at the same interval as the checks for an idle cluster"},
		{scenario.Tier, 40000372, "a restore needs many small objects from a store that fails one request in eight"},
		{scenario.Operator, 41000240, "DeleteRecords confirms a start whose segments the disk has not deleted yet"},
		{scenario.Tier, 40000481, "a restarted broker has no metadata for longer than its cleaner may be idle"},
		{scenario.Tier, 40000758, "a follower of a tiered log starts beyond the end of a leader that has lost records"},
		{scenario.Tier, 40001132, "one metadata image turns tiering off and on for a topic without fsync"},
		{scenario.Operator, 41001446, "an unclean election chooses between empty logs, of which the first is missing"},
		{scenario.Tier, 40001649, "a reassignment arrives between the deletion of a topic and its creation"},
		{scenario.Tier, 40002123, "an object is damaged again after it was truncated to nothing"},
		{scenario.Tier, 40004089, "a point that has the last copy of a lost object delays the deletion of a manifest"},
		{scenario.Tier, 40004369, "a replica is out of sync while the leader's tombstones expire"},
		{scenario.Operator, 41006475, "a log directory is restored while a replica is being moved into it"},
		{scenario.Tier, 40008277, "a restarted leader has a marker that it cannot commit with too few replicas"},
		{scenario.Operator, 41007623, "a wiped controller founds a cluster whose epochs fit the real log"},
		{scenario.Operator, 41007646, "a throttled replica joins the ISR between two rounds of its cleaner"},
		{scenario.Tier, 40011091, "the trimmed copy of an object is lost before the original is purged"},
		{scenario.Tier, 327, "a node waits for an empty disk while the only other replica is a restored one"},
		{scenario.Tier, 30000452, "retention empties an idle backed-up topic after an upload has failed"},
		{scenario.Groups, 10000883, "a new coordinator reads its log before the disk has created the partition"},
		{scenario.Voters, 10001844,
			"a follower whose log names it as the only voter gets a fetch response as it stops"},
		{scenario.Change, 10002888,
			"a replica is deleted and created again while the results of its swaps are delayed"},
		{scenario.Brief, 11666, "a whole batch has gone astray into a folder that an operator would copy"},
		{scenario.Operator, 2263, "a wiped voter restarts before it has caught up, and is asked for its vote"},
		{scenario.Operator, 2484, "a wiped controller meets the real leader just after it has begun a second log"},
		{scenario.Operator, 100056, "a restored partition directory has a batch that was never committed"},
		{scenario.Operator, 100178, "an ISR proposal waits for a controller until the next leader epoch"},
		{scenario.Operator, 100303, "a wiped controller is asked for its vote after it has discarded its second log"},
		{scenario.Operator, 100377, "one log directory is restored from a snapshot of the same run"},
		{scenario.Operator, 100525, "a wiped controller discards its uncommitted second log and follows the leader"},
		{scenario.Operator, 100862, "a restored voter asks to register before it has caught up, and then restarts"},
		{scenario.Operator, 102094, "a broker is wiped while the creation of a topic is being committed"},
		{scenario.Operator, 102309, "a voter is wiped while its vote is on the way to the candidate"},
		{scenario.Operator, 102620, "a power loss undoes the truncation of a time index, but not the write to it"},
		{scenario.Operator, 103038, "a leader learns of its epoch between a follower's fetch and the response"},
		{scenario.Duel, 306006, "an abort marker is appended between the request for a checkpoint and its sync"},
		{scenario.Change, 300171, "a corrupt batch length on the leader starves another partition of the fetcher"},
		{scenario.Change, 312067, "the registration of a dead process arrives after its successor has stopped"},
		{scenario.Quorum, 300090, "the quorum leader is to be cut off while a wiped voter abstains"},
		{scenario.Brief, 312020, "a sync fails on a slow disk just before the faults stop"},
		{scenario.Operator, 306118, "a full disk gets space while a paused broker is starting"},
		{scenario.Voters, 312079, "a wiped voter restarts after it has caught up, but before it has registered"},
		{scenario.Operator, 103242, "a restored partition directory is as long as the log that it replaces"},
		{scenario.Duel, 550013, "retention deletes each metadata snapshot before a node has fetched all of it"},
		{scenario.Change, 300071, "a cancelled reassignment removes one of two copies of a batch without fsync"},
		{scenario.Operator, 108663, "a log directory is restored from before a partition was moved out of it"},
		{scenario.Operator, 510975, "a new controller has no report yet of a restored partition directory"},
		{scenario.Operator, 511052, "another replica has only a part of what a restored partition directory lacks"},
		{scenario.Voters, 561687, "a broker learns of the topic that it has asked for from a snapshot"},
		{scenario.Operator, 512428, "a new coordinator reads its log just before the last batch is written"},
		{scenario.Operator, 2001966, "a reassignment is cancelled just before a replica with deleted records is wiped"},
		{scenario.Groups, 1303235, "the fetch of a follower's dead process arrives after that of its successor"},
		{scenario.Groups, 1307715, "the cleaner reads a batch that is larger than a piece, with an enlarged buffer"},
		{scenario.Share, 0, "a group coordinator requests a log end from another broker, which must not throttle it"},
		{scenario.Share, 126, "a share coordinator restarts after it has pruned its log within a segment"},
		{scenario.Share, 414, "retention deletes a transaction marker before it reaches the delivery limit"},
		{scenario.Share, 1006, "a worker acknowledges a record from before a reset, below the new start offset"},
		{scenario.Share, 1141, "a fetch quota throttles a share consumer"},
		{scenario.Share, 2018, "a client that is not a member fetches a partition whose initialization is repeated"},
		{scenario.Share, 2066, "a producer's retry is acknowledged after compaction has changed its batch"},
		{scenario.Share, 8173, "a leader's log begins after the deleted first records of an open transaction"},
		{scenario.Share, 7088, "a deleted group's write is retried after the group is created again"},
		{scenario.Tier, 230, "a follower's log start passes its active segment, and it then becomes the leader"},
		{scenario.Tier, 366, "a restore point borrows objects from an earlier point that expires first"},
		{scenario.Tier, 833, "tiering is disabled during a partition's first upload"},
		{scenario.Tier, 2232, "a lookup by time would skip the offsets of a lost manifest"},
		{scenario.Tier, 5128, "a rebuilt manifest lists an object that an earlier manifest has as a pending deletion"},
		{scenario.Tier, 6741, "the journal has entries of a deleted topic and of its successor at a power loss"},
		{scenario.Tier, 4349, "two operators reassign one partition at the same time"},
		{scenario.Tier, 4860, "a follower on a full disk fills the gap before a transaction marker"},
		{scenario.Tier, 9946, "a power loss removes the marker of a transaction whose records are in the store"},
	} {
		o := scenario.Draw(c.seed, scenario.Profile{Name: c.profile, Rate: scenario.Usual})
		o.ParallelWrites = o.ParallelWrites && c.seed >= 9_000_000 // the smaller seeds failed on the inline path
		if r := Run(cluster.Config{Options: o}); r.Outcome != cluster.OK {
			t.Errorf("%s %d, where %s: %s: %s", c.profile, c.seed, c.shows, r.Oracle, r.Found)
		}
	}
}
