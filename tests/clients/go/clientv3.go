// A client with etcd's Go library: common uses, while the cluster may lose its leader.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
	"go.etcd.io/etcd/etcdserver/etcdserverpb"
	"go.etcd.io/etcd/pkg/transport"
	"google.golang.org/grpc"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func dial(endpoints string) *clientv3.Client {
	config := clientv3.Config{Endpoints: strings.Split(endpoints, ","), DialTimeout: 5 * time.Second}
	if ca := os.Getenv("CLIENT_CA"); ca != "" {
		files := transport.TLSInfo{TrustedCAFile: ca, CertFile: os.Getenv("CLIENT_CERT"), KeyFile: os.Getenv("CLIENT_KEY")}
		secure, err := files.ClientConfig()
		must(err)
		config.TLS, config.Username, config.Password = secure, os.Getenv("CLIENT_USER"), os.Getenv("CLIENT_PASSWORD")
	}
	c, err := clientv3.New(config)
	must(err)
	return c
}

// Retries until it succeeds. The calls are idempotent.
func again(what func(ctx context.Context) error) {
	for tries := 0; ; tries++ {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		err := what(ctx)
		cancel()
		if err == nil {
			return
		}
		if tries > 100 {
			log.Fatal(err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func number(c *clientv3.Client, key string) (n int) {
	again(func(ctx context.Context) error {
		r, err := c.Get(ctx, key)
		if err == nil && len(r.Kvs) != 0 {
			n, err = strconv.Atoi(string(r.Kvs[0].Value))
		}
		return err
	})
	return n
}

// Accounts that exchange money in software transactions. The sum stays the same.
func accounts(c *clientv3.Client, seconds int) {
	const n, each = 10, 100
	account := func(i int) string { return fmt.Sprintf("account/%d", i) }
	for i := 0; i < n; i++ {
		again(func(ctx context.Context) error {
			_, err := c.Put(ctx, account(i), strconv.Itoa(each))
			return err
		})
	}
	var moved, failed int64
	var all sync.WaitGroup
	until := time.Now().Add(time.Duration(seconds) * time.Second)
	for worker := 0; worker < 8; worker++ {
		all.Add(1)
		go func(seed int64) {
			defer all.Done()
			random := rand.New(rand.NewSource(seed))
			for time.Now().Before(until) {
				from, to := account(random.Intn(n)), account(random.Intn(n))
				ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
				_, err := concurrency.NewSTM(c, func(s concurrency.STM) error {
					has, _ := strconv.Atoi(s.Get(from))
					if from == to || has < 7 {
						return nil
					}
					gets, _ := strconv.Atoi(s.Get(to))
					s.Put(from, strconv.Itoa(has-7))
					s.Put(to, strconv.Itoa(gets+7))
					return nil
				}, concurrency.WithAbortContext(ctx))
				cancel()
				if err != nil {
					atomic.AddInt64(&failed, 1)
					time.Sleep(20 * time.Millisecond)
				} else {
					atomic.AddInt64(&moved, 1)
				}
			}
		}(int64(worker))
	}
	all.Wait()
	sum := 0
	for i := 0; i < n; i++ {
		sum += number(c, account(i))
	}
	fmt.Printf("moved %d failed %d sum %d\n", moved, failed, sum)
}

// A counter that several sessions increment. They need a lock, because each reads before it writes.
func counter(endpoints string, rounds int) {
	const sessions = 5
	var all sync.WaitGroup
	for i := 0; i < sessions; i++ {
		all.Add(1)
		go func() {
			defer all.Done()
			c := dial(endpoints)
			defer c.Close()
			var s *concurrency.Session
			again(func(context.Context) (err error) {
				s, err = concurrency.NewSession(c, concurrency.WithTTL(30))
				return err
			})
			m := concurrency.NewMutex(s, "counter/lock")
			for round := 0; round < rounds; round++ {
				again(func(context.Context) error { return m.Lock(context.Background()) })
				before := number(c, "counter")
				again(func(ctx context.Context) error {
					after := strconv.Itoa(before + 1)
					_, err := c.Txn(ctx).If(m.IsOwner()).Then(clientv3.OpPut("counter", after)).Commit()
					return err
				})
				again(func(ctx context.Context) error { return m.Unlock(ctx) })
			}
		}()
	}
	all.Wait()
	c := dial(endpoints)
	fmt.Printf("counted %d of %d\n", number(c, "counter"), sessions*rounds)
}

// An observer sees every leader of an election, while each candidate resigns once.
func elections(endpoints string) {
	c := dial(endpoints)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	watcher, err := concurrency.NewSession(c)
	must(err)
	seen := concurrency.NewElection(watcher, "election").Observe(ctx)
	names := []string{"one", "two", "three"}
	first, err := concurrency.NewSession(c)
	must(err)
	e := concurrency.NewElection(first, "election")
	must(e.Campaign(ctx, names[0]))
	for _, name := range names[1:] {
		s, err := concurrency.NewSession(c)
		must(err)
		next := concurrency.NewElection(s, "election")
		won := make(chan error, 1)
		go func(name string) { won <- next.Campaign(ctx, name) }(name)
		must(e.Proclaim(ctx, "still "+name))
		must(e.Resign(ctx))
		must(<-won)
		e = next
	}
	leader, err := e.Leader(ctx)
	must(err)
	fmt.Printf("leads %s\n", leader.Kvs[0].Value)
	for value := range seen {
		fmt.Printf("seen %s\n", value.Kvs[0].Value)
		if string(value.Kvs[0].Value) == names[len(names)-1] {
			return
		}
	}
}

// A watch that misses nothing, whichever member serves it.
func watches(endpoints string, puts int) {
	c := dial(endpoints)
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(context.Background()), 2*time.Minute)
	defer cancel()
	start, err := c.Get(ctx, "w")
	must(err)
	go func() {
		for i := 0; i < puts; i++ {
			again(func(ctx context.Context) error {
				_, err := c.Put(ctx, fmt.Sprintf("w/%04d", i), "")
				return err
			})
		}
	}()
	next, from := 0, start.Header.Revision+1
	for next < puts {
		for r := range c.Watch(ctx, "w/", clientv3.WithPrefix(), clientv3.WithRev(from)) {
			if r.Err() != nil {
				break // there is no leader: it is watched anew
			}
			for _, event := range r.Events {
				from = event.Kv.ModRevision + 1
				i, err := strconv.Atoi(string(event.Kv.Key[2:]))
				must(err)
				if i > next {
					log.Fatalf("%d came where %d was due", i, next)
				}
				if i == next { // the others were put twice
					next++
				}
			}
			if next == puts {
				break
			}
		}
		must(ctx.Err())
	}
	fmt.Printf("watched %d\n", next)
}

// Watches on a shared stream, each of which gets a large revision in fragments. The library joins fragments, and would
// lose messages between them.
func fragments(endpoints string, keys int) {
	c := dial(endpoints)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	value := strings.Repeat("v", 100000)
	var last int64
	for i := 0; i < keys; i++ {
		again(func(ctx context.Context) error {
			put, err := c.Put(ctx, fmt.Sprintf("large/%04d", i), value)
			if err == nil {
				last = put.Header.Revision
			}
			return err
		})
	}
	var all []clientv3.WatchChan
	for i := 0; i < 4; i++ {
		// Without a revision, a member that is behind would show the last put too.
		options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithCreatedNotify(),
			clientv3.WithRev(last + 1)}
		if i != 3 { // the last one is sent all of it at once
			options = append(options, clientv3.WithFragment())
		}
		w := c.Watch(ctx, "large/", options...)
		if r := <-w; !r.Created {
			log.Fatal("a watch was not created")
		}
		all = append(all, w)
	}
	_, err := c.Delete(ctx, "large/", clientv3.WithPrefix())
	must(err)
	for i, w := range all {
		r := <-w
		must(r.Err())
		for j, event := range r.Events {
			if string(event.Kv.Key) != fmt.Sprintf("large/%04d", j) || len(event.PrevKv.Value) != len(value) {
				log.Fatalf("watch %d saw %s where %d was due", i, event.Kv.Key, j)
			}
		}
		fmt.Printf("seen %d\n", len(r.Events))
	}
}

// Each watch has its own stream on a common connection, as in jetcd and the Rust client, with a put at the same time.
func streams(endpoints string, n int) {
	c := dial(strings.Split(endpoints, ",")[0])
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	watches := etcdserverpb.NewWatchClient(c.ActiveConnection())
	var all []etcdserverpb.Watch_WatchClient
	for i := 0; i < n; i++ {
		w, err := watches.Watch(ctx)
		must(err)
		must(w.Send(&etcdserverpb.WatchRequest{RequestUnion: &etcdserverpb.WatchRequest_CreateRequest{
			CreateRequest: &etcdserverpb.WatchCreateRequest{Key: []byte("streams")}}}))
		all = append(all, w)
	}
	next := func(w etcdserverpb.Watch_WatchClient) *etcdserverpb.WatchResponse {
		r, err := w.Recv()
		must(err)
		return r
	}
	for _, w := range all {
		if !next(w).Created {
			log.Fatal("a watch was not created")
		}
	}
	began := time.Now()
	_, err := c.Put(ctx, "streams", "1")
	must(err)
	took := time.Since(began)
	seen := 0
	for _, w := range all {
		seen += len(next(w).Events)
	}
	fmt.Printf("seen %d put %d ms\n", seen, took.Milliseconds())
}

// The server's lock. The lease of a waiting client ends while another client has the lock.
func waiter(endpoints string) {
	c := dial(endpoints)
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	lock := func(ttl int64) error {
		lease, err := c.Grant(ctx, ttl)
		must(err)
		_, err = v3lockpb.NewLockClient(c.ActiveConnection()).Lock(
			ctx, &v3lockpb.LockRequest{Name: []byte("waiter"), Lease: int64(lease.ID)})
		return err
	}
	must(lock(600))
	began := time.Now()
	err := lock(2)
	fmt.Printf("%v after %d s\n", err, int(time.Since(began).Seconds()))
}

// A connection that stops reading for a while after its first bytes.
type pausing struct {
	net.Conn
	read, pauseAfter int
	pause            time.Duration
}

func (p *pausing) Read(b []byte) (int, error) {
	if p.read > p.pauseAfter && p.pause != 0 {
		time.Sleep(p.pause)
		p.pause = 0
	}
	n, err := p.Conn.Read(b)
	p.read += n
	return n, err
}

// Clients that stop reading in the middle of a large answer. Prints how each call ends.
func pauses(endpoints string, seconds int) {
	c := dial(endpoints)
	for i := 0; i < 20; i++ {
		_, err := c.Put(context.Background(), fmt.Sprintf("pauses/%d", i), strings.Repeat("v", 300_000))
		must(err)
	}
	var all sync.WaitGroup
	for i := 0; i < 4; i++ {
		all.Add(1)
		go func() {
			defer all.Done()
			dialer := func(ctx context.Context, address string) (net.Conn, error) {
				conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", strings.Split(endpoints, ",")[0])
				return &pausing{Conn: conn, pauseAfter: 50_000, pause: time.Duration(seconds) * time.Second}, err
			}
			slow, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(endpoints, ","),
				DialOptions: []grpc.DialOption{grpc.WithContextDialer(dialer)}})
			must(err)
			defer slow.Close()
			_, err = slow.Get(context.Background(), "pauses/", clientv3.WithPrefix())
			fmt.Printf("%v\n", err)
		}()
	}
	all.Wait()
}

