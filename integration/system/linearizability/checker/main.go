// Checks histories for linearizability. Reads a JSON array of histories from the standard input, and prints a JSON
// array with one verdict for each.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// The operations on one key.
type history struct {
	Key        string
	Model      string
	Operations []operation
}

type operation struct {
	Method   string
	Value    string
	Expected string
	Amount   int
	CalledAt int64
	// Nil if the outcome is unknown. The operation then takes effect at any time after its call, or never.
	Response *response
}

// Each method sets the fields of its result.
type response struct {
	At        int64
	Value     string
	Values    []string
	Number    int
	IsRefused bool
}

type verdict struct {
	Key    string `json:"key"`
	Result string `json:"result"`
	// For a refused history, the index of the first response that the longest linearization does not explain.
	StuckAt *int `json:"stuckAt,omitempty"`
}

var results = map[porcupine.CheckResult]string{
	porcupine.Ok:      "linearizable",
	porcupine.Illegal: "refused",
	porcupine.Unknown: "timeout",
}

func main() {
	timeout := flag.Duration("timeout", time.Minute, "for each history")
	flag.Parse()
	if err := run(*timeout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(timeout time.Duration) error {
	var histories []history
	decoder := json.NewDecoder(os.Stdin)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&histories); err != nil {
		return err
	}
	verdicts := []verdict{}
	for _, each := range histories {
		found, err := check(each, timeout)
		if err != nil {
			return err
		}
		verdicts = append(verdicts, found)
	}
	return json.NewEncoder(os.Stdout).Encode(verdicts)
}

func check(h history, timeout time.Duration) (verdict, error) {
	model := models[h.Model]
	operations := make([]porcupine.Operation, len(h.Operations))
	for index, each := range h.Operations {
		if !slices.Contains(model.methods, each.Method) {
			return verdict{}, fmt.Errorf("%s: the model %q has no method %q", h.Key, h.Model, each.Method)
		}
		operations[index] = porcupine.Operation{Input: each, Call: each.CalledAt, Return: math.MaxInt64}
		if each.Response != nil {
			operations[index].Return = each.Response.At
		}
	}
	if h.Model == "list" {
		model.Model = guidedByReads(model.Model, h.Operations)
	}
	result, info := porcupine.CheckOperationsVerbose(model.Model, operations, timeout)
	found := verdict{Key: h.Key, Result: results[result]}
	if result == porcupine.Illegal {
		found.StuckAt = stuckAt(operations, info.PartialLinearizations()[0])
	}
	return found, nil
}

func stuckAt(operations []porcupine.Operation, linearizations [][]int) *int {
	var longest []int
	for _, each := range linearizations {
		if len(each) > len(longest) {
			longest = each
		}
	}
	var first *int
	for index, each := range operations {
		if !slices.Contains(longest, index) && (first == nil || each.Return < operations[*first].Return) {
			first = &index
		}
	}
	return first
}
