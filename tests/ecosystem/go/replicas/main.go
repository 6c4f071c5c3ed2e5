// Changes a topic's number of replicas through Sarama, with the requests by which Terraform's Kafka provider decides
// whether it can do so in place, makes the change, and waits for it.
package main

import (
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

const (
	topic   = "replicas"
	records = 10
)

var partitions = []int32{0, 1, 2}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func await(what string, holds func() bool) {
	for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			log.Fatal("in vain: ", what)
		}
	}
}

// Without either API the provider deletes the topic, and creates it again.
func requireReassignments(client sarama.Client) {
	served := must(must(client.Controller()).ApiVersions(&sarama.ApiVersionsRequest{})).ApiKeys
	for _, key := range []int16{45, 46} {
		if !slices.ContainsFunc(served, func(api sarama.ApiVersionsResponseKey) bool { return api.ApiKey == key }) {
			log.Fatalf("API %d is not served", key)
		}
	}
}

func setReplicas(client sarama.Client, admin sarama.ClusterAdmin, count int) {
	check(admin.AlterConfig(sarama.TopicResource, topic, nil, false))
	var lists [][]int32
	for _, partition := range partitions {
		nodes := must(client.Replicas(topic, partition))
		for _, broker := range client.Brokers() {
			if !slices.Contains(nodes, broker.ID()) {
				nodes = append(nodes, broker.ID())
			}
		}
		lists = append(lists, nodes[:count])
	}
	check(admin.AlterPartitionReassignments(topic, lists))
	await("no replica is added or removed", func() bool {
		changing := 0
		for _, status := range must(admin.ListPartitionReassignments(topic, partitions))[topic] {
			changing += len(status.AddingReplicas) + len(status.RemovingReplicas)
		}
		return changing == 0
	})
	await(fmt.Sprintf("%d replicas are in sync", count), func() bool {
		check(client.RefreshMetadata(topic))
		return !slices.ContainsFunc(partitions, func(partition int32) bool {
			return len(must(client.Replicas(topic, partition))) != count || len(must(client.InSyncReplicas(topic, partition))) != count
		})
	})
}

func main() {
	config := sarama.NewConfig()
	config.Version = sarama.V2_7_0_0
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	client := must(sarama.NewClient(strings.Split(os.Getenv("BOOTSTRAP"), ","), config))
	admin := must(sarama.NewClusterAdminFromClient(client))
	requireReassignments(client)
	check(admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: int32(len(partitions)), ReplicationFactor: 1}, false))
	producer := must(sarama.NewSyncProducerFromClient(client))
	for range records {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder("kept")})
		check(err)
	}
	for _, count := range []int{3, 2, 1} {
		setReplicas(client, admin, min(count, len(client.Brokers())))
	}
	reader := must(must(sarama.NewConsumerFromClient(client)).ConsumePartition(topic, 0, 0))
	for offset := range int64(records) {
		if record := <-reader.Messages(); record.Offset != offset || string(record.Value) != "kept" {
			log.Fatalf("offset %d: %+v", offset, record)
		}
	}
	fmt.Println("ok replicas")
}
