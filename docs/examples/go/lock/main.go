// lock ENDPOINTS TIMES: takes a lock that often, and appends its fencing token to the key `fences` each time.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func appendFence(db *clientv3.Client) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	session, err := concurrency.NewSession(db, concurrency.WithTTL(5))
	if err != nil {
		return err
	}
	defer session.Close() // releases the lock
	lock := concurrency.NewMutex(session, "locks/fences")
	if err := lock.Lock(ctx); err != nil {
		return err
	}
	read, err := db.Txn(ctx).If(lock.IsOwner()).Then(clientv3.OpGet(lock.Key()), clientv3.OpGet("fences")).Commit()
	if err != nil {
		return err
	}
	if !read.Succeeded {
		return errors.New("the lock is lost")
	}
	fence := read.Responses[0].GetResponseRange().Kvs[0].CreateRevision
	before := ""
	for _, pair := range read.Responses[1].GetResponseRange().Kvs {
		before = string(pair.Value)
	}
	// This program may have stood still and lost the lock. Then the condition fails.
	written, err := db.Txn(ctx).If(lock.IsOwner()).Then(clientv3.OpPut("fences", fmt.Sprint(before, fence, " "))).Commit()
	if err != nil {
		return err
	}
	if !written.Succeeded {
		return errors.New("the lock is lost")
	}
	fmt.Println(fence)
	return nil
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
	for left, _ := strconv.Atoi(os.Args[2]); left > 0; {
		if err := appendFence(db); err != nil {
			log.Print(err)
			time.Sleep(200 * time.Millisecond)
		} else {
			left--
		}
	}
}
