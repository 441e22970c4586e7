#!/usr/bin/env bash
# ShedLock 7.10.1 with its JdbcTemplate provider, on H2 2.3.232. Takes a minute.
#
# Question: a host holds a lock of 30 s under KeepAliveLockProvider, which extends it every 15 s. The database refuses the connection
# for the first extension, and works again at once. Does the host keep its lock?
# Guess: yes. There are 15 s left in which to try again.
# What happens: the host never tries again, and its code gets no error. A second host gets the lock while the first still holds it.
# Seen: "refusals 0: the second host got the lock: false"
#       "refusals 1: the second host got the lock: true"
source "$(dirname "$0")/common.sh"

maven net.javacrumbs.shedlock:shedlock-provider-jdbc-template:7.10.1 com.h2database:h2:2.3.232 org.slf4j:slf4j-nop:2.0.17

cat >"$work/Hosts.java" <<'JAVA'
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

class Hosts {
    static final String URL = "jdbc:h2:mem:locks;DB_CLOSE_DELAY=-1";

    static LockConfiguration lockOf(int refusals) {
        return new LockConfiguration(Instant.now(), "job" + refusals, Duration.ofSeconds(30), Duration.ZERO);
    }

    static void holdLock(int refusals) {
        AtomicInteger toRefuse = new AtomicInteger();
        var source = new DriverManagerDataSource(URL) {
            @Override
            public Connection getConnection() throws SQLException {
                if (toRefuse.getAndDecrement() > 0) throw new SQLException("Connection refused", "08001");
                return super.getConnection();
            }
        };
        var extender = Executors.newSingleThreadScheduledExecutor();
        new KeepAliveLockProvider(new JdbcTemplateLockProvider(source), extender).lock(lockOf(refusals)).orElseThrow();
        toRefuse.set(refusals);
    }

    public static void main(String[] arguments) throws Exception {
        var source = new DriverManagerDataSource(URL);
        new JdbcTemplate(source).execute("create table shedlock"
                + " (name varchar primary key, lock_until timestamp, locked_at timestamp, locked_by varchar)");
        holdLock(0);
        holdLock(1);

        Thread.sleep(40_000);
        for (int refusals = 0; refusals <= 1; refusals++) {
            boolean gotLock = new JdbcTemplateLockProvider(source).lock(lockOf(refusals)).isPresent();
            System.out.println("refusals " + refusals + ": the second host got the lock: " + gotLock);
        }
        System.exit(0);
    }
}
JAVA

java -Xmx256m -cp "$work/jars/*" "$work/Hosts.java" 2>"$work/hosts.log" | tee "$work/seen"
grep -qx 'refusals 0: the second host got the lock: false' "$work/seen" || changed 'the lock is not kept alive at all'
grep -qx 'refusals 1: the second host got the lock: true' "$work/seen" || changed 'the lock survives one refused connection'
