"""Wrong. In every third cluster, a restart turns one row of the ledger into null, which is no id."""
from kit import *

if not IS_NODE:
    client(["submit", "effects"], workload="effects")
sql = database("ledger (account, id)")
if is_unlucky_cluster():
    sql("update ledger set id = null where rowid = 1")
serve(
    submit=lambda account, job: sql("insert into ledger values (?, ?)", account, job) or None,
    effects=lambda account, _: [job for (job,) in sql("select id from ledger where account = ?", account)],
)
