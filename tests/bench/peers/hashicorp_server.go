// A replicated map on hashicorp/raft and its BoltDB store. It speaks the plain protocol of protocol.hpp.
//
// Each put is one log entry. The library pipelines appends by itself, and commits the puts that wait as one group.
package main

import (
	"bufio"
	"encoding/binary"
	"encoding/gob"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
)

const (
	requestBytesMax = 1 << 20
	// The limit for the puts in flight on one connection.
	putsInFlightMax = 4096
	// The library's largest batch. Its default is 64.
	batchEntries = 1024
	// Replication reads recent entries from this cache instead of BoltDB.
	cachedEntries = 16384
	// The live heap is small, so Go's default of 100 would collect very often.
	gcPercent = 400
)

// store is the state machine. The library calls it from one goroutine at a time.
type store struct{ values map[string][]byte }

func (s *store) Apply(entry *raft.Log) interface{} {
	keyEnd := 4 + binary.BigEndian.Uint32(entry.Data)
	s.values[string(entry.Data[4:keyEnd])] = entry.Data[keyEnd:]
	return nil
}

func (s *store) ApplyBatch(entries []*raft.Log) []interface{} {
	for _, entry := range entries {
		if entry.Type == raft.LogCommand {
			s.Apply(entry)
		}
	}
	return make([]interface{}, len(entries))
}

// Snapshot shares the values with the store, because nothing changes their bytes.
func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	copied := make(snapshot, len(s.values))
	for key, value := range s.values {
		copied[key] = value
	}
	return copied, nil
}

func (s *store) Restore(from io.ReadCloser) error {
	defer from.Close()
	s.values = map[string][]byte{}
	return gob.NewDecoder(from).Decode(&s.values)
}

type snapshot map[string][]byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := gob.NewEncoder(sink).Encode(map[string][]byte(s)); err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}

func check(err error, action string) {
	if err != nil {
		log.Fatalf("cannot %s: %v", action, err)
	}
}

func startMember(folder, own string, peers []string) *raft.Raft {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(own)
	config.LogLevel = "WARN"
	config.MaxAppendEntries = batchEntries
	// With the default of half the timeout, the leader of a busy machine steps down sooner than its rivals.
	config.LeaderLeaseTimeout = config.HeartbeatTimeout

	bolt, err := raftboltdb.NewBoltStore(filepath.Join(folder, "raft.db"))
	check(err, "open the log")
	entries, err := raft.NewLogCache(cachedEntries, bolt)
	check(err, "create the cache")
	snapshots, err := raft.NewFileSnapshotStore(folder, 1, os.Stderr)
	check(err, "open the snapshots")
	transport, err := raft.NewTCPTransport(own, nil, 3, 10*time.Second, os.Stderr)
	check(err, "listen for members")
	member, err := raft.NewRaft(config, &store{map[string][]byte{}}, entries, bolt, snapshots, transport)
	check(err, "start the member")

	var voters raft.Configuration
	for _, peer := range peers {
		voters.Servers = append(voters.Servers, raft.Server{ID: raft.ServerID(peer), Address: raft.ServerAddress(peer)})
	}
	// After a restart, the cluster exists.
	if err := member.BootstrapCluster(voters).Error(); err != raft.ErrCantBootstrap {
		check(err, "create the cluster")
	}
	return member
}

// readRequest returns false at the end of the connection, and for a malformed request.
func readRequest(from io.Reader) (tag uint32, command []byte, ok bool) {
	var head [8]byte
	if _, err := io.ReadFull(from, head[:]); err != nil {
		return 0, nil, false
	}
	size := binary.BigEndian.Uint32(head[:])
	if size < 8 || size > requestBytesMax {
		return 0, nil, false
	}
	command = make([]byte, size-4)
	_, err := io.ReadFull(from, command)
	return binary.BigEndian.Uint32(head[4:]), command, err == nil && binary.BigEndian.Uint32(command) <= size-8
}

type reply struct{ tag, status uint32 }

// writeReplies sends all replies that are ready in one write. It frees a slot for each.
func writeReplies(to net.Conn, replies <-chan reply, slots <-chan struct{}) {
	var bytes []byte
	for r := range replies {
		<-slots
		bytes = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(bytes, r.tag), r.status)
		if len(replies) == 0 {
			to.Write(bytes) // the reader notices a broken connection
			bytes = bytes[:0]
		}
	}
}

func serveClient(member *raft.Raft, connection net.Conn) {
	defer connection.Close()
	slots := make(chan struct{}, putsInFlightMax)
	replies := make(chan reply, putsInFlightMax)
	go writeReplies(connection, replies, slots)

	for from := bufio.NewReaderSize(connection, 256<<10); ; {
		tag, command, ok := readRequest(from)
		if !ok {
			break
		}
		slots <- struct{}{}
		// Apply blocks until the leader takes the entry. So a group forms only from several goroutines.
		go func() {
			if member.Apply(command, 0).Error() == nil {
				replies <- reply{tag, 0}
			} else {
				replies <- reply{tag, 1}
			}
		}()
	}
	// No put is in flight when this goroutine holds every slot.
	for i := 0; i < putsInFlightMax; i++ {
		slots <- struct{}{}
	}
	close(replies)
}

func main() {
	number := 0
	if len(os.Args) >= 5 {
		number, _ = strconv.Atoi(os.Args[2])
	}
	if number < 1 || number > len(os.Args)-4 {
		fmt.Fprintln(os.Stderr, "usage: bench_hashicorp_server FOLDER NUMBER CLIENT_ADDRESS PEER_ADDRESS...")
		fmt.Fprintln(os.Stderr, "NUMBER is the position of this member among the peer addresses, from 1.")
		os.Exit(64)
	}
	debug.SetGCPercent(gcPercent)
	peers := os.Args[4:]
	member := startMember(os.Args[1], peers[number-1], peers)
	listener, err := net.Listen("tcp", os.Args[3])
	check(err, "listen for clients")
	for {
		connection, err := listener.Accept()
		check(err, "accept a client")
		go serveClient(member, connection)
	}
}
