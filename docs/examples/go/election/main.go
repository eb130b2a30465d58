// election ENDPOINTS NAME: one of the programs that run leads.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// lead returns before the lease can end. Session.Done comes too late for that if this program is cut off.
func lead(session *concurrency.Session, name string) error {
	leads := false
	for renewed := time.Now(); time.Since(renewed) < 3800*time.Millisecond; {
		asked := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), 700*time.Millisecond)
		_, err := session.Client().KeepAliveOnce(ctx, session.Lease())
		cancel()
		if err == nil {
			renewed = asked
		}
		if err == nil && !leads {
			leads = true
			fmt.Println(name, "leads")
			defer fmt.Println(name, "no longer leads")
		}
		select {
		case <-session.Done():
			return errors.New("the lease has ended")
		case <-time.After(200 * time.Millisecond): // a leader does its work here
		}
	}
	return errors.New("the lease was not renewed in time")
}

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
	return lead(session, name)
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
