// unknown ENDPOINTS NAME TIMES: adds 1 to the key `counter` exactly that often, even if answers are lost.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// step reports whether all additions are done. After an error, the receipt shows whether the write took effect.
func step(db *clientv3.Client, receipt string, times int) (bool, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	read, err := db.Txn(ctx).Then(clientv3.OpGet("counter"), clientv3.OpGet(receipt)).Commit()
	if err != nil {
		return false, err
	}
	var numbers [2]int
	var revisions [2]int64
	for i, response := range read.Responses {
		for _, pair := range response.GetResponseRange().Kvs {
			numbers[i], _ = strconv.Atoi(string(pair.Value))
			revisions[i] = pair.ModRevision
		}
	}
	fmt.Println(numbers[1])
	if numbers[1] >= times {
		return true, nil
	}
	_, err = db.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision("counter"), "=", revisions[0])).Then(
		clientv3.OpPut("counter", strconv.Itoa(numbers[0]+1)),
		clientv3.OpPut(receipt, strconv.Itoa(numbers[1]+1))).Commit()
	return false, err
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
	times, _ := strconv.Atoi(os.Args[3])
	for done := false; !done; {
		if done, err = step(db, "receipts/"+os.Args[2], times); err != nil {
			log.Print(err)
			time.Sleep(200 * time.Millisecond)
		}
	}
}
