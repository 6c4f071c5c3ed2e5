// segmentio/kafka-go against $BOOTSTRAP.
package main

import (
	"context"
	"errors"
	"time"

	"ecosystem/checks"

	"github.com/segmentio/kafka-go"
)

var codecs = map[string]kafka.Compression{"gzip": kafka.Gzip, "snappy": kafka.Snappy, "lz4": kafka.Lz4, "zstd": kafka.Zstd}

type producer struct{ writer *kafka.Writer }

// newProducer asks for acknowledgements, which this client does not by default.
func newProducer(topic, codec string) (checks.Producer, error) {
	return producer{&kafka.Writer{
		Addr: kafka.TCP(checks.Bootstrap...), Topic: topic, Compression: codecs[codec], RequiredAcks: kafka.RequireAll,
		Async: true, BatchTimeout: 10 * time.Millisecond, MaxAttempts: 100,
		Balancer: kafka.BalancerFunc(func(message kafka.Message, _ ...int) int { return message.WriterData.(sent).partition }),
		Completion: func(messages []kafka.Message, err error) {
			for _, message := range messages {
				message.WriterData.(sent).acknowledged(message.Offset, err)
			}
		},
	}}, nil
}

type sent struct {
	partition    int
	acknowledged func(int64, error)
}

func (p producer) Send(record checks.Record, acknowledged func(int64, error)) {
	message := kafka.Message{
		Key: record.Key, Value: record.Value, Time: record.Time, WriterData: sent{record.Partition, acknowledged},
	}
	for _, header := range record.Headers {
		message.Headers = append(message.Headers, kafka.Header(header))
	}
	if err := p.writer.WriteMessages(context.Background(), message); err != nil {
		acknowledged(-1, err)
	}
}

func (p producer) Close() error { return p.writer.Close() }

func given(read kafka.Message) checks.Record {
	record := checks.Record{Partition: read.Partition, Key: read.Key, Value: read.Value, Time: read.Time}
	for _, header := range read.Headers {
		record.Headers = append(record.Headers, checks.Header(header))
	}
	return record
}

func (a admin) read(ctx context.Context, topic string, from time.Time) ([]checks.Record, error) {
	end, err := a.offset(topic, kafka.LastOffsetOf(0))
	if err != nil {
		return nil, err
	}
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: checks.Bootstrap, Topic: topic, MaxBytes: 1 << 20})
	defer reader.Close()
	if !from.IsZero() {
		if err := reader.SetOffsetAt(ctx, from); err != nil {
			return nil, err
		}
	}
	records := []checks.Record{}
	for {
		read, err := reader.ReadMessage(ctx)
		if err != nil {
			return nil, err
		}
		records = append(records, given(read))
		if read.Offset == end-1 {
			return records, nil
		}
	}
}

func readCommitted(ctx context.Context, topic string, offset int64, deliver func(checks.Record) bool) error {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: checks.Bootstrap, Topic: topic, MaxBytes: 1 << 20, MaxWait: checks.ShortWait, IsolationLevel: kafka.ReadCommitted,
	})
	defer reader.Close()
	if err := reader.SetOffset(offset); err != nil {
		return err
	}
	for {
		read, err := reader.ReadMessage(ctx)
		isMarker := len(read.Key) == 4 && read.Key[0] == 0 // this client delivers them as records
		if err != nil || !isMarker && !deliver(given(read)) {
			return err
		}
	}
}

func join(ctx context.Context, group, topic string, deliver func(checks.Record)) error {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: checks.Bootstrap, GroupID: group, Topic: topic, StartOffset: kafka.FirstOffset,
	})
	for {
		read, err := reader.ReadMessage(ctx)
		if errors.Is(err, context.Canceled) {
			return reader.Close()
		}
		if err != nil {
			return errors.Join(err, reader.Close())
		}
		deliver(given(read))
	}
}

type admin struct{ *kafka.Client }

var ctx = context.Background()

func (a admin) Nodes() (int, error) {
	found, err := a.Metadata(ctx, &kafka.MetadataRequest{})
	if err != nil {
		return 0, err
	}
	return len(found.Brokers), nil
}

func (a admin) CreateTopic(topic string, partitions int, configs map[string]string) error {
	wanted := kafka.TopicConfig{Topic: topic, NumPartitions: partitions, ReplicationFactor: -1}
	for name, value := range configs {
		wanted.ConfigEntries = append(wanted.ConfigEntries, kafka.ConfigEntry{ConfigName: name, ConfigValue: value})
	}
	answer, err := a.CreateTopics(ctx, &kafka.CreateTopicsRequest{Topics: []kafka.TopicConfig{wanted}})
	if err != nil {
		return err
	}
	return answer.Errors[topic]
}

func (a admin) Partitions(topic string) (int, error) {
	found, err := a.Metadata(ctx, &kafka.MetadataRequest{Topics: []string{topic}})
	if err != nil {
		return 0, err
	}
	return len(found.Topics[0].Partitions), found.Topics[0].Error
}

