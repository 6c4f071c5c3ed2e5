// The roles of tests/histories/README.md, with franz-go. The arguments name those to run.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"log"
	"maps"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	clientName = "franz-go"
	timeout    = 15 * time.Second
	tombstone  = -1 // as a size
)

var (
	partitions = map[string]int32{"events": 3, "table": 1, "copies": 1}
	phase      atomic.Value // the last line of stdin
	background = context.Background()
)

type fields map[string]any

// The life of one client of a role.
type session struct {
	role   string
	number int
	began  time.Time
	ids    int
	client *kgo.Client
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func (s *session) log(event string, more fields) {
	line := fields{"time": time.Now().UnixMilli(), "client": clientName, "role": s.role, "session": s.number, "event": event}
	maps.Copy(line, more)
	must(os.Stdout.Write(append(must(json.Marshal(line)), '\n')))
}

func (s *session) failed(err error) bool {
	if err != nil {
		s.log("error", fields{"text": err.Error()})
	}
	return err != nil
}

func (s *session) lasts(seconds time.Duration) bool {
	return phase.Load() != "faults" || time.Since(s.began) < seconds*time.Second
}

func (s *session) newID() string {
	s.ids++
	return fmt.Sprintf("%s/%s/%d/%d", clientName, s.role, s.number, s.ids)
}

func within(limit time.Duration, call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(background, limit)
	defer cancel()
	return call(ctx)
}

func describe(record *kgo.Record) fields {
	all := fields{"id": string(record.Headers[0].Value), "topic": record.Topic, "partition": record.Partition, "key": nil, "crc": nil}
	if record.Key != nil {
		all["key"] = string(record.Key)
	}
	if record.Value != nil {
		all["crc"], all["size"] = crc32.ChecksumIEEE(record.Value), len(record.Value)
	}
	return all
}

func (s *session) options(own ...kgo.Opt) []kgo.Opt {
	isolation := kgo.ReadCommitted()
	if strings.HasSuffix(s.role, "uncommitted") {
		isolation = kgo.ReadUncommitted()
	}
	return append(own, kgo.SeedBrokers(strings.Split(os.Getenv("BOOTSTRAP"), ",")...), kgo.ClientID(fmt.Sprint(s.role, "-", s.number)),
		kgo.MetadataMinAge(250*time.Millisecond), kgo.MetadataMaxAge(3*time.Second), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.FetchIsolationLevel(isolation), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.TransactionTimeout(20*time.Second),
		kgo.ProducerOnDataLossDetected(func(topic string, partition int32) {
			s.failed(fmt.Errorf("data loss in partition %d of %s", partition, topic))
		}))
}

func (s *session) open(own ...kgo.Opt) { s.client = must(kgo.NewClient(s.options(own...)...)) }

func (s *session) memberOptions() []kgo.Opt {
	tell := func(event string) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, moved map[string][]int32) {
			s.log(event, fields{"partitions": append([]int32{}, moved["events"]...)})
		}
	}
	common := []kgo.Opt{kgo.ConsumerGroup(s.role), kgo.ConsumeTopics("events"), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(tell("assigned")), kgo.OnPartitionsRevoked(tell("revoked")), kgo.OnPartitionsLost(tell("revoked"))}
	if s.role == "classic" {
		return append(common, kgo.Balancers(kgo.RangeBalancer()), kgo.SessionTimeout(10*time.Second), kgo.HeartbeatInterval(2*time.Second))
	}
	return append(common, kgo.ServerSideBalancer())
}

func (s *session) send(topic string, partition int32, key []byte, size int, more fields) {
	id := s.newID()
	record := &kgo.Record{Topic: topic, Partition: partition, Key: key, Headers: []kgo.RecordHeader{{Key: "id", Value: []byte(id)}}}
	if size != tombstone {
		record.Value = []byte(strings.Repeat(id, size/len(id)+1)[:size])
	}
	all := describe(record)
	maps.Copy(all, more)
	s.log("send", all)
	s.client.Produce(background, record, func(stored *kgo.Record, err error) {
		switch {
		case err != nil:
			s.log("error", fields{"id": id, "text": err.Error()})
		case stored.Offset < 0:
			s.log("sent", fields{"id": id, "offset": nil})
		default:
			s.log("sent", fields{"id": id, "offset": stored.Offset})
		}
	})
}

