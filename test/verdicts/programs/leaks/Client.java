import java.io.FileInputStream;
import java.util.Properties;
import java.util.Scanner;

/** Fails each write with a long error that repeats its made-up password, so that a shortened quote cuts one. */
public class Client {
  public static void main(String[] arguments) throws Exception {
    Properties properties = new Properties();
    properties.load(new FileInputStream("resources/client.properties"));
    String error = ("no login with " + properties.getProperty("db.password") + " at the db, ").repeat(3)
        + (properties.getProperty("db.password") + " ").repeat(4);

    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      String request = input.nextLine();
      String id = request.replaceAll(".*\"id\": ?(\\d+).*", "$1");
      boolean isWrite = request.matches(".*\"f\": ?\"(put|cas)\".*");
      String output = request.contains("describe") ? "{}" : "null";
      if (isWrite) new IllegalStateException(error).printStackTrace();
      System.out.println("{\"id\":" + id + (isWrite ? ",\"fail\":\"" + error + "\"}" : ",\"ok\":" + output + "}"));
    }
  }
}
