import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.NO_DUPES;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.raft.RaftHandle;
import org.jgroups.raft.StateMachine;
import org.jgroups.raft.util.Utils;

/**
 * A node that keeps registers in jgroups-raft. It writes with RaftHandle.set, and reads with RaftHandle.get, as the
 * library's own ReplicatedStateMachine does. Its arguments are NAME=VALUE.
 *
 * <p>A request is one line of fields with tabs between them: status, digest, get KEY, put KEY VALUE, or
 * cas KEY EXPECTED NEW. Keys and values are JSON. The answer is "ok" and a JSON value, or an error.
 */
public final class Registers {
  /** Frees the thread of a client that has long given up. */
  private static final int MAX_WAIT_S = 20;
  private static final int JOIN_RETRY_MS = 500;

  private final Machine machine = new Machine();
  private final JChannel channel;
  private final RaftHandle raft;

  /** The replicated state. Each command is the line of a request. */
  private static final class Machine implements StateMachine {
    private final Map<String, String> values = new TreeMap<>();
    /** How many puts and cas operations were applied. Replicas with the same count must have the same values. */
    private long writes = 0;

    @Override
    public synchronized byte[] apply(byte[] command, int offset, int length, boolean needsAnswer) {
      String[] fields = new String(command, offset, length, UTF_8).split("\t");
      return perform(fields).getBytes(UTF_8);
    }

    private String perform(String[] fields) {
      String key = fields[1];
      String found = values.getOrDefault(key, "null");
      if (fields[0].equals("get")) return found;

      writes += 1;
      if (fields[0].equals("put")) {
        values.put(key, fields[2]);
        return "null";
      }

      boolean isSwapped = values.replace(key, fields[2], fields[3]);
      String status = isSwapped ? "ok" : values.containsKey(key) ? "mismatch" : "not-found";
      return "{\"status\":\"" + status + "\",\"observed\":" + found + "}";
    }

    @Override
    public synchronized void writeContentTo(DataOutput snapshot) throws IOException {
      snapshot.writeLong(writes);
      snapshot.writeInt(values.size());
      for (var entry : values.entrySet()) {
        snapshot.writeUTF(entry.getKey());
        snapshot.writeUTF(entry.getValue());
      }
    }

    @Override
    public synchronized void readContentFrom(DataInput snapshot) throws IOException {
      writes = snapshot.readLong();
      values.clear();
      for (int left = snapshot.readInt(); left > 0; left--) values.put(snapshot.readUTF(), snapshot.readUTF());
    }

    /** This node's own copy, as a list of pairs of a key and its value. */
    synchronized String digest() {
      var pairs = new StringJoiner(",", "[", "]");
      values.forEach((key, value) -> pairs.add("[" + key + "," + value + "]"));
      return "{\"position\":" + writes + ",\"pairs\":" + pairs + "}";
    }
  }

  private Registers(Map<String, String> options) throws Exception {
    String name = options.get("name");
    var members = new TreeMap<String, InetSocketAddress>();
    for (String member : options.get("members").split(",")) {
      String[] nameHostAndPort = member.split("[@:]");
      members.put(nameHostAndPort[0], new InetSocketAddress(nameHostAndPort[1], Integer.parseInt(nameHostAndPort[2])));
    }

    // The node listens on its own port, and tells its peers the address of its proxy.
    TCP transport = new TCP();
    transport.setBindAddress(InetAddress.getByName(options.get("host")));
    transport.setBindPort(Integer.parseInt(options.get("peer")));
    transport.setPortRange(0);
    transport.setExternalAddr(members.get(name).getAddress());
    transport.setExternalPort(members.get(name).getPort());
    transport.tcpNodelay(true);

    // The time-outs are shorter than the defaults, with which a failed leader is noticed only after 40 s.
    channel = new JChannel(
        transport,
        new TCPPING().initialHosts(members.values()).portRange(0),
        new MERGE3().setMinInterval(300).setMaxInterval(1_000),
        new FD_ALL3().setTimeout(2_000).setInterval(400),
        new NAKACK2().useMcastXmit(false),
        new UNICAST3(),
        new STABLE(),
        new NO_DUPES(),
        new GMS().setJoinTimeout(1_000),
        new ELECTION(),
        new RAFT().members(members.keySet()).raftId(name).logDir(options.get("data")),
        new REDIRECT());
    channel.name(name);
    // The diagnostics would listen for multicasts, outside of the test's network.
    transport.getDiagnosticsHandler().setEnabled(false);
    raft = new RaftHandle(channel, machine);
  }

  private String answerTo(String line) throws Exception {
    if (line.equals("digest")) return "ok " + machine.digest();

    Address leader = raft.leader();
    if (line.equals("status")) {
      String leaderName = leader == null ? "null" : "\"" + Utils.extractRaftId(leader) + "\"";
      return "ok {\"leader\":" + leaderName + ",\"decidedIndex\":" + raft.commitIndex() + "}";
    }
    if (leader == null) return "refused: this node knows no leader";

    // A follower passes the command on to its leader.
    byte[] command = line.getBytes(UTF_8);
    byte[] answer = line.startsWith("get\t")
        ? raft.get(command, 0, command.length, MAX_WAIT_S, TimeUnit.SECONDS)
        : raft.set(command, 0, command.length, MAX_WAIT_S, TimeUnit.SECONDS);
    return "ok " + new String(answer, UTF_8);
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

  /** After a quick restart, NO_DUPES refuses a node until the others have noticed that its last process is gone. */
  private static Registers join(Map<String, String> options) throws Exception {
    while (true) {
      var node = new Registers(options);
      try {
        node.channel.connect("registers");
        return node;
      } catch (SecurityException refusal) {
        node.channel.close();
        Thread.sleep(JOIN_RETRY_MS);
      }
    }
  }

  public static void main(String[] arguments) throws Exception {
    var options = new HashMap<String, String>();
    for (String argument : arguments) {
      String[] nameAndValue = argument.split("=", 2);
      options.put(nameAndValue[0], nameAndValue[1]);
    }

    Registers node = join(options);
    node.listen(options.get("host"), options.get("client"));
    node.listen(options.get("host"), options.get("admin"));
  }
}
