"""The connections to PostgreSQL. Each `with pool.connection()` is one transaction."""
import os

from psycopg_pool import ConnectionPool

pool = ConnectionPool(
    os.environ["DATABASE_URL"],
    min_size=2,
    max_size=6,
    timeout=1,
    open=True,
    check=ConnectionPool.check_connection,
    # A relay that vanishes in the middle of a transaction must not keep its row locked for good.
    kwargs={"connect_timeout": 2, "tcp_user_timeout": 3000, "options": "-c idle_in_transaction_session_timeout=3s"},
)
