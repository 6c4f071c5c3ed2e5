// Sarama against $BOOTSTRAP.
package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"time"

	"ecosystem/checks"

	"github.com/IBM/sarama"
)

var codecs = map[string]sarama.CompressionCodec{
	"none": sarama.CompressionNone, "gzip": sarama.CompressionGZIP, "snappy": sarama.CompressionSnappy,
	"lz4": sarama.CompressionLZ4, "zstd": sarama.CompressionZSTD,
}

// version of Kafka that Sarama is told to expect, or "" for its default. Before 1.46 it sends that version's requests
// without asking what the broker serves.
var version = os.Getenv("VARIANT")

func newConfig() *sarama.Config {
	config := sarama.NewConfig()
	if version != "" {
		var err error
		if config.Version, err = sarama.ParseKafkaVersion(version); err != nil {
			panic(err)
		}
	}
	return config
}

// Sarama 1.45 gives no sequence number to records that it holds back during a retry (flushRetryBuffers), and then fails them.
var idempotent = version == ""

type producer struct {
	sarama.AsyncProducer
	topic string
	open  *sync.WaitGroup // records without an answer
}

func newProducer(topic, codec string) (checks.Producer, error) {
	config := newConfig()
	config.Producer.Idempotent = idempotent
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	// By default it gives up 0.3 s after a leader is lost.
	config.Producer.Retry.Max = 1000
	config.Metadata.Retry.Max = 1000
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Compression = codecs[codec]
	connected, err := sarama.NewAsyncProducer(checks.Bootstrap, config)
	if err != nil {
		return nil, err
	}
	p := producer{connected, topic, &sync.WaitGroup{}}
	answer := func(sent *sarama.ProducerMessage, err error) {
		sent.Metadata.(func(int64, error))(sent.Offset, err)
		p.open.Done()
	}
	go func() {
		for sent := range p.Successes() {
			answer(sent, nil)
		}
	}()
	go func() {
		for failed := range p.Errors() {
			answer(failed.Msg, failed.Err)
		}
	}()
	return p, nil
}

// encoder keeps nil, which is null, apart from an empty value.
func encoder(value []byte) sarama.Encoder {
	if value == nil {
		return nil
	}
	return sarama.ByteEncoder(value)
}

func (p producer) Send(record checks.Record, acknowledged func(int64, error)) {
	sent := &sarama.ProducerMessage{
		Topic: p.topic, Partition: int32(record.Partition), Key: encoder(record.Key), Value: encoder(record.Value),
		Timestamp: record.Time, Metadata: acknowledged,
	}
	for _, header := range record.Headers {
		sent.Headers = append(sent.Headers, sarama.RecordHeader{Key: []byte(header.Key), Value: header.Value})
	}
	p.open.Add(1)
	p.Input() <- sent
}

// Close waits first: a record that is sent again while the producer closes is given up.
func (p producer) Close() error {
	p.open.Wait()
	return p.AsyncProducer.Close()
}

func given(read *sarama.ConsumerMessage) checks.Record {
	record := checks.Record{Partition: int(read.Partition), Key: read.Key, Value: read.Value, Time: read.Timestamp}
	for _, header := range read.Headers {
		record.Headers = append(record.Headers, checks.Header{Key: string(header.Key), Value: header.Value})
	}
	return record
}

