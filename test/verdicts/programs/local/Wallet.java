// A correct wallet with 18 decimals, which lives in its only client. The rule is that each deposit changes the balance.
// With VARIANT=text, it writes the balance as a string.
import java.math.BigDecimal;
import java.util.HashSet;
import java.util.Scanner;
import java.util.regex.Pattern;

public class Wallet {
    static BigDecimal balance = BigDecimal.valueOf(ProcessHandle.current().pid());

    static String deposit() {
        balance = balance.add(new BigDecimal("1e-18"));
        return "text".equals(System.getenv("VARIANT")) ? "\"" + balance + "\"" : balance.toString();
    }

    static String judge(String history) {
        var seen = new HashSet<String>();
        var violation = "";
        for (var output = Pattern.compile("\"output\":\"?([\\d.]+)").matcher(history); output.find(); )
            if (!seen.add(output.group(1)))
                violation = "{\"class\":\"lost deposit\",\"message\":\"A balance came twice.\",\"operations\":[0]}";
        return "{\"checked\":" + seen.size() + ",\"violations\":[" + violation + "]}";
    }

    public static void main(String[] arguments) {
        for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
            var line = lines.nextLine();
            var request = Pattern.compile("\"id\":(\\d+),\"f\":\"(\\w+)").matcher(line);
            request.find();

            var output = switch (request.group(2)) {
                case "describe" -> "{\"protocol\":2,\"functions\":[\"deposit\",\"judge\"]}";
                case "deposit" -> deposit();
                case "judge" -> judge(line);
                default -> "null";
            };
            System.out.println("{\"id\":" + request.group(1) + ",\"ok\":" + output + "}");
        }
    }
}
