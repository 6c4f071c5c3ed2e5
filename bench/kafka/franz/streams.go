package main

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	topicName = flag.String("topic", "", "of -create, -write and -read")
	toCreate  = flag.Int("create", 0, "create the topic with so many partitions")
	replicas  = flag.Int("replicas", 3, "of -create")
	rate      = flag.Int("write", -1, "write so many keyed records of 1 KiB a second; 0: as many as possible")
	toRead    = flag.Int("read", -1, "read so many records from the start; 0: follow the end")
	linger    = flag.Duration("linger", 10*time.Millisecond, "of -write; the default is franz-go's")
	pollPause = flag.Duration("poll-pause", 0, "of -read, between two polls")
)

const (
	batchBytes = 16384 // the Java client's default
	maxUnacked = 2000  // records
)

// ready tells the caller that the client has connected, and returns when the caller has written a line. The context is done
// when the caller closes standard input.
func ready() context.Context {
	fmt.Println("ready")
	must(os.Stdin.Read(make([]byte, 1)))
	until, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		must(io.Copy(io.Discard, os.Stdin))
	}()
	return until
}

// create also writes to each partition, so that all have a leader afterwards.
func create(admin *kadm.Client) map[string]float64 {
	must(admin.CreateTopic(ctx, int32(*toCreate), int16(*replicas), nil, *topicName))
	client := connect(*topicName, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))
	var records []*kgo.Record
	for index := range *toCreate {
		records = append(records, &kgo.Record{Partition: int32(index)})
	}
	check(client.ProduceSync(ctx, records...).FirstErr())
	return nil
}

// write counts the latency of a record from when it was due.
func write(*kadm.Client) map[string]float64 {
	client := connect(*topicName, kgo.ProducerLinger(*linger), kgo.ProducerBatchMaxBytes(batchBytes), kgo.MaxBufferedRecords(maxUnacked))
	value := make([]byte, valueBytes)
	must(rand.Read(value))
	var lock sync.Mutex
	var times []time.Duration
	send := func(key int, due time.Time) {
		client.Produce(ctx, kgo.KeySliceRecord(fmt.Append(nil, key), value), func(_ *kgo.Record, err error) {
			check(err)
			lock.Lock()
			defer lock.Unlock()
			times = append(times, time.Since(due))
		})
	}
	for key := range 100 {
		send(key, time.Now())
	}
	check(client.Flush(ctx))
	times = nil
	until := ready()
	began := time.Now()
	for key := 0; key == 0 || until.Err() == nil; key++ {
		due := time.Now()
		if *rate > 0 {
			due = began.Add(time.Duration(key) * time.Second / time.Duration(*rate))
			time.Sleep(time.Until(due))
		}
		send(key, due)
	}
	check(client.Flush(ctx))
	slices.Sort(times)
	return map[string]float64{"records": float64(len(times)), "seconds": time.Since(began).Seconds(),
		"p50": times[len(times)/2].Seconds() * 1000, "p99": p99Ms(times)}
}

func read(*kadm.Client) map[string]float64 {
	from := kgo.NewOffset().AtEnd()
	if *toRead > 0 {
		from = from.AtStart()
	}
	client := connect(*topicName, kgo.ConsumeResetOffset(from))
	check(client.Ping(ctx))
	until := ready()
	began, count := time.Now(), 0
	client.AddConsumeTopics(*topicName)
	for *toRead == 0 || count < *toRead {
		fetches := client.PollFetches(until)
		if until.Err() != nil {
			break
		}
		check(fetches.Err())
		count += fetches.NumRecords()
		time.Sleep(*pollPause)
	}
	return map[string]float64{"records": float64(count), "seconds": time.Since(began).Seconds()}
}
