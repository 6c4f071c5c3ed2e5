package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	members    = 50
	partitions = 1000
	patience   = 2 * time.Minute
)

func newGroup(client *kgo.Client, configs map[string]string) string {
	group := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig,
		ResourceName: fmt.Sprint("measured-", time.Now().UnixNano())}
	for name, value := range configs {
		group.Configs = append(group.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value})
	}
	request := kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{group}}
	check(kerr.ErrorForCode(must(request.RequestWith(ctx, client)).Resources[0].ErrorCode))
	time.Sleep(300 * time.Millisecond) // Kafka's broker applies the configs after the response
	return group.ResourceName
}

func await(what string, reached func() bool) {
	for began := time.Now(); !reached(); time.Sleep(time.Millisecond) {
		if time.Since(began) > patience {
			check(errors.New("in vain: " + what))
		}
	}
}

// secondsToBalance starts all members at once, and waits until each has been given an equal share. They fetch nothing.
func secondsToBalance(topic, group string) float64 {
	var owned [members]atomic.Int64
	var closing sync.WaitGroup
	defer closing.Wait()
	began := time.Now()
	for i := range owned {
		count := func(sign int) func(context.Context, *kgo.Client, map[string][]int32) {
			return func(_ context.Context, _ *kgo.Client, changed map[string][]int32) {
				owned[i].Add(int64(sign * len(changed[topic])))
			}
		}
		member := connect("", kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.ServerSideBalancer(), kgo.DisableAutoCommit(),
			kgo.OnPartitionsAssigned(count(1)), kgo.OnPartitionsRevoked(count(-1)), kgo.OnPartitionsLost(count(-1)))
		member.PauseFetchTopics(topic)
		defer closing.Go(member.Close)
	}
	await("a balanced group", func() bool {
		for i := range owned {
			if owned[i].Load() != partitions/members {
				return false
			}
		}
		return true
	})
	return time.Since(began).Seconds()
}

// balance measures with the server's defaults, and with a heartbeat each second and no pause between assignments.
func balance(admin *kadm.Client) map[string]float64 {
	const topic = "balanced"
	admin.SetTimeoutMillis(int32(patience.Milliseconds()))
	if _, err := admin.CreateTopic(ctx, partitions, 1, nil, topic); !errors.Is(err, kerr.TopicAlreadyExists) {
		check(err)
	}
	await("all leaders", func() bool {
		ends, err := admin.ListEndOffsets(ctx, topic)
		return err == nil && ends.Error() == nil && len(ends[topic]) == partitions
	})
	client := connect("")
	quick := map[string]string{"consumer.heartbeat.interval.ms": "1000", "consumer.assignment.interval.ms": "0"}
	return map[string]float64{"defaults": secondsToBalance(topic, newGroup(client, nil)), "quick": secondsToBalance(topic, newGroup(client, quick))}
}

// share has four workers accept the records of one partition, and counts those whose acknowledgement was confirmed.
// The first fifth is not timed, since the workers join meanwhile.
func share(admin *kadm.Client) map[string]float64 {
	topic := newTopic(admin, nil)
	producer := connect(topic, kgo.ProducerBatchMaxBytes(16<<10))
	value := make([]byte, 100)
	total := int64(*shared)
	for range total {
		producer.Produce(ctx, kgo.SliceRecord(value), func(_ *kgo.Record, err error) { check(err) })
	}
	check(producer.Flush(ctx))
	group := newGroup(producer, map[string]string{"share.auto.offset.reset": "earliest", "share.heartbeat.interval.ms": "1000"})
	var confirmed atomic.Int64
	var workers sync.WaitGroup
	running, stop := context.WithCancel(ctx)
	for range 4 {
		workers.Go(func() {
			worker := connect("", kgo.ShareGroup(group), kgo.ConsumeTopics(topic), kgo.FetchMaxWait(100*time.Millisecond),
				kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) { check(results.Error()) }))
			defer worker.Close()
			for running.Err() == nil {
				count := worker.PollFetches(running).NumRecords()
				worker.MarkAcks(kgo.AckAccept)
				check(worker.FlushAcks(ctx))
				confirmed.Add(int64(count))
			}
		})
	}
	await("the first records", func() bool { return confirmed.Load() >= total/5 })
	began, before := time.Now(), confirmed.Load()
	// The last acknowledgements travel with fetches that wait for records and get none.
	await("the other records", func() bool { return confirmed.Load() >= total-5000 })
	rate := float64(confirmed.Load()-before) / time.Since(began).Seconds()
	stop()
	workers.Wait()
	return map[string]float64{"rate": rate}
}
