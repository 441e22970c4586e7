import java.nio.channels.Selector;
import java.util.concurrent.locks.LockSupport;

public class Waits {
  static final int SPAN_MS = 900;

  public static void main(String[] arguments) throws Exception {
    Selector selector = Selector.open();
    System.out.println(System.currentTimeMillis() / 1000);
    Thread.sleep(SPAN_MS);
    System.out.println("sleep");
    synchronized (Waits.class) {
      Waits.class.wait(SPAN_MS);
    }
    System.out.println("wait");
    selector.select(SPAN_MS);
    System.out.println("select");
    LockSupport.parkNanos(SPAN_MS * 1_000_000L);
    System.out.println("parkNanos");
    LockSupport.parkUntil(System.currentTimeMillis() + SPAN_MS);
    System.out.println("parkUntil by the time of day");
  }
}
