"""Wrong. Its indexer takes a pause for the loss of its lease, and ends. Only a restart brings it back."""
from kit import *


def judge(history, check):
    for read in [operation for operation in history if operation.f == "search" and operation.final and operation.outcome == "ok"]:
        for post in history:
            if post.f == "publish" and post.outcome == "ok" and post.key == read.key:
                check(post.input in read.output, "not indexed", f"Post {post.input} is not in the index.", post, read)


if not IS_NODE:
    client(["publish", "search"], judge=judge, reads=["search"])
sql = database("posts (blog, post, indexed)")


def index():
    renewed = time.monotonic()
    while time.monotonic() - renewed < 0.6:
        renewed = time.monotonic()
        sql("update posts set indexed = 1")
        time.sleep(0.05)


background(index)
serve(
    publish=lambda blog, post: not sql("insert into posts values (?, ?, 0)", blog, post),
    search=lambda blog, _: [post for (post,) in sql("select post from posts where blog = ? and indexed", blog)],
    settled=lambda *_: not sql("select 1 from posts where not indexed"),
)
