// Package checks has the checks of ../README.md for every Go client; a client is fitted to them by the interfaces here.
package checks

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"
)

// Bootstrap has the addresses that the runner gives.
var Bootstrap = strings.Split(os.Getenv("BOOTSTRAP"), ",")

// ErrNotOffered is the answer for a call that the client library does not have. The check says so and goes on.
var ErrNotOffered = errors.New("the client has no such call")

// Header of a record; a nil value is null.
type Header struct {
	Key   string
	Value []byte
}

// Record is written and read; a nil key or value is null.
type Record struct {
	Partition  int
	Key, Value []byte
	Headers    []Header
	Time       time.Time
}

// Producer sends in order.
type Producer interface {
	// Send calls acknowledged, from any goroutine, when the outcome is known.
	Send(record Record, acknowledged func(offset int64, err error))
	// Close waits for all outcomes.
	Close() error
}

// Admin is what operators' tools call.
type Admin interface {
	Nodes() (int, error)
	CreateTopic(topic string, partitions int, configs map[string]string) error
	Partitions(topic string) (int, error)
	GrowTopic(topic string, partitions int) error
	DeleteTopic(topic string) error
	Config(topic, name string) (string, error)
	SetConfig(topic, name, value string) error
	DeleteRecords(topic string, before int64) error // of partition 0
	FirstOffset(topic string) (int64, error)        // of partition 0

	Groups() ([]string, error)
	// Members gives the number of partitions of each member.
	Members(group string) ([]int, error)
	Commit(group, topic string, partition int, offset int64) error
	// Committed gives the sum over all partitions.
	Committed(group, topic string, partitions int) (int64, error)
	DeleteGroup(group string) error
}

// Transaction writes one record, and ends when that is acknowledged.
type Transaction struct {
	Value  string
	Commit bool
}

// Client is one client library.
type Client struct {
	Name string
	// Idempotent says that a record which is sent again is stored once.
	Idempotent bool
	// UnorderedRetries says that retries run concurrently, so acknowledgements are not reported in the order of their offsets.
	UnorderedRetries bool

	Admin       Admin
	NewProducer func(topic, codec string) (Producer, error)
	// Read gives partition 0 from a time, or from its first record if that is zero, to its end.
	Read func(ctx context.Context, topic string, from time.Time) ([]Record, error)
	// ReadCommitted delivers partition 0 from an offset on, until deliver returns false.
	ReadCommitted func(ctx context.Context, topic string, offset int64, deliver func(Record) bool) error
	// Transact runs the transactions with one producer. It is nil if the library has no transactional producer.
	Transact func(topic string, transactions []Transaction) error
	// Join reads as a member of the group until ctx is done. Then it leaves the group and returns.
	Join func(ctx context.Context, group, topic string, deliver func(Record)) error
}
