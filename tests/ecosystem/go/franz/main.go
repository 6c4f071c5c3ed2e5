// franz-go against $BOOTSTRAP.
package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"ecosystem/checks"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

func connect(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options, kgo.SeedBrokers(checks.Bootstrap...))...)
}

type producer struct{ client *kgo.Client }

func newProducer(topic, codec string) (checks.Producer, error) {
	client, err := connect(kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(codecs[codec]),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	return producer{client}, err
}

func (p producer) Send(record checks.Record, acknowledged func(int64, error)) {
	sent := &kgo.Record{Partition: int32(record.Partition), Key: record.Key, Value: record.Value, Timestamp: record.Time}
	for _, header := range record.Headers {
		sent.Headers = append(sent.Headers, kgo.RecordHeader(header))
	}
	p.client.Produce(context.Background(), sent, func(stored *kgo.Record, err error) { acknowledged(stored.Offset, err) })
}

func (p producer) Close() error {
	defer p.client.Close()
	return p.client.Flush(context.Background())
}

func given(read *kgo.Record) checks.Record {
	record := checks.Record{Partition: int(read.Partition), Key: read.Key, Value: read.Value, Time: read.Timestamp}
	for _, header := range read.Headers {
		record.Headers = append(record.Headers, checks.Header(header))
	}
	return record
}

func (a admin) read(ctx context.Context, topic string, from time.Time) ([]checks.Record, error) {
	ends, err := a.ListEndOffsets(ctx, topic)
	if err != nil {
		return nil, err
	}
	end, _ := ends.Lookup(topic, 0)
	place := kgo.NewOffset().AtStart()
	if !from.IsZero() {
		place = kgo.NewOffset().AfterMilli(from.UnixMilli())
	}
	client, err := connect(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: place}}))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	records := []checks.Record{}
	for next := int64(0); next < end.Offset; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, err
		}
		fetches.EachRecord(func(read *kgo.Record) {
			records = append(records, given(read))
			next = read.Offset + 1
		})
	}
	return records, nil
}

func readCommitted(ctx context.Context, topic string, offset int64, deliver func(checks.Record) bool) error {
	client, err := connect(kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(checks.ShortWait),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(offset)}}))
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		for _, read := range fetches.Records() {
			if !deliver(given(read)) {
				return nil
			}
		}
	}
}

func transact(topic string, transactions []checks.Transaction) error {
	client, err := connect(kgo.DefaultProduceTopic(topic), kgo.TransactionalID(topic))
	if err != nil {
		return err
	}
	defer client.Close()
	for _, each := range transactions {
		err = errors.Join(err, client.BeginTransaction(), client.ProduceSync(ctx, kgo.StringRecord(each.Value)).FirstErr(),
			client.EndTransaction(ctx, kgo.TransactionEndTry(each.Commit)))
	}
	return err
}

func join(ctx context.Context, group, topic string, deliver func(checks.Record)) error {
	client, err := connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic))
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(read *kgo.Record) { deliver(given(read)) })
	}
	return client.CommitUncommittedOffsets(context.Background())
}

type admin struct{ *kadm.Client }

var ctx = context.Background()

func (a admin) Nodes() (int, error) {
	found, err := a.BrokerMetadata(ctx)
	return len(found.Brokers), err
}

func (a admin) CreateTopic(topic string, partitions int, configs map[string]string) error {
	values := map[string]*string{}
	for name, value := range configs {
		values[name] = &value
	}
	_, err := a.Client.CreateTopic(ctx, int32(partitions), -1, values, topic)
	return err
}

func (a admin) Partitions(topic string) (int, error) {
	found, err := a.ListTopics(ctx, topic)
	return len(found[topic].Partitions), err
}

func (a admin) GrowTopic(topic string, partitions int) error {
	answers, err := a.UpdatePartitions(ctx, partitions, topic)
	if err != nil {
		return err
	}
	return answers.Error()
}

func (a admin) DeleteTopic(topic string) error {
	_, err := a.Client.DeleteTopic(ctx, topic)
	return err
}

func (a admin) Config(topic, name string) (string, error) {
	found, err := a.DescribeTopicConfigs(ctx, topic)
	if err != nil {
		return "", err
	}
	configs, err := found.On(topic, nil)
	at := slices.IndexFunc(configs.Configs, func(config kadm.Config) bool { return config.Key == name })
	if err != nil || at < 0 {
		return "", err
	}
	return configs.Configs[at].MaybeValue(), configs.Err
}

func (a admin) SetConfig(topic, name, value string) error {
	answers, err := a.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Op: kadm.SetConfig, Name: name, Value: &value}}, topic)
	if err != nil {
		return err
	}
	return answers[0].Err
}

func (a admin) DeleteRecords(topic string, before int64) error {
	offsets := kadm.Offsets{}
	offsets.AddOffset(topic, 0, before, -1)
	answers, err := a.Client.DeleteRecords(ctx, offsets)
	if err != nil {
		return err
	}
	return answers.Error()
}

func (a admin) FirstOffset(topic string) (int64, error) {
	found, err := a.ListStartOffsets(ctx, topic)
	first, _ := found.Lookup(topic, 0)
	return first.Offset, err
}

func (a admin) Groups() ([]string, error) {
	found, err := a.ListGroups(ctx)
	return found.Groups(), err
}

func (a admin) Members(group string) ([]int, error) {
	found, err := a.DescribeGroups(ctx, group)
	counts := []int{}
	for _, member := range found[group].Members {
		count := 0
		if assigned, ok := member.Assigned.AsConsumer(); ok {
			for _, topic := range assigned.Topics {
				count += len(topic.Partitions)
			}
		}
		counts = append(counts, count)
	}
	return counts, err
}

func (a admin) Commit(group, topic string, partition int, offset int64) error {
	offsets := kadm.Offsets{}
	offsets.AddOffset(topic, int32(partition), offset, -1)
	return a.CommitAllOffsets(ctx, group, offsets)
}

func (a admin) Committed(group, topic string, _ int) (int64, error) {
	found, err := a.FetchOffsets(ctx, group)
	sum := int64(0)
	found.Each(func(each kadm.OffsetResponse) { sum += each.At })
	return sum, err
}

func (a admin) DeleteGroup(group string) error {
	_, err := a.Client.DeleteGroup(ctx, group)
	return err
}

func main() {
	client, err := connect()
	if err != nil {
		panic(err)
	}
	defer client.Close()
	operator := admin{kadm.NewClient(client)}
	checks.Client{Name: "franz", Idempotent: true, Admin: operator, NewProducer: newProducer, Read: operator.read, Join: join,
		ReadCommitted: readCommitted, Transact: transact}.Run()
}
