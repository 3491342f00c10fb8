package sim

import (
	"fmt"
	"testing"

	"odradek/internal/testkit/need"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// These seeds failed in sweeps. Each reproduces the situation described next to it for as long as its scenario stays
// the same. After that, it is just one more seed.
func TestSeedsThatFailed(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		profile string
		seed    uint64
		shows   string
	}{
		{scenario.Healing, 142512042, "temporary topics raise the load of a broker that an operator has emptied"},
		{scenario.Single, 142518272, "a producer's sequence wraps between its first batches in a recreated topic"},
		{scenario.Tier, 142515299, "a marker repeats one that was a duplicate under another transaction version"},
		{scenario.Tier, 142519018, "a claim finds deleted records, because the newest manifest is corrupt"},
		{scenario.Swarm, 142513654, "a truncation removes the marker that let compaction drop a producer's last batch"},
		{scenario.Swarm, 137100052, "the operator reads a corrupt meta.properties of a dynamic quorum's node"},
		{scenario.Swarm, 137100991, "a node finds its metadata corrupt after the fault phase"},
		{scenario.Quorum, 137102097, "a node with a permanent network fault pauses deletion by time"},
		{scenario.Quorum, 137104780, "a broker that cannot reach the controller pauses deletion by time"},
		{scenario.Tier, 137103021, "a stopping broker begins a dry run"},
		{scenario.Single, 137104120, "a lookup by time passes over lost offsets, and the next record is older"},
		{scenario.Operator, 77, "a broker is unfenced while its probes still have the waits of its isolation"},
		{scenario.HalfDead, 1, "a listener is cut just after an election, which has set a timer in the past"},
		{scenario.HalfDead, 109, "hung syncs block a dedicated controller only at its next checkpoint"},
		{scenario.HalfDead, 71003372, "all disks hang while a metadata record is in flight"},
		{scenario.HalfDead, 71000150, "the controller places its own new replica in a demoted directory"},
		{scenario.Cluster, 71000018, "a truncation makes a repaired segment active again, and a fetch reads its end"},
		{scenario.Swarm, 2155, "two reads return zeros while the broker restores a removed segment"},
		{scenario.Swarm, 2370, "a log directory is to be wiped while the only other replica is a wiped one"},
		{scenario.Swarm, 2063, "a restarted share leader has a marker that it cannot commit with too few replicas"},
		{scenario.Voters, 24, "EndQuorumEpoch overtakes the response to a fetch"},
		{scenario.Voters, 3027, "a pre-vote arrives from a voter that has been removed since the request"},
		{scenario.Quorum, 3060, "a voter that abstains names an unreachable leader in its pre-vote responses"},
		{scenario.Groups, 20700, "a corrupt leader has lost the first batch of an epoch, where a follower has another"},
		{scenario.Voters, 1524, "a follower gets a second fetch response while it downloads a snapshot"},
		{scenario.Quorum, 1205, "a broker starts on a full disk, which has space again before the broker registers"},
		{scenario.Cluster, 1957, "the final reader gets a log start offset that the next leader has not reached"},
		{scenario.Cluster, 2646,
			"a retry is acknowledged, and the next leader lost the batch in a power loss"},
		{scenario.Cluster, 6713, "a corrupt log loses its end, and other producers write at those offsets"},
		{scenario.Cluster, 7666,
			"a controller places a partition while its predecessor's registration lacks a directory"},
		{scenario.Cluster, 8094, "the journal overwrites corruption that follows other corruption"},
		{scenario.Cluster, 11109, "a leader commits on the fetch of a follower that has crashed since"},
		{scenario.Cluster, 15352, "a deposed leader acknowledges a retry of a batch that it has deleted"},
		{scenario.Cluster, 18747, "a follower is truncated after a gap that compaction has left"},
		{scenario.Cluster, 19224, "a log is corrupted between its last copy and the handover"},
		{scenario.Change, 8537,
			"a directory's report is rejected while the replica is gone, and it returns unnoticed"},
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
		{scenario.Change, 100075, "a corrupt batch header on the leader starves another partition of the throttle"},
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
		{scenario.Tier, 40020053, "a manifest is lost together with the object that has the latest timestamp"},
		{scenario.Tier, 40020200, "a restored snapshot has deleted more local segments than its witness"},
		{scenario.Tier, 40020553, "a late fetch arrives while the fetch that opens the follower's session is parked"},
		{scenario.Tier, 40022840, "the header of a removed marker is in the range that compaction protects"},
		{scenario.Operator, 41021589, "the real leader offers its snapshot to a second cluster"},
		{scenario.Operator, 41021856, "a controller that has started a second cluster halts at its next boot"},
		{scenario.Operator, 41021949, "a partition directory is restored after all of its records were deleted"},
		{scenario.Operator, 41022676, "an added replica leads, and leaves the ISR before its first fetch as follower"},
		{scenario.Operator, 41022716, "a reassignment ends while a replica whose directory is gone is in the ELR"},
		{scenario.Operator, 41030150, "a second cluster first meets the real one after that has committed more"},
		{scenario.Operator, 41030439, "the partition changes while an ISR proposal waits for a controller"},
		{scenario.Operator, 41031386, "a whole backup is restored after one of two log directories has failed"},
		{scenario.Tier, 40031525, "the cluster returns to a snapshot from the middle of a topic's restore"},
		{scenario.Tier, 40032108, "the snapshot of the cluster is taken before one node has formatted its disk"},
		{scenario.Tier, 40032221, "a claim adopts uploaded records that an unclean election had dropped"},
		{scenario.Tier, 40040130, "a broker with outdated metadata uploads after its topic's tombstone is gone"},
		{scenario.Tier, 40040146, "a partition waits for the operator's election when the store's outage is due"},
		{scenario.Tier, 40040455, "a restore reads many chunks without records from a store that often fails"},
		{scenario.Operator, 41042606, "an unclean election chooses between logs that have followed different leaders"},
		{scenario.Operator, 41040225, "a replica moves away while its broker's metadata directory is restored"},
		{scenario.Operator, 41050836, "a transaction is aborted after a storage error for a batch that is in the log"},
		{scenario.Operator, 41050498, "a member's SyncGroup times out, but its assignment is committed later"},
		{scenario.Operator, 41051174, "a snapshot hides from a broker that its replica was removed and added again"},
		{scenario.Operator, 41052602, "a broker knows only from its peers a leader that has started a second cluster"},
		{scenario.Tier, 40050026, "the leader's wall clock jumps forward while a producer retries"},
		{scenario.Tier, 40051950, "restored metadata ends below an idle local log, and the gap has expired"},
		{scenario.Tier, 40051339, "a paused follower's leader reports its local start as the log start"},
		{scenario.Tier, 40070175, "each search of the cleaner finds a log in use by an upload or a restore point"},
		{scenario.Tier, 40071898, "an unclean election chooses a log with a later epoch than the restored metadata"},
		{scenario.Tier, 40072226, "a restored candidate's log ends below the log start of its witness"},
		{scenario.Tier, 40072491, "DeleteRecords meets a new replica that waits for a store that is down"},
		{scenario.Single, 50057, "a sync of the whole file system fails while a compacted segment is being written"},
		{scenario.Tier, 50034, "the store fails while the ISR waits for a restored replica that must start from it"},
		{scenario.Operator, 41102252, "a sync fails while a compacted segment is being swapped"},
		{scenario.Tier, 40102805, "a delayed request restarts a restore during the final checks"},
		{scenario.Tier, 40102012, "a damaged restore finds an upload from before a compaction"},
		{scenario.Tier, 40090785, "a corrupt object blocks a point's expiry, and only a follower can repair it"},
		{scenario.Tier, 40072786, "the manifest is lost together with the oldest object, which has a later timestamp"},
		{scenario.Tier, 40052935, "a deposed leader commits a batch that its successor has just fetched"},
		{scenario.Operator, 41052093, "a slow disk discards one compaction's files while the next one writes its own"},
		{scenario.Tier, 64, "retention expires an object while the first retained offsets are lost"},
		{scenario.Mirror, 50005639, "only a broker that does not know the mirror's topics yet responds to a round"},
		{scenario.Mirror, 50002498, "the source deletes the offsets at which it has diverged from the mirror"},
		{scenario.Mirror, 51005726, "the source recreates a topic while a round confirms its group's offset"},
		{scenario.Mirror, 51006346, "a delayed append reports the comparison with an earlier leader of the source"},
		{scenario.Mirror, 51009859, "a follower copies a compacted log after a rejoin has deleted its topic"},
		{scenario.Mirror, 50000002, "a deposed leader of the source reports an outdated high watermark"},
		{scenario.Mirror, 50000131, "a round commits older offsets while a promotion copies the final ones"},
		{scenario.Mirror, 50000246, "a rejoin compares with a topic that the source is deleting"},
		{scenario.Tier, 327, "a node waits for an empty disk while the only other replica is a restored one"},
		{scenario.Tier, 30000452, "retention empties an idle backed-up topic after an upload has failed"},
		{scenario.Groups, 10000883, "a new coordinator reads its log before the disk has created the partition"},
		{scenario.Voters, 10001844,
			"a follower whose log names it as the only voter gets a fetch response as it stops"},
		{scenario.Change, 10002888,
			"a replica is deleted and created again while the results of its swaps are delayed"},
		{scenario.Brief, 11666, "a misdirected write puts a whole batch in a directory that an operator copies"},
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
		{scenario.Swarm, 1501, "the only replica has corrupt batches before and at the end of a closed segment"},
		{scenario.Swarm, 1000000, "the first batch of the only replica is corrupt before its upload"},
		{scenario.Swarm, 868, "a follower's log grows while it serves no consumer"},
		{scenario.Swarm, 1975, "compaction leaves a consumer group's tombstone directly before a classic group"},
		{scenario.Share, 1400300, "a producer with an open transaction sends a non-transactional batch in a new epoch"},
		{scenario.Swarm, 100000473, "a move between log directories waits for a log that a commit then makes durable"},
		{scenario.Operator, 100000852, "a log waits for a commit when a checkpoint has already synced it"},
		{scenario.Single, 132000696, "the model ignored a prefixed ACL whose prefix a literal ACL denies"},
		{scenario.Txns, 140000351, "the timeout aborts a transaction whose epoch cannot be raised"},
		{scenario.Swarm, 140000052, "a backup of one log directory has a partition without its journal"},
		{scenario.Txns, 141005951, "a client aborts with an epoch that cannot be raised"},
		{scenario.Quorum, 141006387, "a follower ignores an old fetch response while it downloads a snapshot"},
		{scenario.Cluster, 141007726, "the high watermark rises between two samples, and the replica is then removed"},
		{scenario.Single, 141003352, "the swaps of a compaction wait in the queue of a slow disk"},
		{scenario.Swarm, 141000558, "a log becomes a stray while it keeps deleted segments"},
		{scenario.Voters, 141004861, "a wiped voter catches up, and restarts before it has registered again"},
		{scenario.Swarm, 150000046, "a follower ignored the only response with the new high watermark"},
		{scenario.Swarm, 150000806, "uploads stopped at a missing snapshot behind corruption"},
		{scenario.Single, 150001565, "a session and the sync phase ended in the same step"},
		{scenario.Cluster, 150007540, "a Kafka broker stayed eligible after it lost unsynced records"},
		{scenario.Duel, 150004510, "a restarted follower compacted up to an uncommitted marker"},
		{scenario.Txns, 150003798, "an old client has its marker repeated with transaction.version 2"},
		{scenario.Operator, 150003391, "a wiped controller starts a second cluster, but joins the original in time"},
		{scenario.Operator, 150007223, "a broker with an empty metadata log copies the log of a second cluster"},
		{scenario.Tier, 160000655, "tiering is disabled while a follower waits for its restart from the store"},
		{scenario.Tier, 160000465,
			"a broker uploads segments of a deleted topic, and loses power before it learns of that"},
		{scenario.Tier, 1021, "an upload waits for a compaction while the high watermark is stalled"},
		{scenario.Quorum, 168, "a wiped voter starts a pre-vote and finds its disk outdated in the same step"},
		{scenario.Swarm, 150000233, "a starting broker with an object store finds the log of a deleted topic"},
		{scenario.Swarm, 150000523, "an upload waits for the jobs of many other partitions"},
		{scenario.Swarm, 200000274, "a replica continued to scrub its objects after its log directory had failed"},
		{scenario.Swarm, 200000451,
			"only a restore point whose coordinator was replaced still has records of an expired one"},
		{scenario.Brief, 606, "a producer retries a batch whose only copy is corrupt"},
		{scenario.Change, 374,
			"the destination of a move fails, and the core has not yet learned that the log has moved"},
		{scenario.Txns, 369, "delayed batches of a committed transaction arrive after their producer ID has expired"},
		{scenario.Single, 893, "a consumer group becomes a classic group while a member has not sent SyncGroup"},
		{scenario.Change, 200007089,
			"DeleteRecords moves the last stable offset, which later woke a fetch without records"},
		{scenario.Change, 200008420,
			"an operator moves a partition into a log directory whose checkpoints list a deleted replica"},
		{scenario.Operator, 200011269,
			"a replica returns in another log directory before its old log has been deleted"},
		{scenario.Voters, 200014108, "a removed voter times out while it replaces its log with a snapshot"},
		{scenario.Change, 200015067, "a fetch fails while a metadata snapshot is transferred"},
		{scenario.Swarm, 200003759, "a broker sends several early heartbeats with reports on its replicas"},
		{scenario.Single, 200014651,
			"a new partition waits for the checkpoint entries of a smaller topic with its name"},
		{scenario.Swarm, 200004173, "the faults become permanent before the third controller has joined the quorum"},
		{scenario.Quorum, 71000417, "an isolated broker reports its past outages as a slow link"},
		{scenario.Tier, 72000122, "a removed replica keeps its directory, because a page of the manifest is corrupt"},
		{scenario.Swarm, 80000779, "a topic is created again while the rejection of a transactional commit waits"},
		{scenario.Swarm, 80000855, "a broker shuts down after the destination of a handover was wiped"},
		{scenario.Txns, 80001863, "a snapshot lists the compacted last batch of an expired producer"},
		{scenario.Voters, 80002461, "a leader resigns while wiped voters fetch as observers"},
		{scenario.Quorum, 80003181, "five pauses of a broker extend its session as an overload does"},
		{scenario.Single, 80004249, "a full disk interrupts the rebuild of a time index"},
		{scenario.Swarm, 80004885, "a wiped log directory had a topic that was deleted while its broker was down"},
		{scenario.Swarm, 80005490, "a broker shuts down while it compares a removed replica with the object store"},
		{scenario.Healing, 80007650, "the replacement of a dead broker undoes a move that was planned before it died"},
		{scenario.Share, 80009450,
			"the response to a cancelled write of share state arrives before that of its retry"},
		{scenario.Swarm, 80011080, "a transaction hangs because its verification is disabled, and holds back uploads"},
		{scenario.Tier, 80012848, "the check of a removed replica fails twice"},
		{scenario.Tier, 91000249, "a paused broker is removed, added again and elected uncleanly"},
		{scenario.Swarm, 93000534, "a conflict with a second cluster pauses compaction"},
		{scenario.Iceberg, 93001056, "retention advances a log while a request waits, and then the topic is recreated"},
		{scenario.Cluster, 93001373, "a new controller blamed a healthy broker for the isolation of another"},
		{scenario.Cluster, 93001445, "a new replica reuses the path of a corrupt segment that has moved"},
		{scenario.Swarm, 93001467, "a wiped controller has caught up, but its new disk is no voter yet"},
		{scenario.Share, 80012904, "a withdrawn broker kept the share consumers of a loaded partition waiting"},
		{scenario.Swarm, 799, "a leader serves an old corrupt batch to a transactional application"},
		{scenario.Swarm, 1047, "a power loss undoes a purge in a directory that has become a stray"},
		{scenario.Swarm, 80014761, "a cleanup job runs on a node that waits for a new disk"},
	} {
		t.Run(fmt.Sprint(c.profile, "-", c.seed), func(t *testing.T) {
			t.Parallel()
			o := scenario.Draw(c.seed, scenario.Profile{Name: c.profile, Rate: scenario.Usual})
			// The smaller seeds failed on the inline write path.
			o.ParallelWrites = c.seed%1000 >= 500 && (c.seed >= 9_000_000 || c.profile == scenario.Swarm)
			if c.seed < firstSeedWithTails {
				o.Tails = scenario.Tails{}
			}
			// The other seeds failed without permanent faults.
			o.PermanentFaults = o.PermanentFaults && (c.profile == scenario.Swarm || c.seed/1_000_000 == 80 ||
				c.seed/1_000_000 == 93)
			if r := Run(cluster.Config{Options: o}); r.Outcome != cluster.OK {
				t.Errorf("where %s: %s: %s", c.shows, r.Oracle, r.Found)
			}
		})
	}
}

// firstSeedWithTails is above the regression seeds that failed without write-behind.
const firstSeedWithTails = 80_000_000

func TestRestoredClusterCompletesAPoint(t *testing.T) {
	need.Slow(t)
	for seed, shows := range map[uint64]string{32: "a follower has an epoch above its leader's",
		319: "the original cluster has a provoked race"} {
		o := scenario.Draw(seed, scenario.Profile{Name: scenario.Tier, Rate: scenario.Usual})
		if r := Run(cluster.Config{Options: o}); r.Outcome != cluster.OK {
			t.Errorf("where %s: %s: %s", shows, r.Oracle, r.Found)
		}
	}
}

// In this seed, the trace has a mirror status that contains a pointer.
func TestDigestIgnoresMemoryAddresses(t *testing.T) {
	need.Slow(t)
	digest := func() string {
		o := scenario.Draw(92000710, scenario.Profile{Name: scenario.Mirror, Rate: scenario.Usual})
		return Run(cluster.Config{Options: o}).Digest.String()
	}
	if first, second := digest(), digest(); first != second {
		t.Errorf("the digests are %s and %s", first, second)
	}
}
