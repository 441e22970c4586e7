#!/usr/bin/env bash
# H2 2.5.252, its MVStore without auto-commit, on a healthy disk. Takes a minute or two.
#
# Question: a program calls `commit()` and `sync()` after each write, and ends without `close()`, as it would at a kill. Does the
# next program see the last write?
# Guess: always. That is what both calls are for, and not even the page cache is lost.
# What happens: not once the file is older than 45 s, after which H2 reuses its free space. A program that makes only a few
# commits then loses them all, and the next start reports no error. With `setReuseSpace(false)`, they are kept.
# Seen: "default: synced 19, found 15" and "no-reuse: synced 19, found 19"
source "$(dirname "$0")/common.sh"

cd "$work"
maven com.h2database:h2:2.5.252

cat >Counter.java <<'JAVA'
import java.util.Map;
import org.h2.mvstore.MVStore;

class Counter {
    /** Prints the count that it finds, and the count that it leaves. */
    public static void main(String[] arguments) {
        var store = new MVStore.Builder().fileName(arguments[0] + ".mv").autoCommitDisabled().open();
        if (arguments[0].equals("no-reuse")) store.setReuseSpace(false);
        Map<String, Integer> map = store.openMap("counters");
        int found = map.getOrDefault("count", 0);

        for (int step = 1; step <= Integer.parseInt(arguments[1]); step++) {
            map.put("count", found + step);
            store.commit();
            store.sync();
        }
        System.out.println(found + " " + map.get("count"));
        Runtime.getRuntime().halt(0);
    }
}
JAVA
javac -cp 'jars/*' Counter.java

# commit FILE COUNT: runs the program once.
commit() {
  java -cp '.:jars/*' Counter "$@"
}

for file in default no-reuse; do commit "$file" 15 >/dev/null; done
sleep 46

for file in default no-reuse; do
  read -r _ synced <<<"$(commit "$file" 4)"
  read -r found _ <<<"$(commit "$file" 0)"
  echo "$file: synced $synced, found $found" | tee -a seen.txt
done
grep -qx 'default: synced 19, found 15' seen.txt || changed 'the last four commits were not lost'
grep -qx 'no-reuse: synced 19, found 19' seen.txt || changed 'commits were lost without the reuse of space'
