// crowd URL CA CLIENTS USERS: clients of etcd's Go library connect at once, log in, and put a key.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/pkg/transport"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	trust := must(transport.TLSInfo{TrustedCAFile: os.Args[2]}.ClientConfig())
	clients, users := must(strconv.Atoi(os.Args[3])), must(strconv.Atoi(os.Args[4]))
	var all sync.WaitGroup
	for n := 0; n < clients; n++ {
		all.Add(1)
		go func(user string) {
			defer all.Done()
			c := must(clientv3.New(clientv3.Config{
				Endpoints: os.Args[1:2], TLS: trust, Username: user, Password: "password", DialTimeout: 30 * time.Second,
			}))
			must(c.Put(context.Background(), "a", ""))
		}(fmt.Sprint("u", n%users))
	}
	all.Wait()
}
