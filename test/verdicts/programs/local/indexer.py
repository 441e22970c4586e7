"""A blog whose posts are indexed in the background. Each start indexes all that is missing. VARIANT chooses:
stops           Wrong. The indexer takes a pause for the loss of its lease, and ends.
drops           The same, but the blog then says that no work is left.
no-settled      The same, with a client that lacks the function settled.
slow            Correct. For nine seconds after each start, it indexes only four posts a second.
settled-throws  Correct, but the client's function settled has a mistake."""
from kit import *


def judge(history, check):
    for read in [operation for operation in history if operation.f == "search" and operation.final and operation.outcome == "ok"]:
        for post in history:
            if post.f == "publish" and post.outcome == "ok" and post.key == read.key:
                check(post.input in read.output, "not indexed", f"Post {post.input} is not in the index.", post, read)


if not IS_NODE:
    own = {"settled": lambda *_: {}["misspelt"]} if VARIANT == "settled-throws" else {}
    passed_on = [] if own or VARIANT == "no-settled" else ["settled"]
    client(["publish", "search", *passed_on], own, judge=judge, reads=["search"])
sql = database("posts (blog, post, indexed)")
has_stopped = threading.Event()


def index():
    started = renewed = time.monotonic()
    while VARIANT in ("slow", "settled-throws") or time.monotonic() - renewed < 0.6:
        renewed = time.monotonic()
        is_slow = VARIANT == "slow" and renewed - started < 9
        batch_size, rest_s = (1, 0.25) if is_slow else (1000, 0.05)
        sql("update posts set indexed = 1 where rowid in (select rowid from posts where not indexed limit ?)", batch_size)
        time.sleep(rest_s)
    has_stopped.set()


background(index)
serve(
    publish=lambda blog, post: not sql("insert into posts values (?, ?, 0)", blog, post),
    search=lambda blog, _: [post for (post,) in sql("select post from posts where blog = ? and indexed", blog)],
    settled=lambda *_: (VARIANT == "drops" and has_stopped.is_set()) or not sql("select 1 from posts where not indexed"),
)
