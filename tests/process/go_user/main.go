// What a user's program does with examples/go/gossip. go_example.py runs it.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.org/gossip-go/gossip"
)

func must(err error) {
	for _, kind := range []error{gossip.ErrUnconfirmed, gossip.ErrMaybeWritten, gossip.ErrPermission, gossip.ErrTooOld, context.DeadlineExceeded} {
		if errors.Is(err, kind) {
			log.Fatalf("is %q: %v", kind, err)
		}
	}
	if err != nil {
		log.Fatal(err)
	}
}

func increment(values []gossip.Value) ([]byte, error) {
	count := 0
	if len(values) > 0 {
		count, _ = strconv.Atoi(string(values[0].Data))
	}
	return []byte(strconv.Itoa(count + 1)), nil
}

func count(ctx context.Context, node *gossip.Client, clients, times int) {
	var all sync.WaitGroup
	for ; clients > 0; clients-- {
		all.Add(1)
		go func() {
			defer all.Done()
			for i := 0; i < times; i++ {
				must(node.Update(ctx, "flag/count", increment))
			}
		}()
	}
	all.Wait()
}

// Each value goes through a put, an update, a get and a view.
func values(ctx context.Context, node *gossip.Client, largest int) {
	const key = "flag/a b+%41&#?é"
	for _, data := range [][]byte{{}, []byte("é\x00\n"), {0xff, 0}, bytes.Repeat([]byte{1}, largest), bytes.Repeat([]byte{0xff}, largest)} {
		must(node.Put(ctx, key, data))
		must(node.Update(ctx, key, func(old []gossip.Value) ([]byte, error) { return old[0].Data, nil }))
		got, err := node.Get(ctx, key)
		must(err)
		view, err := node.OpenView(ctx, gossip.ViewOptions{Prefix: "flag/"})
		must(err)
		view.Close()
		if !bytes.Equal(got[0].Data, data) || !bytes.Equal(view.Get(key)[0].Data, data) {
			log.Fatalf("a value of %d bytes has changed", len(data))
		}
	}
	must(node.Delete(ctx, key))
	if _, err := node.Get(ctx, key); !errors.Is(err, gossip.ErrNotFound) {
		log.Fatal("after a delete: ", err)
	}
}

func texts(values []gossip.Value) (all []string) {
	for _, value := range values {
		all = append(all, string(value.Data))
	}
	return all
}

// Prints a line at each change.
func follow(ctx context.Context, node *gossip.Client, alive bool) {
	view, err := node.OpenView(ctx, gossip.ViewOptions{Alive: alive})
	must(err)
	for {
		changed, all := view.Changed(), map[string][]string{}
		for key, values := range view.All() {
			all[key] = texts(values)
		}
		must(json.NewEncoder(os.Stdout).Encode([]any{all, fmt.Sprint(view.Err())}))
		<-changed
	}
}

func main() {
	node, words := gossip.New(os.Args[1]), os.Args[2:]
	number := func(i int) int { n, _ := strconv.Atoi(words[i]); return n }
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(number(0))*time.Millisecond)
	defer cancel()
	switch words[1] {
	case "count":
		count(ctx, node, number(2), number(3))
	case "values":
		values(ctx, node, number(2))
	case "copies":
		node.ReceivedBy = number(2)
		count(ctx, node, 1, 1)
		must(node.Put(ctx, "flag/k", nil))
		must(node.Delete(ctx, "flag/k"))
	case "get":
		got, err := node.Get(ctx, words[2])
		must(err)
		fmt.Println(strings.Join(texts(got), " "))
	case "view", "alive":
		node.Silence = time.Duration(number(2)) * time.Millisecond
		follow(ctx, node, words[1] == "alive")
	}
}
