// The source of an Erlang module that runs inside each node, and has three jobs:
// - It replaces epmd, Erlang's name server. epmd knows one port for each node, so the nodes could not dial each other
//   through separate proxies. It would also outlive a killed node.
// - It boots RabbitMQ, and skips some slow steps of that.
// - It answers on the admin port with the node's status, for which `rabbitmqctl` would start a new VM each time.
import { queueName } from "./client.js";

export const moduleName = "minos_node";

export const moduleSource = `-module(${moduleName}).
-export([boot/0, start_link/0, register_node/2, register_node/3, names/1,
         listen_port_please/2, port_please/2, address_please/3]).

boot() ->
    % Each minute RabbitMQ starts another VM, only so that this VM starts epmd. These flags keep it from doing that.
    os:putenv("ERL_FLAGS", "-start_epmd false -dist_listen false -nocookie +S 1"),
    % Whoever knows the cookie can run code in a node. So the secret cookie is set before the node accepts connections.
    Password = list_to_binary(os:getenv("MINOS_PASSWORD")),
    file:delete(".erlang.cookie"),
    ok = file:write_file(".erlang.cookie", Password),
    ok = file:change_mode(".erlang.cookie", 8#400),
    {ok, _} = net_kernel:start([list_to_atom(os:getenv("RABBITMQ_NODENAME")), shortnames]),
    ok = file:delete(".erlang.cookie"),
    application:set_env(rabbit, default_pass, Password, [{persistent, true}]),
    spawn(fun() ->
        {Ip, Port} = address("admin"),
        {ok, Listener} = gen_tcp:listen(Port, [{ip, Ip}, {reuseaddr, true}, {backlog, 1024}, {active, false}, {packet, line}]),
        serve(Listener)
    end),
    shorten_boot(),
    filelib:is_dir(os:getenv("RABBITMQ_MNESIA_BASE")) orelse await_turn(),
    rabbit:boot().

% New nodes join one after the other, so that each finds a complete cluster.
await_turn() ->
    application:load(rabbit),
    {ok, {Earlier, _}} = application:get_env(rabbit, cluster_nodes),
    case lists:all(fun(Node) -> rpc:call(Node, rabbit_boot_state, get, [], 5000) == ready end, Earlier) of
        true -> ok;
        false -> timer:sleep(200), await_turn()
    end.

% At its boot, RabbitMQ loads every module that a library lists, to look for boot steps. The libraries below have none,
% so their lists are removed; their modules still load on demand. Each load searches the code path from its start, so
% the most used libraries are moved to the front.
shorten_boot() ->
    [application:load({application, App, lists:keydelete(modules, 1, Keys)})
     || App <- [compiler, cuttlefish, inets, observer_cli, public_key, ssl, syntax_tools, tools, xmerl],
        {ok, [{_, _, Keys}]} <- [file:consult(code:where_is_file(lists:concat([App, ".app"])))]],
    code:add_pathsa([code:lib_dir(App) ++ "/ebin" || App <- [mnesia, ra, rabbit_common, kernel, stdlib, rabbit]]).

address(Name) ->
    [Host, Port] = string:split(os:getenv(lists:concat(["MINOS_ADDRESS_", Name])), ":"),
    {ok, Ip} = inet:getaddr(Host, inet),
    {Ip, list_to_integer(Port)}.

serve(Listener) ->
    case gen_tcp:accept(Listener) of
        {ok, Socket} -> gen_tcp:send(Socket, status()), spawn(fun() -> catch obey(Socket), gen_tcp:close(Socket) end);
        {error, _} -> ok
    end,
    serve(Listener).

% After the status, a caller with the password may name the queue's next leader.
obey(Socket) ->
    Order = gen_tcp:recv(Socket, 0, 1000),
    Password = os:getenv("MINOS_PASSWORD"),
    [Password, Next] = string:lexemes(element(2, Order), " \\n"),
    Queue = '%2F_${queueName}',
    ra:transfer_leadership({Queue, node()}, {Queue, list_to_existing_atom(Next)}).

status() ->
    Leader = case catch ra_leaderboard:lookup_leader('%2F_${queueName}') of
        {'%2F_${queueName}', Node} -> Node;
        _ -> none
    end,
    Stage = rabbit_boot_state:get(),
    case Stage /= ready andalso (catch awaits_peer()) of
        true -> "waiting none";
        _ -> io_lib:format("~s ~s", [Stage, Leader])
    end.

% After all nodes were down, a node loads its tables only when the node that stopped last is back. This says whether the
% node is waiting for that.
awaits_peer() ->
    is_pid(whereis(mnesia_late_loader)) andalso mnesia:system_info(is_running) == yes
        andalso mnesia:table_info(rabbit_durable_queue, where_to_read) == nowhere
        andalso mnesia:system_info(db_nodes) -- [node() | nodes()] /= [].

% The callbacks of -epmd_module.
start_link() -> ignore.
register_node(Name, Port) -> register_node(Name, Port, inet).
% A new "creation" number at each start keeps the process ids from before and after a restart apart.
register_node(_, _, _) -> {ok, 3 + rand:uniform(1 bsl 31)}.
names(_) -> {ok, []}.
listen_port_please(Name, _) -> {ok, element(2, address(Name))}.
port_please(Name, _) -> {port, element(2, address(Name)), 6}.
address_please(Name, _, _) -> {Ip, Port} = address(Name), {ok, Ip, Port, 6}.
`;

/** An expression for `-eval`. It compiles the module in `$HOME`, unless an earlier start did. */
export const bootExpression = [
  `ok = file:set_cwd(os:getenv("HOME"))`,
  `code:add_patha(code:lib_dir(compiler) ++ "/ebin")`,
  `case code:load_abs("${moduleName}") of {module, _} -> ok; _ -> {ok, _} = c:c(${moduleName}, [no_ssa_opt, no_copt, no_postopt]) end`,
  `${moduleName}:boot()`,
].join(", ");
