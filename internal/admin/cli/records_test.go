package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"odradek/clientlib"
	"odradek/internal/testkit/need"
)

// exportedRecords is an export with every kind of content. TOPIC is the topic's name.
const exportedRecords = `{"topic":"TOPIC","partition":0,"offset":0,"timestamp":1000,"key":null,"value":null}
{"topic":"TOPIC","partition":0,"offset":1,"timestamp":2000,"key":"","value":""}
{"topic":"TOPIC","partition":0,"offset":2,"timestamp":3000,"key":"alice","value":"<Köln>\r\n\u0000"}
{"topic":"TOPIC","partition":2,"offset":0,"timestamp":0,"key":null,"keyBase64":"/wA=","value":null,"valueBase64":"gA=="}
{"topic":"TOPIC","partition":2,"offset":1,"timestamp":-1,"key":"bob","value":"no timestamp"}
{"topic":"TOPIC","partition":2,"offset":2,"timestamp":2500,"key":"alice","value":"v","headers":[` +
	`{"key":"a","value":"1"},{"key":"a","value":null},{"key":"","value":""},` +
	`{"key":null,"keyBase64":"/g==","value":null,"valueBase64":"/w=="}]}
`

var exportedPlace = regexp.MustCompile(`"partition":(\d+),"offset":(\d+)`)

// exportedPositions returns PARTITION:OFFSET for each line of an export.
func exportedPositions(export string) string {
	var list []string
	for _, m := range exportedPlace.FindAllStringSubmatch(export, -1) {
		list = append(list, m[1]+":"+m[2])
	}
	return strings.Join(list, " ")
}

func recordsOf(topic string) string { return strings.ReplaceAll(exportedRecords, "TOPIC", topic) }

func TestRecordCommands(t *testing.T) {
	s := newSchemaShell(t)
	s.run("topic create source copy consumed resumed old -p 3 -c retention.ms=-1", 0)
	s.write("records.jsonl", recordsOf("elsewhere"))
	s.run("topic import source records.jsonl -o json", 0, "6 records imported to source", `"records": 6`)
	for name, test := range map[string]func(schemaShell){
		"round trip": testRoundTrip, "filters": testRecordFilters, "invalid input": testInvalidImports,
		"output": testExportOutput, "interrupt": testInterruptedImport, "transactions": testExportOfTransactions,
		"offsets": testTopicOffsets, "delete": testDeleteRecords, "offset file": testOffsetFile,
		"changes during an export": testChangesDuringAnExport, "import limits": testImportLimits,
		"deletion guards": testDeletionGuards, "times before 1970": testTimesBefore1970,
	} {
		t.Run(name, func(t *testing.T) { test(schemaShell{t}) })
	}
}

func testRoundTrip(s schemaShell) {
	s.prints("topic export source", recordsOf("source"))
	s.run("topic import copy < "+s.run("topic export source", 0), 0)
	s.prints("topic export copy", recordsOf("copy"))
	consumed := s.run("consume source -p 0 -o json", 0) + s.run("consume source -p 2 -o json", 0)
	s.run("topic import consumed -n 5 < "+consumed, 0)
	s.prints("topic export consumed", strings.Join(strings.SplitAfter(recordsOf("consumed"), "\n")[:5], ""))

	large := `{"value":"` + strings.Repeat("x", 1<<20+100) + `"}`
	s.run("topic create large -c max.message.bytes=2Mi", 0)
	s.run("topic import large --rate 1000 < "+large, 0)
	if got := s.run("topic export large", 0); !strings.HasSuffix(got, large[1:]+"\n") {
		s.Errorf("the large record has become %d bytes", len(got))
	}
}

func testRecordFilters(s schemaShell) {
	for filter, want := range map[string]string{
		"-p 2": "2:0 2:1 2:2", "--from 1 --until 2": "0:1 2:1", "-n 4": "0:0 0:1 0:2 2:0", "--from 9": "",
		"--key-match ^alice$": "0:2 2:2", "--key-match ^": "0:1 0:2 2:0 2:1 2:2", "--value-match Köln": "0:2",
		"--with-header a --with-header a=1": "2:2", "--with-header a=": "", "--from -1h": "",
		"--from @2000 --until 1970-01-01T00:00:03Z": "0:1 2:2",
	} {
		if got := exportedPositions(s.run("topic export source "+filter, 0)); got != want {
			s.Errorf("export %s: got %q, want %q", filter, got, want)
		}
		s.run("topic import source records.jsonl --dry-run "+filter, 0,
			fmt.Sprintf("would import %d record", len(strings.Fields(want))))
	}
	if got := exportedPositions(s.run("topic export source --from -1", 0)); got != "0:2 2:2" {
		s.Errorf("--from -1: got %s", got)
	}
	for _, flags := range []string{"--from 5 --until 2", "--from -6M", "--from soon", "--key-match (", "-n 0",
		"--until="} {
		s.run("topic export source "+flags, exitUsage)
		s.run("topic import source records.jsonl "+flags, exitUsage)
	}
	s.run("topic export source -p 3", exitNotFound)
}

