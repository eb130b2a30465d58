// everyday_go random|pods CERTIFICATES IP:PORT ...: the load of everyday.cpp, from etcd's Go client.
//
// That program has filled the store. Each line of the input starts a round, which prints one line of JSON.
package main

import (
	"context"
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"log"
	"math/rand"
	"os"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/mvcc/mvccpb"
	"go.etcd.io/etcd/pkg/transport"
)

const prefix = "/registry/"

var background = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

type apiServers struct {
	hasPods   bool
	members   []*clientv3.Client
	objects   []*mvccpb.KeyValue
	calls     int
	events    sync.WaitGroup
	newest    atomic.Int64
	compactTo int64
	compacted int64
}

func (s *apiServers) connect(certificates string, addresses []string) {
	var secure *tls.Config
	if certificates != "" {
		secure = must(transport.TLSInfo{TrustedCAFile: certificates + "/ca.crt", CertFile: certificates + "/client.crt",
			KeyFile: certificates + "/client.key"}.ClientConfig())
	}
	for _, address := range addresses {
		s.members = append(s.members, must(clientv3.New(clientv3.Config{Endpoints: []string{address}, TLS: secure})))
	}
}

// As an API server does, each client lists all keys in pages, and then watches them. The list widens gRPC's window.
func (s *apiServers) listAndWatch(member *clientv3.Client) {
	s.objects = nil
	for from, more := prefix, true; more; {
		page := must(member.Get(background, from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)), clientv3.WithLimit(500)))
		s.objects = append(s.objects, page.Kvs...)
		s.newest.Store(page.Header.Revision)
		from, more = string(s.objects[len(s.objects)-1].Key)+"\x00", page.More
	}
	watch := member.Watch(background, prefix, clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(s.newest.Load()+1))
	go func() {
		for response := range watch {
			s.events.Add(-len(must(response, response.Err()).Events))
		}
	}()
}

// A pod changes in a few places, and any other value entirely.
func (s *apiServers) change(value []byte) {
	if !s.hasPods {
		rand.Read(value)
		return
	}
	identifier := make([]byte, 16)
	for place := 1; place <= 8; place++ {
		rand.Read(identifier)
		hex.Encode(value[len(value)*place/10:], identifier)
	}
}

func (s *apiServers) update(member *clientv3.Client, object *mvccpb.KeyValue) {
	key := string(object.Key)
	s.change(object.Value)
	s.events.Add(len(s.members))
	answer := must(member.Txn(background).If(clientv3.Compare(clientv3.ModRevision(key), "=", object.ModRevision)).
		Then(clientv3.OpPut(key, string(object.Value))).Else(clientv3.OpGet(key)).Commit())
	if !answer.Succeeded {
		log.Fatal("the comparison failed for ", key)
	}
	object.ModRevision = answer.Header.Revision
	s.newest.Store(answer.Header.Revision)
}

// Keeps the history since the last compaction.
func (s *apiServers) compact() {
	if s.compactTo > s.compacted {
		must(s.members[0].Compact(background, s.compactTo))
		s.compacted = s.compactTo
	}
	s.compactTo = s.newest.Load()
}

// Returns when every answer and every event has come. Latency counts from the start of a call.
func (s *apiServers) run(kind string, rate, seconds float64) {
	took := make([]float64, int(rate*seconds))
	var calls sync.WaitGroup
	began := time.Now()
	for n := range took {
		time.Sleep(time.Until(began.Add(time.Duration(float64(n) / rate * float64(time.Second)))))
		member, object := s.members[s.calls%len(s.members)], s.objects[s.calls%len(s.objects)]
		s.calls++
		calls.Add(1)
		go func(n int) {
			defer calls.Done()
			at := time.Now()
			if kind == "reads" {
				must(member.Get(background, string(object.Key)))
			} else {
				s.update(member, object)
			}
			took[n] = float64(time.Since(at).Microseconds())
			if kind != "reads" && n == len(took)/2 {
				s.compact()
			}
		}(n)
	}
	calls.Wait()
	s.events.Wait()
	sort.Float64s(took)
	fmt.Printf(`{"total":%d,"latency_us":{"p50":%f,"p99":%f}}`+"\n", len(took), took[len(took)/2], took[len(took)*99/100])
}

func main() {
	s := apiServers{hasPods: os.Args[1] == "pods"}
	s.connect(os.Args[2], os.Args[3:])
	for _, member := range s.members {
		s.listAndWatch(member)
	}
	rand.Shuffle(len(s.objects), func(a, b int) { s.objects[a], s.objects[b] = s.objects[b], s.objects[a] })
	fmt.Println("{}")
	for {
		var kind string
		var rate, seconds float64
		if _, err := fmt.Scan(&kind, &rate, &seconds); err != nil {
			return
		}
		s.run(kind, rate, seconds)
	}
}