func (a admin) read(ctx context.Context, topic string, from time.Time) ([]checks.Record, error) {
	end, err := a.client.GetOffset(topic, 0, sarama.OffsetNewest)
	if err != nil {
		return nil, err
	}
	first := sarama.OffsetOldest
	if !from.IsZero() {
		if first, err = a.client.GetOffset(topic, 0, from.UnixMilli()); err != nil {
			return nil, err
		}
	}
	consumer, err := sarama.NewConsumerFromClient(a.client)
	if err != nil {
		return nil, err
	}
	partition, err := consumer.ConsumePartition(topic, 0, first)
	if err != nil {
		return nil, err
	}
	defer partition.Close()
	records := []checks.Record{}
	for {
		select {
		case read := <-partition.Messages():
			records = append(records, given(read))
			if read.Offset == end-1 {
				return records, nil
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func readCommitted(ctx context.Context, topic string, offset int64, deliver func(checks.Record) bool) error {
	config := newConfig()
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	config.Consumer.MaxWaitTime = checks.ShortWait
	consumer, err := sarama.NewConsumer(checks.Bootstrap, config)
	if err != nil {
		return err
	}
	defer consumer.Close()
	partition, err := consumer.ConsumePartition(topic, 0, offset)
	if err != nil {
		return err
	}
	defer partition.Close()
	for {
		select {
		case read := <-partition.Messages():
			if !deliver(given(read)) {
				return nil
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func transact(topic string, transactions []checks.Transaction) error {
	config := newConfig()
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Transaction.ID = topic
	config.Net.MaxOpenRequests = 1
	sender, err := sarama.NewSyncProducer(checks.Bootstrap, config)
	if err != nil {
		return err
	}
	for _, each := range transactions {
		end := sender.AbortTxn
		if each.Commit {
			end = sender.CommitTxn
		}
		records := []*sarama.ProducerMessage{{Topic: topic, Value: sarama.StringEncoder(each.Value)}}
		err = errors.Join(err, sender.BeginTxn(), sender.SendMessages(records), end())
	}
	return errors.Join(err, sender.Close())
}

type member struct{ deliver func(checks.Record) }

func (member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (m member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for read := range claim.Messages() {
		m.deliver(given(read))
		session.MarkMessage(read, "")
	}
	return nil
}

func join(ctx context.Context, group, topic string, deliver func(checks.Record)) error {
	config := newConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	joined, err := sarama.NewConsumerGroup(checks.Bootstrap, group, config)
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		if err := joined.Consume(ctx, []string{topic}, member{deliver}); err != nil {
			return errors.Join(err, joined.Close())
		}
	}
	return joined.Close()
}

type admin struct {
	sarama.ClusterAdmin
	client sarama.Client
}

func (a admin) Nodes() (int, error) {
	brokers, _, err := a.DescribeCluster()
	return len(brokers), err
}

func (a admin) CreateTopic(topic string, partitions int, configs map[string]string) error {
	values := map[string]*string{}
	for name, value := range configs {
		values[name] = &value
	}
	detail := &sarama.TopicDetail{NumPartitions: int32(partitions), ReplicationFactor: -1, ConfigEntries: values}
	return a.ClusterAdmin.CreateTopic(topic, detail, false)
}

func (a admin) Partitions(topic string) (int, error) {
	found, err := a.DescribeTopics([]string{topic})
	if err != nil {
		return 0, err
	}
	return len(found[0].Partitions), nil
}

func (a admin) GrowTopic(topic string, partitions int) error {
	return a.CreatePartitions(topic, int32(partitions), nil, false)
}

func (a admin) Config(topic, name string) (string, error) {
	found, err := a.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: topic, ConfigNames: []string{name}})
	if err != nil || len(found) == 0 {
		return "", err
	}
	return found[0].Value, nil
}

func (a admin) SetConfig(topic, name, value string) error {
	change := sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &value}
	return a.IncrementalAlterConfig(sarama.TopicResource, topic, map[string]sarama.IncrementalAlterConfigsEntry{name: change}, false)
}

func (a admin) DeleteRecords(topic string, before int64) error {
	return a.ClusterAdmin.DeleteRecords(topic, map[int32]int64{0: before})
}

func (a admin) FirstOffset(topic string) (int64, error) {
	return a.client.GetOffset(topic, 0, sarama.OffsetOldest)
}

func (a admin) Groups() ([]string, error) {
	found, err := a.ListConsumerGroups()
	names := []string{}
	for name := range found {
		names = append(names, name)
	}
	return names, err
}

func (a admin) Members(group string) ([]int, error) {
	found, err := a.DescribeConsumerGroups([]string{group})
	if err != nil {
		return nil, err
	}
	counts := []int{}
	for _, member := range found[0].Members {
		assigned, err := member.GetMemberAssignment()
		if err != nil {
			return nil, err
		}
		count := 0
		if assigned != nil {
			for _, partitions := range assigned.Topics {
				count += len(partitions)
			}
		}
		counts = append(counts, count)
	}
	slices.Sort(counts)
	return counts, nil
}

func (a admin) Commit(group, topic string, partition int, offset int64) error {
	manager, err := sarama.NewOffsetManagerFromClient(group, a.client)
	if err != nil {
		return err
	}
	place, err := manager.ManagePartition(topic, int32(partition))
	if err != nil {
		return err
	}
	place.MarkOffset(offset, "")
	manager.Commit()
	return errors.Join(place.Close(), manager.Close())
}

func (a admin) Committed(group, topic string, partitions int) (int64, error) {
	wanted := []int32{}
	for partition := range partitions {
		wanted = append(wanted, int32(partition))
	}
	found, err := a.ListConsumerGroupOffsets(group, map[string][]int32{topic: wanted})
	if err != nil {
		return 0, err
	}
	sum := int64(0)
	for _, partition := range wanted {
		sum += found.GetBlock(topic, partition).Offset
	}
	return sum, nil
}

func (a admin) DeleteGroup(group string) error { return a.DeleteConsumerGroup(group) }

func main() {
	client, err := sarama.NewClient(checks.Bootstrap, newConfig())
	if err != nil {
		panic(err)
	}
	operator, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		panic(err)
	}
	defer operator.Close()
	a := admin{operator, client}
	// In Sarama 1.45, a retry starts a second brokerProducer while the first still waits for responses (newHighWatermark).
	checks.Client{Name: "sarama" + version, Idempotent: idempotent, UnorderedRetries: !idempotent,
		Admin: a, NewProducer: newProducer, Read: a.read, Join: join,
		ReadCommitted: readCommitted, Transact: transact}.Run()
}
