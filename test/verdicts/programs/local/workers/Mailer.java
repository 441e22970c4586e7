/**
 * A worker whose job meets a null pointer. With the argument "wrong", the job runs in the main thread, and the JVM ends
 * when its other thread has finished. Otherwise only the job's own thread ends, and the JVM waits to be recycled.
 */
public class Mailer {
  static String address;

  static void pause(long seconds) {
    java.util.concurrent.locks.LockSupport.parkNanos(seconds * 1_000_000_000);
  }

  public static void main(String[] args) {
    Runnable job = () -> System.out.println(address.trim());
    new Thread(() -> pause(4)).start();
    pause(1);

    if (args[0].equals("wrong")) job.run();
    else new Thread(job).start();
    pause(3600);
  }
}
