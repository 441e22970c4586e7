FROM scratch
COPY caller /caller
CMD ["/caller"]
