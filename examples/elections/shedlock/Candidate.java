// A host that runs one scheduled job under ShedLock. It believes that it leads for as long as its job runs.
import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.locks.LockSupport;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.core.JdbcTemplate;

public class Candidate {
    /** The job outlasts its lease, which is what KeepAliveLockProvider is for. */
    static final int LEASES_PER_JOB = 4;

    /** The number of the job that runs now, or null. */
    static volatile Integer tenure;
    static int jobCount;
    static JdbcTemplate database;
    static Thread scheduler;

    void main() {
        Gson gson = new Gson();
        for (String line = IO.readln(); line != null; line = IO.readln()) {
            JsonObject request = JsonParser.parseString(line).getAsJsonObject();
            JsonObject answer = new JsonObject();
            answer.add("id", request.get("id"));
            try {
                answer.add("ok", gson.toJsonTree(perform(request)));
            } catch (Exception error) {
                answer.addProperty("fail", error.toString());
            }
            IO.println(answer);
        }
        System.exit(0);
    }

    static Object perform(JsonObject request) throws Exception {
        switch (request.get("f").getAsString()) {
            case "describe":
                // A cold JVM needs seconds for its first lock, which would use up a shorter lease.
                var workload = Map.of("name", "election", "options", Map.of("lease_ms", 5000));
                return Map.of("functions", List.of("setup", "leads"), "workload", workload);
            case "open":
                String host = request.getAsJsonObject("nodes").get(request.get("node").getAsString()).getAsString();
                PGSimpleDataSource source = new PGSimpleDataSource();
                source.setUrl("jdbc:postgresql://" + host + "/app?user=app&password=example&sslmode=disable");
                database = new JdbcTemplate(source);
                database.execute("select 1");
                return null;
            case "setup":
                database.execute("create table if not exists shedlock"
                        + " (name text primary key, lock_until timestamp, locked_at timestamp, locked_by text)");
                return null;
            default:
                String key = request.get("key").getAsString();
                Duration lease = Duration.ofMillis(request.getAsJsonObject("input").get("lease_ms").getAsLong());
                if (scheduler == null) {
                    scheduler = new Thread(() -> schedule(key, lease));
                    scheduler.start();
                }
                return tenure;
        }
    }

    static void schedule(String key, Duration lease) {
        var executor = new DefaultLockingTaskExecutor(keepAliveProvider());
        Runnable job = () -> {
            tenure = ++jobCount;
            sleep(lease.multipliedBy(LEASES_PER_JOB));
            tenure = null;
        };

        while (true) {
            try {
                executor.executeWithLock(job, new LockConfiguration(Instant.now(), key, lease, Duration.ZERO));
            } catch (RuntimeException error) {
                System.err.println(error);
            }
            sleep(lease.dividedBy(5));
        }
    }

    /** The public constructor refuses leases below 30 s. The one for ShedLock's own tests makes a run much shorter. */
    static LockProvider keepAliveProvider() {
        var configuration = JdbcTemplateLockProvider.Configuration.builder()
                .withJdbcTemplate(database)
                .withLockedByValue(UUID.randomUUID().toString())
                .usingDbTime()
                .build();
        try {
            var constructor = KeepAliveLockProvider.class.getDeclaredConstructor(
                    ExtensibleLockProvider.class, ScheduledExecutorService.class, Duration.class);
            constructor.setAccessible(true);
            var extender = Executors.newSingleThreadScheduledExecutor();
            return constructor.newInstance(new JdbcTemplateLockProvider(configuration), extender, Duration.ZERO);
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException(error);
        }
    }

    static void sleep(Duration duration) {
        long endNs = System.nanoTime() + duration.toNanos();
        while (System.nanoTime() < endNs) LockSupport.parkNanos(endNs - System.nanoTime());
    }
}
