package main

import (
	"strings"

	"github.com/anishathalye/porcupine"
)

type model struct {
	porcupine.Model
	methods []string
}

var models = map[string]model{
	"register": newModel(register, "read", "write", "compareAndSet", "delete"),
	"list":     newModel(list, "read", "append"),
	"account":  newModel(account, "balance", "deposit", "withdraw"),
}

// A step returns whether the response is right in this state, and the next state. The first state is the zero value.
// An operation without a response is possible in each state.
func newModel[State comparable](step func(State, operation, response) (bool, State), methods ...string) model {
	return model{methods: methods, Model: porcupine.Model{
		Init: func() any { return *new(State) },
		Step: func(state, input, _ any) (bool, any) {
			call := input.(operation)
			if call.Response == nil {
				_, next := step(state.(State), call, response{})
				return true, next
			}
			return step(state.(State), call, *call.Response)
		},
	}}
}

// The empty string stands for no value. compareAndSet responds with the value that it has found.
func register(value string, call operation, got response) (bool, string) {
	switch {
	case call.Method == "write":
		return true, call.Value
	case call.Method == "delete":
		return true, ""
	case call.Method == "compareAndSet" && value == call.Expected:
		return got.Value == value, call.Value
	default:
		return got.Value == value, value
	}
}

// The entries are one string, because Porcupine compares states with ==.
type entries struct {
	joined string
	count  int
}

// append responds with the index of the new entry.
func list(state entries, call operation, got response) (bool, entries) {
	if call.Method == "read" {
		return len(got.Values) == state.count && strings.Join(got.Values, "\n") == state.joined, state
	}
	next := entries{call.Value, state.count + 1}
	if state.count > 0 {
		next.joined = state.joined + "\n" + call.Value
	}
	return got.Number == state.count, next
}

// Refuses an unconfirmed append at an index where a read saw another entry. Lists only grow, so that read would refuse
// it too, but only after the search has tried all orders of such appends.
func guidedByReads(plain porcupine.Model, operations []operation) porcupine.Model {
	var longest []string
	for _, each := range operations {
		if each.Method == "read" && each.Response != nil && len(each.Response.Values) > len(longest) {
			longest = each.Response.Values
		}
	}
	guided := plain
	guided.Step = func(state, input, output any) (bool, any) {
		call, index := input.(operation), state.(entries).count
		if call.Method == "append" && call.Response == nil && index < len(longest) && longest[index] != call.Value {
			return false, state
		}
		return plain.Step(state, input, output)
	}
	return guided
}

// Each method responds with the balance after it, except a withdrawal that is refused for insufficient funds.
func account(balance int, call operation, got response) (bool, int) {
	switch {
	case call.Method == "deposit":
		balance += call.Amount
	case call.Method == "withdraw" && call.Amount > balance:
		return got.IsRefused, balance
	case call.Method == "withdraw":
		balance -= call.Amount
	}
	return !got.IsRefused && got.Number == balance, balance
}