// As many puts as possible, with a fixed number in flight.
func load(endpoints string, clients, seconds int) {
	const connections = 20
	var done int64
	var all sync.WaitGroup
	value := strings.Repeat("v", 256)
	until := time.Now().Add(time.Duration(seconds) * time.Second)
	for i := 0; i < connections; i++ {
		c := dial(endpoints)
		for j := 0; j < clients/connections; j++ {
			all.Add(1)
			go func(key string) {
				defer all.Done()
				for time.Now().Before(until) {
					_, err := c.Put(context.Background(), key, value)
					must(err)
					atomic.AddInt64(&done, 1)
				}
			}(fmt.Sprintf("load/%d/%d", i, j))
		}
	}
	all.Wait()
	fmt.Printf("puts %d a second %d\n", done, done/int64(seconds))
}

func main() {
	if len(os.Args) < 4 {
		log.Fatal("usage: clientv3 ENDPOINTS accounts|counter|elections|watches|fragments|streams|waiter|pauses|load N [SECONDS]")
	}
	endpoints := os.Args[1]
	n, err := strconv.Atoi(os.Args[3])
	must(err)
	switch os.Args[2] {
	case "accounts":
		accounts(dial(endpoints), n)
	case "counter":
		counter(endpoints, n)
	case "elections":
		elections(endpoints)
	case "watches":
		watches(endpoints, n)
	case "fragments":
		fragments(endpoints, n)
	case "streams":
		streams(endpoints, n)
	case "waiter":
		waiter(endpoints)
	case "pauses":
		pauses(endpoints, n)
	case "load":
		seconds, err := strconv.Atoi(os.Args[4])
		must(err)
		load(endpoints, n, seconds)
	}
}
