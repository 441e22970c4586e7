"""A queue that keeps its messages and the position of its consumer on disk. Wrong: the position is first stored when a
message is taken, and a start without one begins at the newest message. With VARIANT=fixed, it begins at the oldest."""
from kit import *

if not IS_NODE:
    client(["enqueue", "dequeue", "is-empty"])

sql = database("messages (id integer primary key, queue, value)", "positions (queue primary key, id)")
newest = dict(sql("select queue, max(id) from messages group by queue"))
positions = {**({} if VARIANT == "fixed" else newest), **dict(sql("select queue, id from positions"))}


def waiting(queue):
    return sql("select id, value from messages where queue = ? and id > ? limit 1", queue, positions.get(queue, 0))


def dequeue(queue, _):
    for id, value in waiting(queue):
        positions[queue] = id
        sql("replace into positions values (?, ?)", queue, id)
        return value


serve(
    enqueue=lambda queue, value: sql("insert into messages values (null, ?, ?)", queue, value) or None,
    dequeue=dequeue,
    **{"is-empty": lambda queue, _: not waiting(queue)},
)
