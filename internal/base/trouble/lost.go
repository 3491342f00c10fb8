package trouble

import "fmt"

// LostOffsets returns the problem of a replica whose corrupt or missing records have not been repaired.
func LostOffsets(id int32, partition string, first, last int64, acceptFile string) Trouble {
	return Trouble{Urgency: Soon, Broker: id, Key: fmt.Sprint("lost ", id, " ", partition),
		Next:   RecoveryPage + "#data-corruption",
		Text:   fmt.Sprintf("broker %d has lost records of %s within the offsets %d to %d", id, partition, first, last),
		Effect: "if no other replica has them, accept the loss by creating the file " + acceptFile,
		Files:  acceptFile, Partition: partition}
}

// UnusableLog returns the problem of a replica that is offline although its log directory works.
func UnusableLog(id int32, partition, path string) Trouble {
	return Trouble{Urgency: Now, Broker: id, Key: fmt.Sprint("lost ", id, " ", partition),
		Next:   RecoveryPage + "#data-corruption",
		Text:   fmt.Sprintf("broker %d cannot use its replica of %s", id, partition),
		Effect: path + " is missing or damaged, and the log event \"given up\" has the remedy", Partition: partition}
}
