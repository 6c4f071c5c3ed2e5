// franz-load measures streams of keyed records, transactions, cleaning or groups for `./dev bench kafka` and `groups`, and prints a
// line of JSON.
// It uses franz-go, since librdkafka lacks protocol v2 of transactions and DescribeLogDirs.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	address   = flag.String("addr", "", "host:port of the broker")
	duration  = flag.Duration("for", 5*time.Second, "of the transactions, or of the writes before the cleaning")
	producers = flag.Int("producers", 1, "of transactions")
	v1        = flag.Bool("v1", false, "the protocol of transactions before KIP-890")
	records   = flag.Int("clean", 0, "measure the cleaning of so many records, and not transactions")
	shared    = flag.Int("share", 0, "measure a share group with so many records")
	balanced  = flag.Bool("balance", false, "measure the start of a consumer group")
	ctx       = context.Background()
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func connect(topic string, options ...kgo.Opt) *kgo.Client {
	defaults := []kgo.Opt{kgo.SeedBrokers(*address), kgo.DefaultProduceTopic(topic), kgo.ProducerLinger(0),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(100 * time.Millisecond)}
	return must(kgo.NewClient(append(defaults, options...)...))
}

func newTopic(admin *kadm.Client, configs map[string]*string) string {
	return must(admin.CreateTopic(ctx, 1, 1, configs, fmt.Sprint("measured-", time.Now().UnixNano()))).Topic
}

// repeat times one call after the other, until the context is done.
func repeat(until context.Context, call func()) (times []time.Duration) {
	for len(times) == 0 || until.Err() == nil {
		began := time.Now()
		call()
		times = append(times, time.Since(began))
	}
	return times
}

func repeatFor(duration time.Duration, call func()) []time.Duration {
	until, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	return repeat(until, call)
}

func p99Ms(times []time.Duration) float64 {
	slices.Sort(times)
	return times[len(times)*99/100].Seconds() * 1000
}

func main() {
	flag.Parse()
	if *routes != "" {
		relay(os.Stdin)
		return
	}
	if *address == "" {
		log.Fatal("-addr is required")
	}
	measure := transactions
	if *records > 0 {
		measure = cleaning
	} else if *shared > 0 {
		measure = share
	} else if *balanced {
		measure = balance
	} else if *toCreate > 0 {
		measure = create
	} else if *rate >= 0 {
		measure = write
	} else if *toRead >= 0 {
		measure = read
	}
	check(json.NewEncoder(os.Stdout).Encode(measure(kadm.NewClient(connect("")))))
}
