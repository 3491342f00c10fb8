// Command franzgo runs benchmark jobs with franz-go's producer. The package bench/driver defines the protocol.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const keyBytes, valueBytes = 11, 1000

func main() {
	if len(os.Args) != 2 {
		log.Fatal("the argument must be a file of records")
	}
	file, err := os.ReadFile(os.Args[1])
	check(err)
	records := slices.Collect(slices.Chunk(file, keyBytes+valueBytes))
	fmt.Println("done franz-go", version())
	for jobs := bufio.NewScanner(os.Stdin); jobs.Scan(); {
		run(strings.Split(jobs.Text(), "\t"), records)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func version() string {
	info, _ := debug.ReadBuildInfo()
	i := slices.IndexFunc(info.Deps, func(m *debug.Module) bool { return m.Path == "github.com/twmb/franz-go" })
	return strings.TrimPrefix(info.Deps[i].Version, "v")
}

func options(address, codec, ca string) []kgo.Opt {
	all := []kgo.Opt{kgo.SeedBrokers(address)}
	if codec == "lz4" {
		all = append(all, kgo.ProducerBatchCompression(kgo.Lz4Compression()))
	} else if codec != "-" {
		log.Fatalf("unsupported codec %q: must be lz4", codec)
	}
	if ca != "-" {
		certificate, err := os.ReadFile(ca)
		check(err)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(certificate)
		all = append(all, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
	}
	return all
}

func run(job []string, records [][]byte) {
	var length, limit, stride, sent int64
	var keyed bool
	_, err := fmt.Sscan(strings.Join(job[2:6], " "), &length, &limit, &stride, &keyed)
	check(err)
	client, err := kgo.NewClient(options(job[0], job[6], job[7])...)
	check(err)
	ctx, topic := context.Background(), job[1]
	check(client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: records[0][keyBytes:]}).FirstErr())
	var samples []byte // the client calls promises serially
	for start := time.Now(); sent < limit; sent++ {
		now := time.Since(start).Microseconds()
		if now >= length {
			break
		}
		data := records[sent%int64(len(records))]
		record := &kgo.Record{Topic: topic, Value: data[keyBytes:]}
		if keyed {
			record.Key = data[:keyBytes]
		}
		promise := func(_ *kgo.Record, err error) { check(err) }
		if sent%stride == 0 {
			promise = func(_ *kgo.Record, err error) {
				check(err)
				samples = fmt.Appendln(samples, now, time.Since(start).Microseconds())
			}
		}
		client.Produce(ctx, record, promise)
	}
	check(client.Flush(ctx))
	client.Close()
	fmt.Printf("%sdone %d\n", samples, sent)
}
