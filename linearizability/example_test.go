package linearizability_test

import (
	"fmt"
	"log"
	"strings"

	"odradek/linearizability"
)

// The broker acknowledged the values 1 and 2, but the final read of the partition contains only 1.
func ExampleCheck() {
	history, err := linearizability.Read(strings.NewReader(`
{"op":"produce","process":1,"topic":"t","call":1,"return":2,"outcome":"ok","acks":-1,"offset":0,"values":[1]}
{"op":"produce","process":1,"topic":"t","call":3,"return":4,"outcome":"ok","acks":-1,"offset":1,"values":[2]}
{"op":"final","process":2,"topic":"t","call":5,"return":6,"offset":0,"next":1,"offsets":[0],"values":[1]}
`))
	if err != nil {
		log.Fatal(err)
	}
	verdict, err := linearizability.Check(history, linearizability.Options{Guarantee: linearizability.ExactlyOnce})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("passed:", verdict.Good())
	for _, finding := range verdict.Findings {
		fmt.Println(finding.Anomaly, "in partition", finding.Part)
	}
	// Output:
	// passed: false
	// unseen in partition t-0
}
