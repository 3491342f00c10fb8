package env

// stage is the startup progress of this process. Each stage ends when the committed metadata image shows its result.
type stage uint8

const (
	StageBooting     stage = iota // loading the metadata log
	StageRegistering              // not registered yet
	StageRegistered               // waiting for log recovery and assigning partitions
	StageUnfencing                // waiting to be unfenced
	StageReady
)

// stopStage is the progress of a graceful shutdown (decision 4). A stage ends when all of its work has completed.
// Failed directories are skipped.
type stopStage uint8

const (
	Serving stopStage = iota
	// StopDraining waits for running checkpoint passes, because a partition can have only one Checkpoint in progress.
	// It also waits for truncations, because the final Checkpoint must describe their result.
	StopDraining
	StopClosing // every online log gets its final Checkpoint
	StopFiles   // the checkpoint files are stored
	StopMarks   // the clean shutdown markers are stored
)
