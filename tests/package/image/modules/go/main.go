// Starts the image as an application's test would, and prints the record that it has written and read.
package main

import (
	"context"
	"fmt"

	"github.com/testcontainers/testcontainers-go/modules/kafka"
	"github.com/twmb/franz-go/pkg/kgo"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	ctx := context.Background()
	broker := must(kafka.Run(ctx, "walrus:0.5.0-dev"))
	defer broker.Terminate(ctx)
	client := must(kgo.NewClient(kgo.SeedBrokers(must(broker.Brokers(ctx))...), kgo.AllowAutoTopicCreation(),
		kgo.ConsumerGroup("test"), kgo.ConsumeTopics("greetings")))
	defer client.Close()
	must(client.ProduceSync(ctx, &kgo.Record{Topic: "greetings", Value: []byte("hello")}).First())
	fmt.Println(string(client.PollFetches(ctx).Records()[0].Value))
}
