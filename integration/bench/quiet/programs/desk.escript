#!/usr/bin/env escript
%% Both nodes run this. For each line "<calls> <pause in ms>", a node calls the gen_server of the node `called`, and
%% prints the times in microseconds. It ends with its input.
-module(desk).
-mode(compile).
-export([main/1, init/1, handle_call/3]).

main(_) ->
    {ok, _} = gen_server:start({local, desk}, ?MODULE, [], []),
    turns().

init([]) -> {ok, none}.

handle_call({place, #{id := Id}}, _From, State) -> {reply, Id, State}.

turns() ->
    case io:fread("", "~d ~d") of
        {ok, [Calls, PauseMs]} ->
            io:format("~w~n", [[time_call(Id, PauseMs) || Id <- lists:seq(1, Calls)]]),
            turns();
        eof ->
            ok
    end.

time_call(Id, PauseMs) ->
    timer:sleep(PauseMs),
    Order = #{id => Id, customer => <<"customer-0123456789">>, note => <<"leave it at the door, please">>,
              amount => 12.5, express => true},
    {Micros, Id} = timer:tc(gen_server, call, [{desk, 'called@127.0.0.1'}, {place, Order}]),
    Micros.
