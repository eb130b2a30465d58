// discovery ENDPOINTS ADDRESS: registers an instance of a service, and prints all instances after each change.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const instances = "services/web/"

func register(db *clientv3.Client, address string) error {
	session, err := concurrency.NewSession(db, concurrency.WithTTL(5)) // the key goes five seconds after this program
	if err != nil {
		return err
	}
	defer session.Close()
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(context.Background()))
	defer cancel()
	put, err := db.Put(ctx, instances+address, address, clientv3.WithLease(session.Lease()))
	if err != nil {
		return err
	}
	changes := db.Watch(ctx, instances, clientv3.WithPrefix(), clientv3.WithRev(put.Header.Revision+1))
	for {
		all, err := db.Get(ctx, instances, clientv3.WithPrefix())
		if err != nil {
			return err
		}
		for _, pair := range all.Kvs {
			fmt.Print(string(pair.Value), " ")
		}
		fmt.Println()
		select {
		case news, open := <-changes:
			if !open || news.Err() != nil {
				return news.Err()
			}
		case <-time.After(10 * time.Second): // after a restore, the watch may stay silent
		case <-session.Done():
			return nil
		}
	}
}

func main() {
	db, err := clientv3.New(clientv3.Config{
		Endpoints:            strings.Split(os.Args[1], ","),
		DialKeepAliveTime:    10 * time.Second, // or it would never leave a frozen member
		DialKeepAliveTimeout: 3 * time.Second,
	})
	if err != nil {
		log.Fatal(err)
	}
	for {
		log.Print(register(db, os.Args[2]))
		time.Sleep(200 * time.Millisecond)
	}
}
