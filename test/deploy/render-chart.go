// Renders templates as Helm does: by Go's own text/template. Of what Helm adds to it the chart uses sha256sum alone.
// Values and Release come as JSON on stdin, the files of the templates as parameters.
package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"text/template"
)

func main() {
	var given map[string]interface{}
	if err := json.NewDecoder(os.Stdin).Decode(&given); err != nil {
		fail(err)
	}
	functions := template.FuncMap{"sha256sum": func(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }}
	for _, file := range os.Args[1:] {
		text, err := os.ReadFile(file)
		if err != nil {
			fail(err)
		}
		parsed, err := template.New(file).Funcs(functions).Option("missingkey=error").Parse(string(text))
		if err != nil {
			fail(err)
		}
		fmt.Println("---")
		if err := parsed.Execute(os.Stdout, given); err != nil {
			fail(err)
		}
	}
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}