func (a admin) GrowTopic(topic string, partitions int) error {
	wanted := []kafka.TopicPartitionsConfig{{Name: topic, Count: int32(partitions)}}
	answer, err := a.CreatePartitions(ctx, &kafka.CreatePartitionsRequest{Topics: wanted})
	if err != nil {
		return err
	}
	return answer.Errors[topic]
}

func (a admin) DeleteTopic(topic string) error {
	answer, err := a.DeleteTopics(ctx, &kafka.DeleteTopicsRequest{Topics: []string{topic}})
	if err != nil {
		return err
	}
	return answer.Errors[topic]
}

func (a admin) Config(topic, name string) (string, error) {
	wanted := kafka.DescribeConfigRequestResource{
		ResourceType: kafka.ResourceTypeTopic, ResourceName: topic, ConfigNames: []string{name},
	}
	found, err := a.DescribeConfigs(ctx, &kafka.DescribeConfigsRequest{Resources: []kafka.DescribeConfigRequestResource{wanted}})
	if err != nil || len(found.Resources[0].ConfigEntries) == 0 {
		return "", err
	}
	return found.Resources[0].ConfigEntries[0].ConfigValue, found.Resources[0].Error
}

func (a admin) SetConfig(topic, name, value string) error {
	change := kafka.IncrementalAlterConfigsRequestResource{
		ResourceType: kafka.ResourceTypeTopic, ResourceName: topic,
		Configs: []kafka.IncrementalAlterConfigsRequestConfig{{Name: name, Value: value, ConfigOperation: kafka.ConfigOperationSet}},
	}
	answer, err := a.IncrementalAlterConfigs(ctx, &kafka.IncrementalAlterConfigsRequest{
		Resources: []kafka.IncrementalAlterConfigsRequestResource{change},
	})
	if err != nil {
		return err
	}
	return answer.Resources[0].Error
}

func (a admin) DeleteRecords(string, int64) error { return checks.ErrNotOffered }

func (a admin) offset(topic string, wanted kafka.OffsetRequest) (int64, error) {
	found, err := a.ListOffsets(ctx, &kafka.ListOffsetsRequest{Topics: map[string][]kafka.OffsetRequest{topic: {wanted}}})
	if err != nil {
		return 0, err
	}
	place := found.Topics[topic][0]
	return max(place.FirstOffset, place.LastOffset), place.Error
}

func (a admin) FirstOffset(topic string) (int64, error) {
	return a.offset(topic, kafka.FirstOffsetOf(0))
}

func (a admin) Groups() ([]string, error) {
	found, err := a.ListGroups(ctx, &kafka.ListGroupsRequest{})
	if err != nil {
		return nil, err
	}
	names := []string{}
	for _, group := range found.Groups {
		names = append(names, group.GroupID)
	}
	return names, found.Error
}

func (a admin) Members(group string) ([]int, error) {
	found, err := a.DescribeGroups(ctx, &kafka.DescribeGroupsRequest{GroupIDs: []string{group}})
	if err != nil {
		return nil, err
	}
	counts := []int{}
	for _, member := range found.Groups[0].Members {
		count := 0
		for _, topic := range member.MemberAssignments.Topics {
			count += len(topic.Partitions)
		}
		counts = append(counts, count)
	}
	return counts, found.Groups[0].Error
}

func (a admin) Commit(group, topic string, partition int, offset int64) error {
	places := map[string][]kafka.OffsetCommit{topic: {{Partition: partition, Offset: offset}}}
	answer, err := a.OffsetCommit(ctx, &kafka.OffsetCommitRequest{GroupID: group, GenerationID: -1, Topics: places})
	if err != nil {
		return err
	}
	return answer.Topics[topic][0].Error
}

func (a admin) Committed(group, topic string, partitions int) (int64, error) {
	wanted := []int{}
	for partition := range partitions {
		wanted = append(wanted, partition)
	}
	found, err := a.OffsetFetch(ctx, &kafka.OffsetFetchRequest{GroupID: group, Topics: map[string][]int{topic: wanted}})
	if err != nil {
		return 0, err
	}
	sum := int64(0)
	for _, place := range found.Topics[topic] {
		sum += place.CommittedOffset
	}
	return sum, found.Error
}

func (a admin) DeleteGroup(group string) error {
	answer, err := a.DeleteGroups(ctx, &kafka.DeleteGroupsRequest{GroupIDs: []string{group}})
	if err != nil {
		return err
	}
	return answer.Errors[group]
}

func main() {
	a := admin{&kafka.Client{Addr: kafka.TCP(checks.Bootstrap...), Timeout: time.Minute}}
	checks.Client{Name: "segmentio", Admin: a, NewProducer: newProducer, Read: a.read, Join: join, ReadCommitted: readCommitted}.Run()
}
