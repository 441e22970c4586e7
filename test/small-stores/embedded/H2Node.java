// Registers in H2's MVStore, with the protocol and the arguments of ../store.py. Each write is committed and synced
// before its answer, and the node ends at any error that the store reports.
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import org.h2.mvstore.MVStore;

class H2Node {
    static MVStore store;
    static Map<String, String> registers;

    public static void main(String[] arguments) throws IOException {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> end(error));
        store = new MVStore.Builder().fileName(arguments[0] + "/data.mv").autoCommitDisabled().open();
        registers = store.openMap("registers");
        // What a killed process has left in the page cache must be durable before any client reads it.
        store.sync();
        Runtime.getRuntime().addShutdownHook(new Thread(H2Node::close));

        for (String address : arguments[1].split(",")) {
            String[] parts = address.split(":");
            var server = new ServerSocket(Integer.parseInt(parts[1]), 64, InetAddress.getByName(parts[0]));
            new Thread(() -> accept(server)).start();
        }
    }

    static synchronized void close() {
        store.close();
        Runtime.getRuntime().halt(0);
    }

    static void end(Throwable error) {
        error.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    static void accept(ServerSocket server) {
        try {
            while (true) {
                Socket socket = server.accept();
                new Thread(() -> serve(socket)).start();
            }
        } catch (IOException error) {
            end(error);
        }
    }

    static void serve(Socket socket) {
        try (socket) {
            socket.setTcpNoDelay(true);
            var input = new BufferedReader(new InputStreamReader(socket.getInputStream()));
            var line = new StringBuilder();
            // `readLine` would also return half a request, if its connection breaks.
            for (int next = input.read(); next >= 0; next = input.read()) {
                line.append((char) next);
                if (next != '\n') continue;

                String answer = perform(line.toString().strip().split(" ", 3));
                socket.getOutputStream().write(("ok " + answer + "\n").getBytes());
                line.setLength(0);
            }
        } catch (IOException error) {
            // The client has gone.
        }
    }

    static synchronized String perform(String[] words) {
        try {
            if (words[0].equals("get")) return registers.get(words[1]);
            if (words[0].equals("put")) {
                registers.put(words[1], words[2]);
                store.commit();
                store.sync();
            }
        } catch (RuntimeException error) {
            end(error);
        }
        return null;
    }
}