func (s *session) sendToTable(turn int, more fields) {
	size := 100
	if turn%5 == 4 {
		size = tombstone
	}
	s.send("table", 0, fmt.Append(nil, clientName, "-", turn%7), size, more)
}

func (s *session) poll() []*kgo.Record {
	if s.role != "share" {
		time.Sleep(200 * time.Millisecond)
	}
	ctx, cancel := context.WithTimeout(background, 500*time.Millisecond)
	defer cancel()
	fetches := s.client.PollRecords(ctx, 200)
	fetches.EachError(func(_ string, _ int32, err error) {
		if !errors.Is(err, context.DeadlineExceeded) {
			s.failed(err)
		}
	})
	for record := range fetches.RecordsAll() {
		all := describe(record)
		all["offset"] = record.Offset
		if s.role == "share" {
			all["deliveries"] = record.DeliveryCount()
		}
		s.log("read", all)
	}
	return fetches.Records()
}

func nextOffsets(records []*kgo.Record) map[int32]int64 {
	offsets := map[int32]int64{}
	for _, record := range records {
		offsets[record.Partition] = record.Offset + 1
	}
	return offsets
}

func (s *session) produce() error {
	s.open()
	for turn := 0; phase.Load() != "finish"; turn++ {
		for partition := range partitions["events"] {
			size := 100
			if turn%60 == int(partition)*20 {
				size = 600_000
			}
			s.send("events", partition, nil, size, nil)
		}
		s.sendToTable(turn, nil)
		time.Sleep(250 * time.Millisecond)
		if turn%4 == 3 {
			s.failed(s.client.Flush(background))
		}
	}
	return s.client.Flush(background)
}

func (s *session) produceRarely() error {
	s.open()
	for turn, batches := 0, 1; phase.Load() != "finish"; turn, batches = turn+1, 3 {
		beganIn := phase.Load()
		for range batches {
			for partition := range partitions["events"] {
				if partition > 0 || beganIn != "faults" {
					s.send("events", partition, nil, 100, nil)
				}
			}
			time.Sleep(200 * time.Millisecond)
			s.client.ForceMetadataRefresh()
			time.Sleep(200 * time.Millisecond)
		}
		s.failed(s.client.Flush(background))
		for tenths := 40 << (turn % 3); tenths > 0 && (phase.Load() == beganIn || phase.Load() == "faults"); tenths-- {
			time.Sleep(100 * time.Millisecond)
		}
	}
	return nil
}

// Flushes, and ends the transaction with `end`.
func (s *session) end(commits bool, ending fields, end func(context.Context, kgo.TransactionEndTry) error) error {
	if err := within(timeout, s.client.Flush); err != nil {
		return err
	}
	s.log(map[bool]string{true: "commit", false: "abort"}[commits], ending)
	err := within(timeout, func(ctx context.Context) error { return end(ctx, kgo.TransactionEndTry(commits)) })
	if err == nil && commits {
		s.log("committed", ending)
	}
	return err
}

func (s *session) transact() error {
	s.open(kgo.TransactionalID(clientName + "-" + s.role))
	for turn := 0; phase.Load() != "finish"; turn++ {
		transaction := fields{"transaction": s.newID()}
		if err := s.client.BeginTransaction(); err != nil {
			return err
		}
		for partition := range partitions["events"] {
			s.send("events", partition, nil, 100, transaction)
		}
		s.sendToTable(turn, transaction)
		if err := s.end(turn%3 != 1, transaction, s.client.EndTransaction); err != nil {
			return err
		}
		time.Sleep(300 * time.Millisecond)
	}
	return nil
}

