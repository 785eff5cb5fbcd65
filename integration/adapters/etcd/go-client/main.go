// Command go-client is a program of a fleet in Go, with etcd's own client.
//
//	go-client ETCD add FOLDER ADDRESS   registers an address below a folder
//	go-client ETCD call TARGET          dials the target with etcd's resolver, and keeps printing
//	                                    the servers that respond to twelve calls
package main

import (
	"context"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/naming/endpoints"
	"go.etcd.io/etcd/client/v3/naming/resolver"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	client := must(etcd.NewFromURL(os.Args[1]))
	defer client.Close()
	if os.Args[2] == "add" {
		folder, address := os.Args[3], os.Args[4]
		manager := must(endpoints.NewManager(client, folder))
		must(0, manager.AddEndpoint(context.Background(), folder+"/"+address, endpoints.Endpoint{Addr: address}))
		return
	}
	connection := must(grpc.NewClient(os.Args[3],
		grpc.WithResolvers(must(resolver.NewBuilder(client))),
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultServiceConfig(`{"loadBalancingConfig":[{"round_robin":{}}]}`)))
	for range time.Tick(50 * time.Millisecond) {
		names := map[string]bool{}
		for range 12 {
			names[call(connection)] = true
		}
		fmt.Println(strings.Join(slices.Sorted(maps.Keys(names)), " "))
	}
}

func call(connection *grpc.ClientConn) string {
	limited, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	var name wrapperspb.StringValue
	if err := connection.Invoke(limited, "/test.Echo/Name", wrapperspb.String("name?"), &name); err != nil {
		return fmt.Sprintf("%q", err)
	}
	return name.Value
}
