// The steady clients of tests/links/README.md, with franz-go's defaults.
package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	topic      = os.Getenv("TOPIC")
	partitions = int32(must(strconv.Atoi(os.Getenv("PARTITIONS"))))
	background = context.Background()
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func say(words ...any) { fmt.Println(append([]any{time.Now().UnixMilli()}, words...)...) }

func open(own ...kgo.Opt) *kgo.Client {
	own = append(own, kgo.SeedBrokers(strings.Split(os.Getenv("BOOTSTRAP"), ",")...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if ca := os.Getenv("CA"); ca != "" {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(must(os.ReadFile(ca)))
		own = append(own, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
	}
	if os.Getenv("FRANZ_DEBUG") != "" {
		own = append(own, kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, func() string { return fmt.Sprint(time.Now().UnixMilli(), " ") })))
	}
	return must(kgo.NewClient(own...))
}

func write(string) error {
	client := open()
	for number := 0; ; number++ {
		for partition := range partitions {
			record := &kgo.Record{Topic: topic, Partition: partition, Value: fmt.Appendf(nil, "%2000d", number)}
			client.Produce(background, record, func(stored *kgo.Record, err error) {
				if err != nil {
					say("failed", err)
				} else {
					say("write", partition, number, stored.Offset)
				}
			})
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func poll(client *kgo.Client, role, prefix string) int {
	fetches := client.PollFetches(background)
	fetches.EachError(func(_ string, _ int32, err error) { say("error", err) })
	fetches.EachRecord(func(record *kgo.Record) {
		say(role, fmt.Sprint(prefix, record.Partition), string(bytes.TrimSpace(record.Value)), record.Offset)
	})
	return fetches.NumRecords()
}

func read(group string) error {
	own := []kgo.Opt{kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic)}
	if os.Getenv("PROTOCOL") == "consumer" {
		own = append(own, kgo.ServerSideBalancer())
	}
	for client := open(own...); ; time.Sleep(200 * time.Millisecond) {
		if poll(client, "read", group+"/") == 0 {
			continue
		}
		if err := client.CommitUncommittedOffsets(background); err != nil {
			say("error", err)
		} else {
			say("commit", group)
		}
	}
}

func share(group string) error {
	for client := open(kgo.ShareGroup(group), kgo.ConsumeTopics(topic)); ; {
		poll(client, "share", "")
	}
}

func transact(id string) error {
	for client := open(kgo.TransactionalID(id)); ; time.Sleep(200 * time.Millisecond) {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		var records []*kgo.Record
		for partition := range partitions {
			records = append(records, &kgo.Record{Topic: topic + "-transactions", Partition: partition, Value: make([]byte, 2000)})
		}
		if err := client.ProduceSync(background, records...).FirstErr(); err != nil {
			return err
		}
		if err := client.EndTransaction(background, kgo.TryCommit); err != nil {
			return err
		}
		say("transaction", id)
	}
}

func main() {
	roles := map[string]func(string) error{"write": write, "read": read, "share": share, "transact": transact}
	for _, argument := range os.Args[1:] {
		role, name, _ := strings.Cut(argument, "=")
		go func() { say("failed", role, roles[role](name)) }()
	}
	must(io.ReadAll(os.Stdin))
}
