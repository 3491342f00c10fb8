package cli

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

// parseAssignment parses --replica-assignment: commas separate the partitions, and colons their brokers. The broker
// validates the result.
func parseAssignment(cmd *cobra.Command, text string) (assignment [][]int32, _ error) {
	if given := cmd.Flags().Changed; !given("replica-assignment") {
		return nil, nil
	} else if given("partitions") || given("replicas") {
		return nil, usagef("--replica-assignment determines the partitions and replicas: remove -p and -r")
	}
	for partition := range strings.SplitSeq(text, ",") {
		var replicas []int32
		for broker := range strings.SplitSeq(partition, ":") {
			id, err := strconv.ParseUint(strings.TrimSpace(broker), 10, 31)
			if err != nil {
				return nil, usagef("invalid --replica-assignment %s: expected the broker IDs of each partition, such "+
					"as 1:2,2:3 for two partitions", text)
			}
			replicas = append(replicas, int32(id))
		}
		assignment = append(assignment, replicas)
	}
	return assignment, nil
}
