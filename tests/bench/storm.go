// storm CLIENTS ADDRESS...: each client keeps a TLS connection to each address, and dials again when it ends.
package main

import (
	"crypto/tls"
	"io"
	"log"
	"math/rand"
	"net"
	"os"
	"strconv"
	"time"
)

func keep(address string) {
	// The clients share the processors with the servers, so they save the work of verifying them.
	config := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}}
	for {
		if c, err := tls.DialWithDialer(&net.Dialer{Timeout: 20 * time.Second}, "tcp", address, config); err == nil {
			io.WriteString(c, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00")
			io.Copy(io.Discard, c)
			c.Close()
		}
		time.Sleep(time.Duration(800+rand.Intn(400)) * time.Millisecond) // gRPC's first pause
	}
}

func main() {
	clients, err := strconv.Atoi(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	for n := 0; n < clients; n++ {
		for _, address := range os.Args[2:] {
			go keep(address)
		}
	}
	select {}
}
