// franz-go subscribes to a pattern in a group of KIP-848 (../../README.md). Its own test of that needs an internal topic.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Getenv("BOOTSTRAP"), ",")...), kgo.AllowAutoTopicCreation(),
		kgo.ConsumerGroup("franz-pattern"), kgo.ServerSideBalancer(), kgo.ConsumeRegex(), kgo.ConsumeTopics("^franz-pattern-.*"),
		kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for _, topic := range []string{"franz-pattern-first", "franz-pattern-later"} {
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: "not-" + topic}, &kgo.Record{Topic: topic}).FirstErr(); err != nil {
			log.Fatal(err)
		}
		fetches := client.PollFetches(ctx)
		if records := fetches.Records(); len(records) != 1 || records[0].Topic != topic {
			log.Fatalf("wanted the record of %s, got %v and %v", topic, records, fetches.Err())
		}
	}
	fmt.Println("ok pattern")
}
