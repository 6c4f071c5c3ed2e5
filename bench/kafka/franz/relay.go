package main

import (
	"flag"
	"io"
	"net"
	"strings"
	"syscall"
	"time"
)

var routes = flag.String("relay", "", "FROM:TO,…: ports of 127.0.0.1 between which to relay, adding 1 ms to each round trip")

const oneWayDelay = 500 * time.Microsecond

type piece struct {
	bytes []byte
	due   time.Time
}

func delay(from, to net.Conn) {
	pieces := make(chan piece, 1024)
	go func() {
		defer close(pieces)
		buffer := make([]byte, 256<<10)
		for {
			size, err := from.Read(buffer)
			if err != nil {
				return
			}
			pieces <- piece{append([]byte(nil), buffer[:size]...), time.Now().Add(oneWayDelay)}
		}
	}()
	for next := range pieces {
		for left := time.Until(next.due); left > 0; left = time.Until(next.due) {
			span := syscall.NsecToTimespec(left.Nanoseconds()) // Go's own timers round up to a millisecond
			_ = syscall.Nanosleep(&span, nil)
		}
		_, _ = to.Write(next.bytes) // after an error, the other direction closes `from`
	}
	to.Close()
}

func relayPort(listener net.Listener, target string) {
	for {
		caller := must(listener.Accept())
		server, err := net.Dial("tcp", target)
		if err != nil {
			caller.Close()
			continue
		}
		go delay(caller, server)
		go delay(server, caller)
	}
}

// relay runs until `input` ends.
func relay(input io.Reader) {
	for route := range strings.SplitSeq(*routes, ",") {
		from, to, _ := strings.Cut(route, ":")
		go relayPort(must(net.Listen("tcp", "127.0.0.1:"+from)), "127.0.0.1:"+to)
	}
	must(io.Copy(io.Discard, input))
}
