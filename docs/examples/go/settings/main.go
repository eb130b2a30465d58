// settings ENDPOINTS: prints all keys below settings/, and again after each change.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"sort"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func show(settings map[string]string) {
	var lines []string
	for key, value := range settings {
		lines = append(lines, key+"="+value)
	}
	sort.Strings(lines)
	fmt.Println(strings.Join(lines, " "))
}

// awaitRestore returns when a restore has replaced the cluster. The client would resume its watch without an error.
func awaitRestore(ctx context.Context, db *clientv3.Client, last *clientv3.GetResponse) {
	for {
		time.Sleep(5 * time.Second)
		now, err := db.Get(ctx, "settings/")
		if err != nil || now.Header.ClusterId != last.Header.ClusterId || now.Header.Revision < last.Header.Revision {
			return
		}
		last = now
	}
}

// follow returns when changes may have been missed, for example after a compaction.
func follow(db *clientv3.Client) error {
	// A member without a leader ends the watch, instead of staying silent.
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(context.Background()))
	defer cancel()
	all, err := db.Get(ctx, "settings/", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	settings := map[string]string{}
	for _, pair := range all.Kvs {
		settings[string(pair.Key)] = string(pair.Value)
	}
	show(settings)
	go func() {
		awaitRestore(ctx, db, all)
		cancel()
	}()
	for news := range db.Watch(ctx, "settings/", clientv3.WithPrefix(), clientv3.WithRev(all.Header.Revision+1)) {
		if news.Err() != nil {
			return news.Err()
		}
		for _, change := range news.Events {
			if change.Type == clientv3.EventTypeDelete {
				delete(settings, string(change.Kv.Key))
			} else {
				settings[string(change.Kv.Key)] = string(change.Kv.Value)
			}
		}
		show(settings)
	}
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
		log.Print(follow(db))
		time.Sleep(200 * time.Millisecond)
	}
}
