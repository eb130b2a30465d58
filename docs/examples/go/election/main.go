// election ENDPOINTS NAME: one of the programs that run leads.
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

func campaign(db *clientv3.Client, name string) error {
	session, err := concurrency.NewSession(db, concurrency.WithTTL(5))
	if err != nil {
		return err
	}
	defer session.Close()
	ctx := context.Background()
	election := concurrency.NewElection(session, "elections/web")
	if err := election.Campaign(ctx, name); err != nil {
		return err
	}
	// Campaign also returns if the session ended during the wait. Proclaim then fails.
	if err := election.Proclaim(ctx, name); err != nil {
		return err
	}
	fmt.Println(name, "leads")
	<-session.Done() // a leader does its work until then
	fmt.Println(name, "no longer leads")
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
	for {
		log.Print(campaign(db, os.Args[2]))
		time.Sleep(200 * time.Millisecond)
	}
}