func testInvalidImports(s schemaShell) {
	s.run("topic create strict -p 1 -c max.message.bytes=200", 0)
	s.run("topic create table -p 3 -c cleanup.policy=compact -c message.timestamp.type=LogAppendTime", 0)
	s.write("truncated.jsonl", exportedRecords[:len(exportedRecords)-9])
	s.run("topic import strict truncated.jsonl --repartition", exitUsage, "truncated.jsonl, line 6: ", "truncated",
		"nothing was imported", "older than the topic's retention")
	s.run("topic import strict records.jsonl", exitUsage, "line 4: ", "--repartition")
	s.run("topic import table records.jsonl", exitUsage, "line 1: the record has no key")
	s.run("topic import table records.jsonl --key-match ^ --dry-run", 0, "replaces the timestamps")
	s.run("topic import strict records.jsonl --from -1", exitUsage, "an offset or a time")
	s.run("topic import strict records.jsonl --rate NaN", exitUsage, "invalid --rate")
	s.run("topic import strict records.jsonl --skip-lines 7", exitUsage, "has only 6 lines")
	s.run("topic import strict missing.jsonl", exitUsage, "missing.jsonl")
	s.run("topic import missing records.jsonl", exitNotFound, "odradek topic create missing")
	s.run(`topic import strict --from 3 < {"value":"a"}`, exitUsage, `needs the field "offset"`)
	s.run("topic import strict", 0, "standard input is empty")
	s.prints("topic export strict", "")

	// Only the broker checks the size of a compressed batch.
	s.run("topic import strict -X compression.type=snappy < \n"+`{"value":"`+strings.Repeat("x", 30_000)+`"}`,
		exitFailed, "line 2: ", "MESSAGE_TOO_LARGE", "--skip-lines 1")
	s.run("topic import strict < "+`{"value":"a"}`+"\n\n{", exitUsage, "line 3: ", "1 record imported",
		"--skip-lines 2")
	s.run("topic import strict records.jsonl --repartition --new-timestamps -n 1", 0)
	if got := exportedPositions(s.run("topic export strict --from -1h", 0)); got != "0:0 0:1" {
		s.Errorf("the recent records are %s", got)
	}
}

func testExportOutput(s schemaShell) {
	s.run("topic export source -f out.jsonl -n 1", 0, "1 record exported from source")
	s.run("topic export source -f out.jsonl", exitUsage, "--overwrite")
	s.run("topic export source -f out.jsonl --overwrite", 0)
	if content, err := os.ReadFile("out.jsonl"); string(content) != recordsOf("source") {
		s.Errorf("the file has %s: %v", content, err)
	}
	s.run("topic export source -f missing/out.jsonl", exitFailed, "cannot create missing/out.jsonl")
	if _, err := os.Stat("/dev/full"); err == nil {
		s.run("topic export source -f /dev/full", exitFailed, "no space left", "the export is incomplete")
	}
}

// The input stays open, so the command is blocked in a read when its context ends.
func testInterruptedImport(s schemaShell) {
	stdin, input := io.Pipe()
	defer input.Close()
	ctx, interrupt := context.WithCancel(s.Context())
	defer interrupt()
	var log strings.Builder
	code := make(chan int)
	go func() {
		code <- command(ctx, strings.Fields("topic import resumed --timeout 2m"), stdin, io.Discard, &log)
	}()
	_, _ = io.WriteString(input, exportedRecords[:strings.Index(exportedRecords, `"partition":2`)])
	need.Eventually(s, "three records",
		func() bool { return exportedPositions(s.run("topic export resumed", 0)) == "0:0 0:1 0:2" })
	interrupt()
	if got := <-code; got == 0 || !strings.Contains(log.String(), "--skip-lines 3\n") {
		s.Fatalf("exit code %d\n%s", got, &log)
	}
	s.run("topic import resumed records.jsonl --skip-lines 3", 0)
	s.prints("topic export resumed", recordsOf("resumed"))
}

func testExportOfTransactions(s schemaShell) {
	check := func(err error) {
		if s.Helper(); err != nil {
			s.Fatal(err)
		}
	}
	client, err := clientlib.New(clientlib.Config{Bootstrap: os.Getenv(bootstrapVariable)})
	check(err)
	defer client.Close()
	producer, err := client.NewProducer(clientlib.ProducerConfig{TransactionalID: "t"})
	check(err)
	for _, end := range []func(*clientlib.Txn, context.Context) error{(*clientlib.Txn).Commit,
		(*clientlib.Txn).Abort, nil} {
		txn, err := producer.Begin(s.Context())
		check(err)
		check(txn.Produce(s.Context(), &clientlib.Message{Topic: "orders"}, nil))
		check(producer.Flush(s.Context()))
		if end != nil {
			check(end(txn, s.Context()))
		}
	}
	if got := exportedPositions(s.run("topic export orders", 0,
		"ends before offset 4 because of an open")); got != "0:0" {
		s.Errorf("the committed records are %s", got)
	}
	for _, flag := range []string{"--uncommitted", "-X isolation.level=read_uncommitted"} {
		if got := exportedPositions(s.run("topic export orders "+flag, 0)); got != "0:0 0:2 0:4" {
			s.Errorf("%s: got %s", flag, got)
		}
	}
	s.prints("topic offsets orders --committed", "orders\t0\t4\t-\n")
	s.run("txn producers orders -o json", 0, `"transactionStartOffset": 4`)
}

