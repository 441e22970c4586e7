"""A box office. It sells each seat once, and issues a ticket for each sale a moment later.

BUG=race looks whether a seat is free, and then takes it, in two steps.
BUG=forget keeps the list of the tickets to issue in memory, where a crash destroys it.
"""
import os
import threading
import time

import psycopg
from flask import Flask, jsonify, request
from psycopg_pool import ConnectionPool

BUG = os.environ.get("BUG")

app = Flask(__name__)
pool = ConnectionPool(
    os.environ["DATABASE_URL"],
    kwargs={"autocommit": True},
    check=ConnectionPool.check_connection,
    max_size=8,
    timeout=1,
    reconnect_timeout=2,
    open=True,
)
remembered_sales = []


def query(sql, *values):
    with pool.connection() as connection:
        return connection.execute(sql, values).fetchall()


def sell(show, seat, customer):
    insert = "insert into sales values (%s, %s, %s) on conflict (show, seat)"
    if BUG != "race":
        return bool(query(f"{insert} do nothing returning seat", show, seat, customer))
    if query("select seat from sales where show = %s and seat = %s", show, seat):
        return False
    return bool(query(f"{insert} do update set customer = excluded.customer returning seat", show, seat, customer))


def sales_without_ticket():
    return list(remembered_sales) if BUG == "forget" else query("select show, seat from sales where not has_ticket")


def issue_tickets():
    while True:
        time.sleep(0.5)
        try:
            for sale in sales_without_ticket():
                query("update sales set has_ticket = true where show = %s and seat = %s returning seat", *sale)
                if BUG == "forget":
                    remembered_sales.remove(sale)
        except psycopg.Error as error:
            print(error, flush=True)


@app.post("/shows/<show>/sales")
def book(show):
    seat = request.json["seat"]
    is_sold = sell(show, seat, request.json["customer"])
    if is_sold and BUG == "forget":
        remembered_sales.append((show, seat))
    return jsonify(is_sold)


@app.get("/shows/<show>/tickets")
def tickets(show):
    rows = query("select seat, customer from sales where show = %s and has_ticket", show)
    return jsonify([{"seat": seat, "customer": customer} for seat, customer in rows])


@app.get("/backlog")
def backlog():
    return jsonify(len(sales_without_ticket()))


threading.Thread(target=issue_tickets, daemon=True).start()
