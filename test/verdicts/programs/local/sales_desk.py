"""The node of ../drivers/sales-desk.go. It is correct, but with VARIANT=forgets, each start loses all contacts."""
from kit import *

sql = database("contacts (desk, number)")
if VARIANT == "forgets":
    sql("delete from contacts")
serve(
    add=lambda desk, number: sql("insert into contacts values (?, ?) returning number", desk, number)[0][0],
    list=lambda desk, _: [number for (number,) in sql("select number from contacts where desk = ?", desk)],
)
