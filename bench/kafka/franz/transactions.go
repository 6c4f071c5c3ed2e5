package main

import (
	"fmt"
	"log"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
)

// transactions has each producer commit one record of 100 bytes at a time, back to back, all to one partition.
func transactions(admin *kadm.Client) map[string]float64 {
	topic := newTopic(admin, nil)
	times := make([][]time.Duration, *producers)
	var ready, done sync.WaitGroup
	ready.Add(*producers)
	for number := range times {
		options := []kgo.Opt{kgo.TransactionalID(fmt.Sprint(topic, "-", number))}
		if *v1 {
			options = append(options, kgo.MaxVersions(kversion.V3_9_0()))
		}
		client := connect(topic, options...)
		transact := func() {
			check(client.BeginTransaction())
			check(client.ProduceSync(ctx, kgo.SliceRecord(make([]byte, 100))).FirstErr())
			check(client.EndTransaction(ctx, kgo.TryCommit))
		}
		done.Go(func() {
			transact()
			transact()
			if _, epoch, _ := client.ProducerID(ctx); !*v1 && epoch == 0 {
				log.Fatal("the broker does not offer protocol v2")
			}
			ready.Done()
			ready.Wait()
			times[number] = repeatFor(*duration, transact)
		})
	}
	ready.Wait()
	began := time.Now()
	done.Wait()
	all := slices.Concat(times...)
	return map[string]float64{"rate": float64(len(all)) / time.Since(began).Seconds(), "p99": p99Ms(all)}
}
