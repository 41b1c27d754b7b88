// Package load calls one system from many goroutines. Each waits for its answer before it calls again.
package load

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"sort"
	"strings"
	"sync"
	"time"
)

// Draw takes the next number of a counter, for a document unless that is empty.
type Draw func(ctx context.Context, counter, document string) error

// Main measures the client that connect makes, and prints a LoadOutcome of ../../load.ts.
func Main(connect func(addresses []string) (Draw, error)) {
	addresses := flag.String("addresses", "", "of all nodes, separated by commas")
	counter := flag.String("counter", "BENCH", "the counter to draw from")
	callers := flag.Int("callers", 1, "goroutines that share the client")
	duration := flag.Duration("duration", time.Second, "how long they draw")
	documents := flag.Bool("documents", true, "give each draw a new, random document")
	flag.Parse()
	draw, err := connect(strings.Split(*addresses, ","))
	if err != nil {
		log.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), *duration+15*time.Second)
	defer cancel()

	var (
		running sync.WaitGroup
		lock    sync.Mutex
		waits   []time.Duration
		failed  int
	)
	began := time.Now()
	for caller := 0; caller < *callers; caller++ {
		running.Add(1)
		seed := int64(caller)
		go func() {
			defer running.Done()
			random := rand.New(rand.NewSource(began.UnixNano() + seed))
			for sent := time.Now(); sent.Sub(began) < *duration; sent = time.Now() {
				document := ""
				if *documents {
					document = fmt.Sprintf("%016x-%019x", random.Uint64(), random.Uint64())
				}
				err := draw(ctx, *counter, document)
				wait := time.Since(sent)
				lock.Lock()
				if err == nil {
					waits = append(waits, wait)
				} else {
					failed++
				}
				lock.Unlock()
			}
		}()
	}
	running.Wait()
	report(waits, failed, time.Since(began))
}

func report(waits []time.Duration, failed int, took time.Duration) {
	if len(waits) == 0 {
		log.Fatalf("all %d calls failed", failed)
	}
	sort.Slice(waits, func(one, other int) bool { return waits[one] < waits[other] })
	ms := func(percentile int) float64 { return waits[(len(waits)-1)*percentile/100].Seconds() * 1000 }
	err := json.NewEncoder(os.Stdout).Encode(map[string]any{
		"acknowledged": len(waits),
		"failed":       failed,
		"unknownMax":   failed,
		"seconds":      took.Seconds(),
		"latencyMs":    map[string]float64{"p50": ms(50), "p95": ms(95), "p99": ms(99), "max": ms(100)},
	})
	if err != nil {
		log.Fatal(err)
	}
}
