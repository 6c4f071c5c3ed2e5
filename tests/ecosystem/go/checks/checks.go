package checks

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
)

const patience = time.Minute

func must(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func same(what string, found, wanted any) {
	if !reflect.DeepEqual(found, wanted) {
		log.Panicf("%s: found %v, wanted %v", what, found, wanted)
	}
}

// eventually waits for a change that other nodes learn of a little later.
func eventually[T any](what string, find func() (T, error), wanted T) {
	deadline := time.Now().Add(patience)
	for {
		found, err := find()
		if err == nil && reflect.DeepEqual(found, wanted) {
			return
		}
		if time.Now().After(deadline) {
			must(err)
			same(what, found, wanted)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func offered(call string, err error) bool {
	if errors.Is(err, ErrNotOffered) {
		fmt.Printf("skip %s: %v\n", call, err)
		return false
	}
	must(err)
	return true
}

func (c Client) read(topic string, from time.Time) []Record {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	records, err := c.Read(ctx, topic, from)
	must(err)
	return records
}

func (c Client) produce(topic, codec string, records []Record) {
	producer, err := c.NewProducer(topic, codec)
	must(err)
	for _, record := range records {
		producer.Send(record, func(_ int64, err error) { must(err) })
	}
	must(producer.Close())
}

func text(record Record) string {
	value := "null"
	if record.Value != nil {
		value = string(record.Value)
	}
	headers := []string{}
	for _, header := range record.Headers {
		headers = append(headers, header.Key+"="+string(header.Value))
	}
	return fmt.Sprintf("%s: %s %v", record.Key, value, headers)
}

func texts(records []Record) []string {
	all := []string{}
	for _, record := range records {
		all = append(all, text(record))
	}
	return all
}

func (c Client) codecs() {
	topic := c.Name + "-codecs"
	must(c.Admin.CreateTopic(topic, 1, nil))
	wanted := []Record{}
	for _, codec := range []string{"none", "gzip", "snappy", "lz4", "zstd"} {
		records := []Record{{Key: []byte(codec)}}
		for number := 1; number < 100; number++ {
			value := fmt.Sprintf("%s %d %s", codec, number, strings.Repeat("x", 100))
			headers := []Header{{"number", fmt.Append(nil, number)}, {"empty", nil}}
			records = append(records, Record{Key: []byte(codec), Value: []byte(value), Headers: headers})
		}
		c.produce(topic, codec, records)
		wanted = append(wanted, records...)
	}
	same("records", texts(c.read(topic, time.Time{})), texts(wanted))
}

func (c Client) readByTime() {
	topic := c.Name + "-time"
	must(c.Admin.CreateTopic(topic, 1, nil))
	start := time.Now().Add(-10 * time.Second)
	records := []Record{}
	for number := range 10 {
		at := start.Add(time.Duration(number) * time.Second)
		records = append(records, Record{Value: fmt.Append(nil, number), Time: at})
	}
	c.produce(topic, "none", records)
	same("records", texts(c.read(topic, start.Add(6500*time.Millisecond))), texts(records[7:]))
}

// member runs in the background until the function that is returned has been called.
func (c Client) member(group, topic string, deliver func(Record)) (leave func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- c.Join(ctx, group, topic, deliver) }()
	return func() {
		cancel()
		must(<-done)
	}
}

func (c Client) group() {
	group, topic := c.Name, c.Name+"-group"
	must(c.Admin.CreateTopic(topic, 4, nil))
	read := make(chan string, 1000)
	deliver := func(record Record) { read <- string(record.Value) }
	members := func(wanted ...int) {
		eventually("partitions of each member", func() ([]int, error) { return c.Admin.Members(group) }, wanted)
	}
	produceAndRead := func(prefix string) {
		records, wanted, found := []Record{}, []string{}, []string{}
		for number := range 100 {
			wanted = append(wanted, fmt.Sprint(prefix, number))
			records = append(records, Record{Partition: number % 4, Value: []byte(wanted[number])})
		}
		c.produce(topic, "none", records)
		late := time.After(patience)
		for len(found) < len(wanted) {
			select {
			case value := <-read:
				found = append(found, value)
			case <-late:
				log.Panicf("waited a minute: %d of 100 records were read: %v", len(found), found)
			}
		}
		slices.Sort(found)
		slices.Sort(wanted)
		same("records of the group", found, wanted)
	}

	leaveFirst := c.member(group, topic, deliver)
	members(4)
	produceAndRead("alone ")
	leaveSecond := c.member(group, topic, deliver)
	members(2, 2)
	produceAndRead("together ")
	leaveSecond()
	members(4)
	produceAndRead("alone again ")
	leaveFirst()
	committed, err := c.Admin.Committed(group, topic, 4)
	must(err)
	same("sum of the committed offsets", committed, int64(300))
}

func (c Client) administer() {
	topic, group := c.Name+"-admin", c.Name+"-admin"
	retention := func() (string, error) { return c.Admin.Config(topic, "retention.ms") }
	must(c.Admin.CreateTopic(topic, 1, map[string]string{"retention.ms": "3600000"}))
	must(c.Admin.GrowTopic(topic, 3))
	eventually("partitions", func() (int, error) { return c.Admin.Partitions(topic) }, 3)
	nodes, err := c.Admin.Nodes()
	must(err)
	same("the cluster has nodes", nodes > 0, true)
	eventually("retention.ms", retention, "3600000")
	must(c.Admin.SetConfig(topic, "retention.ms", "7200000"))
	eventually("retention.ms", retention, "7200000")

	records := []Record{}
	for range 10 {
		records = append(records, Record{Value: []byte("value")})
	}
	c.produce(topic, "none", records)
	if offered("DeleteRecords", c.Admin.DeleteRecords(topic, 4)) {
		eventually("first offset", func() (int64, error) { return c.Admin.FirstOffset(topic) }, 4)
	}

	isListed := func() bool {
		groups, err := c.Admin.Groups()
		must(err)
		return slices.Contains(groups, group)
	}
	must(c.Admin.Commit(group, topic, 0, 5))
	same("the group is listed", isListed(), true)
	committed, err := c.Admin.Committed(group, topic, 1)
	must(err)
	same("committed offset", committed, int64(5))
	must(c.Admin.DeleteGroup(group))
	same("the group is listed", isListed(), false)
	must(c.Admin.DeleteTopic(topic))
}

func (c Client) outage() {
	topic := c.Name + "-outage"
	must(c.Admin.CreateTopic(topic, 1, nil))
	producer, err := c.NewProducer(topic, "none")
	must(err)
	var guard sync.Mutex
	acknowledged, offsets := []string{}, map[int64]string{}
	produce := func(first, end int) {
		for number := first; number < end; number++ {
			value := fmt.Sprint(number)
			producer.Send(Record{Value: []byte(value)}, func(offset int64, err error) {
				guard.Lock()
				defer guard.Unlock()
				if err == nil {
					acknowledged = append(acknowledged, value)
					offsets[offset] = value
				} else {
					log.Print(err)
				}
			})
			time.Sleep(10 * time.Millisecond)
		}
	}
	produce(0, 100)
	fmt.Println("kill-leader", topic)
	produce(100, 400)
	answer, err := bufio.NewReader(os.Stdin).ReadString('\n')
	must(err)
	same("the runner's answer", answer, "killed\n")
	produce(400, 500)
	must(producer.Close())
	same("acknowledged records", len(acknowledged), 500)

	found := []string{}
	for offset, record := range c.read(topic, time.Time{}) {
		value := string(record.Value)
		if promised, ok := offsets[int64(offset)]; ok {
			same(fmt.Sprint("the record at offset ", offset), value, promised)
			found = append(found, value)
		} else {
			// An attempt whose response was lost leaves a copy, unless the producer is idempotent.
			same(fmt.Sprint("an extra record is allowed at offset ", offset), !c.Idempotent && slices.Contains(acknowledged, value), true)
		}
	}
	if c.UnorderedRetries {
		slices.Sort(found)
		slices.Sort(acknowledged)
	}
	same("acknowledged records that were read", found, acknowledged)
}

// Run carries out the checks that the command line names, or all. The first that fails ends the program.
func (c Client) Run() {
	checks := map[string]func(){
		"codecs": c.codecs, "time": c.readByTime, "group": c.group, "admin": c.administer, "outage": c.outage,
		"transactions": c.transactions, "compacted": c.compacted,
	}
	names := os.Args[1:]
	if len(names) == 0 {
		names = []string{"codecs", "time", "group", "admin", "transactions", "compacted", "outage"}
	}
	if !c.Idempotent {
		fmt.Println("skip idempotence:", ErrNotOffered)
	}
	for _, name := range names {
		if name == "transactions" && c.Transact == nil {
			fmt.Println("skip transactions:", ErrNotOffered)
			continue
		}
		checks[name]()
		fmt.Println("ok", name)
	}
}
