// Draws with etcd's Go client and its default options: the version of a key's previous value is the number.
// It records no document.
package main

import (
	"context"

	"folio-numbers/bench/load"
	"go.etcd.io/etcd/clientv3"
)

func main() {
	load.Main(func(addresses []string) (load.Draw, error) {
		client, err := clientv3.New(clientv3.Config{Endpoints: addresses})
		return func(ctx context.Context, counter, _ string) error {
			_, err := client.Put(ctx, counter, "x", clientv3.WithPrevKV())
			return err
		}, err
	})
}
