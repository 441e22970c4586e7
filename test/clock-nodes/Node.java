// One node with registers: GET /put/KEY/VALUE and /get/KEY. It ends if a timed wait is short.
import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.util.HashMap;

public class Node {
  public static void main(String[] args) throws Exception {
    var values = new HashMap<String, String>();
    var server = HttpServer.create(new InetSocketAddress(args[0], Integer.parseInt(args[1])), 64);
    server.createContext("/", exchange -> {
      var words = exchange.getRequestURI().getRawPath().split("/");
      if (words[1].equals("put")) values.put(words[2], words[3]);
      var answer = (words[1].equals("get") ? values.getOrDefault(words[2], "null") : "null").getBytes();
      exchange.sendResponseHeaders(200, answer.length);
      exchange.getResponseBody().write(answer);
      exchange.close();
    });
    server.start();
    var lock = new Object();
    // A single wait may end early, but not ten in a row.
    for (int early = 0; early < 10; ) {
      long began = System.nanoTime();
      synchronized (lock) {
        lock.wait(100);
      }
      early = System.nanoTime() - began < 90_000_000 ? early + 1 : 0;
    }
    System.exit(3);
  }
}