func (s *session) read() error {
	starts := map[string]map[int32]kgo.Offset{}
	for topic, count := range partitions {
		starts[topic] = map[int32]kgo.Offset{}
		for partition := range count {
			starts[topic][partition] = kgo.NewOffset().At(0)
		}
	}
	s.open(kgo.ConsumePartitions(starts), kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	for s.role != "rereader" || s.lasts(20) {
		s.poll()
	}
	return nil
}

func (s *session) consume() error {
	s.open(s.memberOptions()...)
	for s.lasts(35) {
		if records := s.poll(); len(records) > 0 {
			offsets := fields{"offsets": nextOffsets(records)}
			s.log("commit", offsets)
			if !s.failed(within(timeout, func(ctx context.Context) error { return s.client.CommitRecords(ctx, records...) })) {
				s.log("committed", offsets)
			}
		}
		s.client.AllowRebalance()
	}
	return nil
}

func (s *session) copy() error {
	transactions := must(kgo.NewGroupTransactSession(s.options(append(s.memberOptions(), kgo.TransactionalID(clientName+"-"+s.role))...)...))
	s.client = transactions.Client()
	end := func(ctx context.Context, commits kgo.TransactionEndTry) error {
		committed, err := transactions.End(ctx, commits)
		if err == nil && committed != bool(commits) {
			return errors.New("a rebalance has aborted the transaction")
		}
		return err
	}
	for commits := true; commits; {
		records := s.poll()
		s.client.AllowRebalance()
		if len(records) == 0 {
			continue
		}
		transaction := s.newID()
		if err := transactions.Begin(); err != nil {
			return err
		}
		for _, record := range records {
			s.send("copies", 0, nil, 100, fields{"transaction": transaction, "source": []int64{int64(record.Partition), record.Offset}})
		}
		commits = s.lasts(35)
		if err := s.end(commits, fields{"transaction": transaction, "offsets": nextOffsets(records)}, end); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) share() error {
	var confirmed sync.Map // by partition: whether all its results since the last poll were good
	s.open(kgo.ShareGroup(s.role), kgo.ConsumeTopics("events"), kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
		for _, result := range results {
			if s.failed(result.Err) {
				confirmed.Store(result.Partition, false)
			} else {
				confirmed.LoadOrStore(result.Partition, true)
			}
		}
	}))
	for s.lasts(14) {
		accepted := map[int32][]int64{}
		records := s.poll()
		confirmed.Clear()
		for _, record := range records {
			if record.Offset%10 > 0 || record.DeliveryCount() > 1 {
				record.Ack(kgo.AckAccept)
				accepted[record.Partition] = append(accepted[record.Partition], record.Offset)
			} else {
				record.Ack(kgo.AckRelease)
			}
		}
		if err := within(timeout, s.client.FlushAcks); err != nil {
			return err
		}
		for partition, offsets := range accepted {
			if good, _ := confirmed.Load(partition); good == true {
				s.log("accepted", fields{"partition": partition, "offsets": offsets})
			}
		}
	}
	return nil
}

var roles = map[string]func(*session) error{"producer": (*session).produce, "quiet": (*session).produceRarely, "transactor": (*session).transact,
	"classic": (*session).consume, "consumer": (*session).consume, "copier": (*session).copy, "share": (*session).share}

func run(role string) {
	work, found := roles[role]
	if !found {
		work = (*session).read
	}
	for number := 0; ; number++ {
		s := &session{role: role, number: number, began: time.Now()}
		if phase.Load() == "finish" && (role == "producer" || role == "quiet" || role == "transactor") {
			s.log("stopped", nil)
			return
		}
		s.log("open", nil)
		s.failed(work(s))
		s.log("close", nil)
		s.client.CloseAllowingRebalance()
		time.Sleep(500 * time.Millisecond)
	}
}

func main() {
	for _, role := range os.Args[1:] {
		go run(role)
	}
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); {
		phase.Store(commands.Text())
	}
}
