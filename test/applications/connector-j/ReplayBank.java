// A client for the workload `bank` on `--system galera`, with the transaction replay of MariaDB Connector/J.
//
// A transfer is one transaction of three statements. The driver survives one broken connection in it, but after a second
// one it commits the transfer without its beginning. The accounts are so full that no transfer needs to check them.
import java.sql.*;
import java.util.*;
import java.util.regex.*;

public class ReplayBank {
  static final String DESCRIPTION = """
      {"functions":["setup","transfer","balances"],"workload":{"name":"bank","options":{"opening":100000}}}""";

  static String request;
  static String url;
  static Connection database;

  static String find(String pattern) {
    var matcher = Pattern.compile(pattern).matcher(request);
    matcher.find();
    return matcher.group(1);
  }

  static String field(String name) {
    return find("\"" + name + "\":\"?([^\",}]*)");
  }

  static String transfer(Statement statement) throws SQLException {
    var amount = field("amount");
    for (var row : List.of(field("from") + ", -" + amount, field("to") + ", " + amount, "0, 0"))
      statement.execute("insert into entry (bank, id, delta) values ('" + field("key") + "', " + row + ")");
    return "true";
  }

  static String balances(Statement statement) throws SQLException {
    var balances = new int[Integer.parseInt(field("accounts"))];
    Arrays.fill(balances, Integer.parseInt(field("opening")));

    var rows = statement.executeQuery("select id, sum(delta) from entry where bank = '" + field("key") + "' group by id");
    while (rows.next()) balances[rows.getInt(1)] += rows.getInt(2);
    return Arrays.toString(balances);
  }

  static String perform(String function) throws SQLException {
    if (function.equals("describe")) return DESCRIPTION;
    if (function.equals("open")) {
      var ofNode = "\"" + field("node") + "\":";
      var address = find(ofNode + "\"([^\"]*)") + ":" + find(ofNode + "(\\d+)");
      url = "jdbc:mariadb:sequential://" + address + "/minos?sslMode=disable&transactionReplay=true&retriesAllDown=3";
    }
    if (database == null) {
      database = DriverManager.getConnection(url, "minos", System.getenv("MINOS_PASSWORD"));
      database.setAutoCommit(false);
    }

    var statement = database.createStatement();
    if (function.equals("setup"))
      statement.execute("create table if not exists entry (n serial primary key, bank varchar(60), id int, delta int)");
    var output = switch (function) {
      case "transfer" -> transfer(statement);
      case "balances" -> balances(statement);
      default -> "null";
    };
    database.commit();
    return output;
  }

  static String answer() {
    try {
      return "\"ok\":" + perform(field("f"));
    } catch (SQLException error) {
      try {
        if (database != null) database.close();
      } catch (SQLException alreadyBroken) {
        // The server rolls the transaction back in either case.
      }
      database = null;
      return "\"info\":\"" + error.getSQLState() + "\"";
    }
  }

  public static void main(String[] args) {
    // The driver would log to standard output, which belongs to the answers.
    System.setProperty("mariadb.logging.disable", "true");

    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      request = lines.nextLine();
      System.out.println("{\"id\":" + field("id") + "," + answer() + "}");
    }
  }
}
