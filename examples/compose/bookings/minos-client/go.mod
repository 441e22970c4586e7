module minos-client

go 1.27
