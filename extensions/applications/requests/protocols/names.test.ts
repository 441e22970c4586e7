// A kind of request keeps what the programmer wrote, and loses the values.
import { expect, test } from "vitest";
import { nameWithoutValues } from "./protocol.js";
import { SqlSession, statementWithoutValues } from "./sql.js";

test.each([
  [
    "numbers and strings vanish",
    "update t1 set a = -1.5, b = 'it''s' where c = $1;",
    "UPDATE t1 set a = ?, b = ? where c = ?",
  ],
  [
    "a batch is one kind, whatever its size",
    "insert into t values (1, null, now()), (2, 'a', now())",
    "INSERT into t values (?, now())",
  ],
  ["a list is one kind, whatever its length", "delete from t where id in (1, 2, 3)", "DELETE from t where id in (?)"],
  ["a comment vanishes, even with a quote in it", "/* user's */ select 'a -- b' -- trace", "SELECT ?"],
  ["a string between dollars vanishes", "select $x$a'b$x$, E'c\\'d'", "SELECT ?"],
  ["a string without an end vanishes", "select 'cut short", "SELECT ?"],
  ["a generated name vanishes", 'SAVEPOINT "s1407_x3"', "SAVEPOINT ?"],
  [
    "a part for each row counts once",
    "update t set a = case when 1 then 2 when 3 then 4 when 5 then 6 end",
    "UPDATE t set a = case when ? then ? end",
  ],
  ["a quoted name stays", 'select 1 from "jobs"', "SELECT ? from jobs"],
])("in PostgreSQL, %s", (_, statement, kind) => {
  expect(statementWithoutValues(statement, "postgresql")).toBe(kind);
});

test("in MySQL, double quotes enclose a value, and a backslash escapes", () => {
  expect(statementWithoutValues("update `t` set a = \"one\", b = 'it\\'s'", "mysql")).toBe("UPDATE t set a = ?, b = ?");
});

test("a backslash ends no value early if the server of MySQL knows no escapes", () => {
  expect(statementWithoutValues("call f('a\\', 'some words')", "mysql-without-escapes")).toBe("CALL f(?)");
});

test("a commit is named after the first write of its own transaction", () => {
  const session = new SqlSession();
  session.kindOf(["SELECT id from jobs for update skip locked"]);
  session.kindOf(["DELETE from jobs where id = ?"]);
  expect(session.kindOf(["COMMIT"])).toBe("COMMIT after DELETE from jobs");

  session.endTransaction();
  expect(session.kindOf(["COMMIT"])).toBe("COMMIT");
});

test.each([
  ["/v1/orders/17/line_items", "/v1/orders/?/line_items"],
  ["/users/someone@example.org/mail", "/users/?/mail"],
  ["/SendSMS/order_17", "/SendSMS/order_?"],
  ["session:qZxWvUtSrQpOnMlK", "session:?"],
  ["task-meta-5f0c1a2b-0000-4000-8000-abcdefabcdef", "task-meta-?"],
])("the name %s becomes %s", (name, kind) => {
  expect(nameWithoutValues(name)).toBe(kind);
});
