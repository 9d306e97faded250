// Render keeps a file equal to what a template makes of gossip's values, and runs a command after
// each change of that file. docs/how-to/nginx.md shows it at work.
//
//	render -dir D -prefix conf/ -alive svc/ -template FILE -out FILE [COMMAND [ARGUMENT]...]
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sort"
	"strings"
	"text/template"
	"time"

	"example.org/gossip-go/gossip"
)

const (
	quiet   = 300 * time.Millisecond // A burst ends after this long without a change,
	longest = 5 * time.Second        // and at the latest after this long.
	again   = 5 * time.Second        // After a failure.
)

// Values is what a template gets as its dot: the newest value of each key.
type Values map[string]string

// Get returns the value of a key. If there is none, it returns the fallback, or fails without one.
func (v Values) Get(key string, fallback ...string) (string, error) {
	if value, ok := v[key]; ok {
		return value, nil
	}
	if len(fallback) == 0 {
		return "", fmt.Errorf("the key %q has no value under the given prefixes", key)
	}
	return fallback[0], nil
}

// List returns the values under a prefix that match a pattern as a whole, sorted by key. It logs
// the others, so one bad entry does not stop all changes.
func (v Values) List(prefix, pattern string) (list []string, err error) {
	var keys []string
	for key := range v {
		if strings.HasPrefix(key, prefix) {
			keys = append(keys, key)
		}
	}
	sort.Strings(keys)
	whole, err := wholly(pattern)
	for i := 0; i < len(keys) && err == nil; i++ {
		if whole.MatchString(v[keys[i]]) {
			list = append(list, v[keys[i]])
		} else {
			log.Printf("%q is left out, because its value does not match %s", keys[i], pattern)
		}
	}
	return list, err
}

func wholly(pattern string) (*regexp.Regexp, error) { return regexp.Compile(`\A(?:` + pattern + `)\z`) }

var functions = template.FuncMap{
	"fail": func(why string) (string, error) { return "", errors.New(why) },
	"check": func(pattern, value string) (string, error) {
		whole, err := wholly(pattern)
		if err == nil && !whole.MatchString(value) {
			err = fmt.Errorf("%.80q does not match %s", value, pattern)
		}
		return value, err
	},
}

func render(form *template.Template, views []*gossip.View) ([]byte, error) {
	values := Values{}
	for _, view := range views {
		if err := view.Err(); err != nil {
			return nil, err
		}
		for key, all := range view.All() {
			values[key] = string(all[0].Data)
		}
	}
	var text bytes.Buffer
	err := form.Execute(&text, values)
	return text.Bytes(), err
}

// replace gives a file new content in one step, and keeps its mode.
func replace(path string, content []byte) error {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	mode := os.FileMode(0o644)
	if old, err := os.Stat(path); err == nil {
		mode = old.Mode().Perm()
	}
	file, err := os.CreateTemp(filepath.Dir(path), ".render-*")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	_, err = file.Write(content)
	for _, failure := range []error{err, file.Chmod(mode), file.Sync(), file.Close()} {
		if failure != nil {
			return failure
		}
	}
	return os.Rename(file.Name(), path)
}

// markOf names a file that says that the command is still due, also if this program has ended.
func markOf(path string) string {
	return filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".due")
}

// install replaces the file if its content differs.
func install(path string, content []byte) error {
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, content) {
		return nil
	}
	err := os.WriteFile(markOf(path), nil, 0o600)
	if err == nil {
		err = replace(path, content)
	}
	if err == nil {
		log.Printf("%s has changed", path)
	}
	return err
}

func runIfDue(path string, command []string) error {
	if _, err := os.Stat(markOf(path)); err != nil {
		return nil
	}
	if len(command) > 0 {
		run := exec.Command(command[0], command[1:]...)
		run.Stdout, run.Stderr = os.Stdout, os.Stderr
		if err := run.Run(); err != nil {
			return fmt.Errorf("%s fails, and will run again: %w", command[0], err)
		}
	}
	return os.Remove(markOf(path))
}

