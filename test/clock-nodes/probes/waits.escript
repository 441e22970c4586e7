#!/usr/bin/env escript
main(_) ->
    % Loading a module must not count as waiting.
    timer:sleep(1),
    io:format("~b~n", [os:system_time(second)]),
    timer:sleep(900),
    io:format("sleep~n"),
    receive after 900 -> io:format("receive~n") end.