func testTopicOffsets(s schemaShell) {
	s.prints("topic offsets source", "source\t0\t3\t-\nsource\t1\t0\t-\nsource\t2\t3\t-\n")
	s.prints("topic offsets source:0,1 --at @1500", "source\t0\t1\t1970-01-01T00:00:02.000Z\nsource\t1\t-\t-\n")
	s.prints("topic offsets source:0 --at max-timestamp", "source\t0\t2\t1970-01-01T00:00:03.000Z\n")
	s.prints("topic offsets source:0 --at earliest-local", "source\t0\t0\t-\n")
	s.run("topic offsets", 0, "source\t2\t3\t-")
	s.run("topic offsets source --at -2", exitUsage, "earliest, earliest-local")
}

func testDeleteRecords(s schemaShell) {
	const starts = "topic offsets old:0,2 --at earliest"
	s.run("topic import old records.jsonl", 0)
	for arguments, want := range map[string]string{
		"old": "specify either", "--before latest": "specify either", "old --before=": "is empty",
		"old --before 1": "applies to one partition", "old:0 --before 4": "beyond the end",
		"old:0 --before 1769860800000": "@1769860800000", "old --before 2026-01-31": "with a zone",
		"old --before latest": "deletes up to 6 records from 2 partitions; nothing was changed",
	} {
		s.run("topic delete-records "+arguments, exitUsage, want)
	}
	const entry = `{"topic":"old","partition":0`
	for entries, want := range map[string]string{
		entry + `}`:             `"partitions[0].offset" is missing`,
		entry + `,"offset":-2}`: "invalid offset -2",
		entry + `,"offset":1},` + entry + `,"offset":2}`: "appears twice",
	} {
		s.write("offsets.json", `{"version":1,"partitions":[`+entries+`]}`)
		s.run("topic delete-records --offset-json-file offsets.json --yes", exitUsage, want)
	}
	s.prints("topic delete-records old --before -1 --dry-run --yes", "old\t0\t0\t2\t3\nold\t2\t0\t2\t3\n")
	s.prints(starts, "old\t0\t0\t-\nold\t2\t0\t-\n")
	s.prints("topic delete-records old:0 --before @2000 --yes", "old\t0\t0\t1\t3\n")
	s.run("topic delete-records old:0 --before 1", 0, "nothing to delete")
	s.run("topic export old -p 0 --from 0", exitFailed, "already deleted")
	s.write("offsets.json", `{"partitions":[{"topic":"old","partition":2,"offset":-1}]}`)
	s.run("topic delete-records --offset-json-file offsets.json --yes", 0)
	s.prints(starts, "old\t0\t1\t-\nold\t2\t3\t-\n")
	for _, c := range [][2]string{{"no\n", "0:1 0:2"}, {"yes\n", "0:2"}} {
		keyboard, stdin := pty(s.T)
		_, _ = io.WriteString(keyboard, c[0])
		command(s.Context(), strings.Fields("topic delete-records old:0 --before 2 --timeout 2m"), stdin, io.Discard,
			io.Discard)
		if got := exportedPositions(s.run("topic export old", 0)); got != c[1] {
			s.Errorf("after the reply %q, the topic has %s", c[0], got)
		}
	}
}

func testOffsetFile(s schemaShell) {
	saved := s.run("group reset-offsets billing --topic source:0,2 --to-datetime @2000 --export", 0)
	if saved != "source,0,1\nsource,2,2\n" {
		s.Errorf("exported %q", saved)
	}
	s.write("offsets.csv", saved+"\nother,source,1,0\nbilling,\"source\",1,99\n")
	s.run("group reset-offsets billing --from-file offsets.csv --execute", 0)
	s.prints("group reset-offsets billing --all-topics --to-current --export", "source,0,1\nsource,1,0\nsource,2,2\n")
	for content, want := range map[string]string{"": "has no offsets", "source;0;1": "separated by commas",
		"topic,partition,offset": "header line", "source,0,1\nsource,0,2": "line 2: source-0 appears twice",
		"source,0,1,\nsource,1,0": "line 1: expected TOPIC"} {
		s.write("offsets.csv", content)
		s.run("group reset-offsets billing --from-file offsets.csv", exitUsage, want)
	}
	s.run("group reset-offsets billing --from-file offsets.csv --all-topics", exitUsage, "remove --topic")
}
