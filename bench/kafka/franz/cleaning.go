package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	valueBytes    = 1024
	recordsPerKey = 4 // in a row, so that every batch is rewritten
)

func configure(admin *kadm.Client, topic, name, value string) {
	check(must(admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: name, Value: &value}}, topic))[0].Err)
}

func sizeOf(admin *kadm.Client, topic string) float64 {
	return float64(must(admin.DescribeBrokerLogDirs(ctx, 1, kadm.TopicsSet{topic: {0: {}}})).Size())
}

// fill leaves all records but one in closed segments, and on the disk.
func fill(admin *kadm.Client, topic string) {
	client := connect(topic, kgo.DisableIdempotentWrite())
	defer client.Close()
	value := make([]byte, valueBytes)
	must(rand.Read(value))
	for number := range *records {
		client.Produce(ctx, kgo.KeySliceRecord(fmt.Append(nil, number/recordsPerKey), value), func(_ *kgo.Record, err error) { check(err) })
	}
	check(client.Flush(ctx))
	configure(admin, topic, "segment.ms", "1000")
	time.Sleep(2 * time.Second)
	check(client.ProduceSync(ctx, kgo.KeyStringRecord("last", "")).FirstErr())
	syscall.Sync()
}

// cleaning changes cleanup.policy when the caller says so, and returns when the topic has shrunk. One producer writes to
// another topic, before that and meanwhile, and waits for each answer.
func cleaning(admin *kadm.Client) map[string]float64 {
	topic := newTopic(admin, map[string]*string{"segment.bytes": kadm.StringPtr(fmt.Sprint(128 << 20))})
	fill(admin, topic)
	writer := connect(newTopic(admin, nil))
	write := func() { check(writer.ProduceSync(ctx, kgo.SliceRecord(make([]byte, 100))).FirstErr()) }
	repeatFor(*duration, write) // to warm up
	before := repeatFor(*duration, write)
	dirty := sizeOf(admin, topic)
	if dirty < float64(*records*valueBytes) {
		log.Fatalf("the topic has only %.0f bytes", dirty)
	}
	ready()
	until, cleaned := context.WithCancel(ctx)
	began := time.Now()
	go func() {
		defer cleaned()
		configure(admin, topic, "cleanup.policy", "compact")
		for sizeOf(admin, topic) > 1.02*dirty/recordsPerKey {
			if time.Since(began) > 3*time.Minute {
				log.Fatal("the topic was not cleaned in three minutes")
			}
			time.Sleep(20 * time.Millisecond)
		}
	}()
	meanwhile := repeat(until, write)
	return map[string]float64{"bytes": dirty, "p99": p99Ms(meanwhile), "p99 before": p99Ms(before)}
}