// open waits for a view as long as that takes, and signals each of its changes.
func open(node *gossip.Client, options gossip.ViewOptions, changes chan<- bool) *gossip.View {
	options.Waiting = func(why error) { log.Printf("waiting for the values under %q: %v", options.Prefix, why) }
	slow := time.AfterFunc(again, func() { options.Waiting(errors.New("they are not all here yet")) })
	view, err := node.OpenView(context.Background(), options)
	if slow.Stop(); err != nil {
		log.Fatalf("cannot read the values under %q: %v", options.Prefix, err)
	}
	go func(changed <-chan struct{}) {
		for {
			<-changed
			changed = view.Changed()
			changes <- true
		}
	}(view.Changed())
	return view
}

// living returns the keys that are there only while their writers are up.
func living(views []*gossip.View, wanted []gossip.ViewOptions) map[string]bool {
	keys := map[string]bool{}
	for i, view := range views {
		for key := range view.All() {
			if wanted[i].Alive {
				keys[key] = true
			}
		}
	}
	return keys
}

func hasLost(before, now map[string]bool) bool {
	for key := range before {
		if !now[key] {
			return true
		}
	}
	return false
}

func awaitQuiet(changes <-chan bool, quiet, longest time.Duration) {
	for end := time.Now().Add(longest); time.Now().Before(end); {
		select {
		case <-changes:
		case <-time.After(quiet):
			return
		}
	}
}

func main() {
	var wanted []gossip.ViewOptions
	want := func(alive bool) func(string) error {
		return func(prefix string) error {
			for _, other := range wanted {
				if strings.HasPrefix(prefix, other.Prefix) || strings.HasPrefix(other.Prefix, prefix) {
					return fmt.Errorf("it overlaps %q", other.Prefix)
				}
			}
			wanted = append(wanted, gossip.ViewOptions{Prefix: prefix, Alive: alive})
			return nil
		}
	}
	where := flag.String("dir", os.Getenv("GOSSIP_DIR"), "the node's `directory`, or its URL")
	source := flag.String("template", "", "a `file` for Go's text/template")
	out := flag.String("out", "", "the `file` to write")
	settle := flag.Duration("settle", 10*time.Second, "after a node has gone down, wait until nothing has changed for so long")
	flag.Func("prefix", "read the values under this `prefix`; may be repeated", want(false))
	flag.Func("alive", "the same, but leave out the values of nodes that are down", want(true))
	flag.Parse()
	log.SetFlags(0)
	log.SetPrefix("render: ")
	if *where == "" || *source == "" || *out == "" || len(wanted) == 0 {
		log.Print("give -dir, -template, -out, and at least one -prefix or -alive; a command may follow")
		os.Exit(2)
	}
	form, err := template.New(filepath.Base(*source)).Funcs(functions).Option("missingkey=error").ParseFiles(*source)
	if err != nil {
		log.Fatal(err)
	}

	node, changes, told := gossip.New(*where), make(chan bool), ""
	var views []*gossip.View
	for _, options := range wanted {
		views = append(views, open(node, options, changes))
	}
	var installed map[string]bool
	for {
		// A machine that is cut off loses the others one by one. It must not install each step.
		if hasLost(installed, living(views, wanted)) {
			awaitQuiet(changes, *settle, 6**settle)
		}
		keys := living(views, wanted)
		content, err := render(form, views)
		if err == nil {
			err = install(*out, content)
		}
		if err == nil {
			installed = keys
		} else if err.Error() != told {
			log.Printf("%s stays as it is: %v", *out, err)
		}
		told = fmt.Sprint(err)
		if failure := runIfDue(*out, flag.Args()); failure != nil {
			log.Print(failure)
		}
		var retry <-chan time.Time
		var onDisk *os.PathError
		if _, due := os.Stat(markOf(*out)); due == nil || errors.As(err, &onDisk) {
			retry = time.After(again)
		}
		select {
		case <-changes:
			awaitQuiet(changes, quiet, longest)
		case <-retry:
		}
	}
}
