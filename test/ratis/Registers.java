import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.TimeDuration;

/**
 * A node that keeps registers in Ratis, and reads them with the option LINEARIZABLE. Its arguments are NAME=VALUE.
 * A request is one line of fields with tabs between them: status, get KEY, put KEY VALUE, or cas KEY EXPECTED NEW.
 * Keys and values are JSON. The answer is "ok" and a JSON value, or an error.
 */
public final class Registers {
  private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(0, 1));
  /** Frees the thread of a client that has long given up. */
  private static final int MAX_WAIT_S = 20;

  private final RaftServer server;
  private final ClientId client = ClientId.randomId();
  private final AtomicLong lastCall = new AtomicLong();

  /** It takes no snapshots, so each start applies the whole log. */
  private static final class Machine extends BaseStateMachine {
    private final Map<String, String> values = new ConcurrentHashMap<>();

    @Override
    public CompletableFuture<Message> query(Message request) {
      return perform(request.getContent().toStringUtf8());
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
      var entry = transaction.getLogEntry();
      var answer = perform(entry.getStateMachineLogEntry().getLogData().toStringUtf8());
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      return answer;
    }

    private CompletableFuture<Message> perform(String request) {
      String[] fields = request.split("\t");
      String found = values.getOrDefault(fields[1], "null");
      String answer = switch (fields[0]) {
        case "get" -> found;
        case "put" -> {
          values.put(fields[1], fields[2]);
          yield "null";
        }
        default -> {
          boolean isSwapped = values.replace(fields[1], fields[2], fields[3]);
          String status = isSwapped ? "ok" : values.containsKey(fields[1]) ? "mismatch" : "not-found";
          yield "{\"status\":\"" + status + "\",\"observed\":" + found + "}";
        }
      };
      return CompletableFuture.completedFuture(Message.valueOf(answer));
    }
  }

  private Registers(Map<String, String> options) throws IOException {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(new File(options.get("data"), "ratis")));
    RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    // With the default of 150 to 300 ms, five Java processes on two cores elect without any fault.
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, TimeDuration.valueOf(1, TimeUnit.SECONDS));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, TimeDuration.valueOf(2, TimeUnit.SECONDS));
    GrpcConfigKeys.Server.setHost(properties, options.get("host"));
    GrpcConfigKeys.Server.setPort(properties, Integer.parseInt(options.get("peer")));
    var peers = new ArrayList<RaftPeer>();
    for (String member : options.get("members").split(",")) {
      String[] nameAndAddress = member.split("@");
      peers.add(RaftPeer.newBuilder().setId(nameAndAddress[0]).setAddress(nameAndAddress[1]).build());
    }
    server = RaftServer.newBuilder()
        .setServerId(RaftPeerId.valueOf(options.get("name")))
        .setGroup(RaftGroup.valueOf(GROUP, peers))
        .setProperties(properties)
        .setStateMachine(new Machine())
        .setOption(RaftStorage.StartupOption.RECOVER)
        .build();
  }

  /** Ratis' own client would repeat a request, and move to another node. So this hands it to the local server. */
  private String answerTo(String line) throws Exception {
    var state = server.getDivision(GROUP).getInfo();
    if (line.equals("status")) {
      RaftPeerId leader = state.getLeaderId();
      return leader == null ? "ok null" : "ok \"" + leader + "\"";
    }
    boolean isRead = line.startsWith("get\t");
    if (!isRead && !state.isLeader()) return "refused: this node does not lead";
    var request = RaftClientRequest.newBuilder()
        .setGroupId(GROUP)
        .setServerId(server.getId())
        .setClientId(client)
        .setCallId(lastCall.incrementAndGet())
        .setType(isRead ? RaftClientRequest.readRequestType() : RaftClientRequest.writeRequestType())
        .setMessage(Message.valueOf(line))
        .build();
    var reply = server.submitClientRequestAsync(request).get(MAX_WAIT_S, TimeUnit.SECONDS);
    if (!reply.isSuccess()) throw reply.getException();
    return "ok " + reply.getMessage().getContent().toStringUtf8();
  }

  private void serve(Socket socket) {
    try (socket) {
      socket.setTcpNoDelay(true);
      var lines = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        String answer;
        try {
          answer = answerTo(line);
        } catch (Exception error) {
          answer = (error.getCause() == null ? error : error.getCause()).getClass().getSimpleName();
        }
        socket.getOutputStream().write((answer + "\n").getBytes(UTF_8));
      }
    } catch (IOException error) {
      // The client has gone.
    }
  }

  private void listen(String host, String port) throws IOException {
    var listener = new ServerSocket(Integer.parseInt(port), 256, InetAddress.getByName(host));
    new Thread(() -> {
      try (listener) {
        while (true) {
          Socket socket = listener.accept();
          new Thread(() -> serve(socket)).start();
        }
      } catch (IOException error) {
        throw new IllegalStateException(error);
      }
    }).start();
  }

  public static void main(String[] arguments) throws IOException {
    var options = new ConcurrentHashMap<String, String>();
    for (String argument : arguments) options.put(argument.split("=", 2)[0], argument.split("=", 2)[1]);
    var node = new Registers(options);
    node.server.start();
    node.listen(options.get("host"), options.get("client"));
    node.listen(options.get("host"), options.get("admin"));
  }
}
