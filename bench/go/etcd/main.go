// Draws with etcd's Go client and its default options: the version of a key's previous value is the number.
// One transaction counts and records the document, as drawTransaction in ../../systems/etcd.ts does.
package main

import (
	"context"

	"folio-numbers/bench/load"
	"go.etcd.io/etcd/clientv3"
)

func main() {
	load.Main(func(addresses []string) (load.Draw, error) {
		client, err := clientv3.New(clientv3.Config{Endpoints: addresses})
		return func(ctx context.Context, counter, document string) error {
			increment := clientv3.OpPut(counter, "", clientv3.WithPrevKV())
			if document == "" {
				_, err := client.Do(ctx, increment)
				return err
			}
			key := counter + "/" + document
			isNew := clientv3.Compare(clientv3.Version(key), "=", 0)
			_, err := client.Txn(ctx).If(isNew).Then(increment, clientv3.OpPut(key, "")).Else(clientv3.OpGet(key)).Commit()
			return err
		}, err
	})
}
