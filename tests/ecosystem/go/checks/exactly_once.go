package checks

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

func values(records []Record) []string {
	all := []string{}
	for _, record := range records {
		all = append(all, string(record.Value))
	}
	return all
}

func (c Client) transactions() {
	topic := c.Name + "-transactions"
	must(c.Admin.CreateTopic(topic, 1, nil))
	must(c.Transact(topic, []Transaction{{"first", true}, {"aborted", false}, {"second", true}, {"aborted", false}}))
	c.produce(topic, "none", []Record{{Value: []byte("plain")}})
	same("committed records", values(c.readUntil(topic, 0, "plain")), []string{"first", "second", "plain"})
}

func (c Client) readUntil(topic string, offset int64, last string) []Record {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	records := []Record{}
	must(c.ReadCommitted(ctx, topic, offset, func(record Record) bool {
		records = append(records, record)
		return string(record.Value) != last
	}))
	return records
}

func (c Client) compacted() {
	wanted := strings.Fields(os.Getenv("COMPACTED"))
	last := wanted[len(wanted)-1]
	for offset := int64(0); len(wanted) > 0; offset++ {
		same(fmt.Sprint("records from ", offset), values(c.readUntil("compacted", offset, last)), wanted)
		wanted = slices.DeleteFunc(wanted, func(value string) bool { return value == fmt.Sprint(offset) })
	}
}

// ShortWait is how long a Fetch of ReadCommitted should wait: some clients cannot close before it is answered.
const ShortWait = 200 * time.Millisecond
