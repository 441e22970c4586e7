# All values are made up. Each leak has the text MADEUP in it.
services:
  db:
    image: ${PYTHON_IMAGE:-minos.local/python}
    command: [python3, -B, /app/forgets.py, /data, ":7001"]
    expose: [7001]
    env_file: [app.env]
    secrets: [login]
    volumes: ["data:/data", "../../forgets.py:/app/forgets.py:ro", "../../store.py:/app/store.py:ro"]
    stop_grace_period: 1s
secrets:
  login: { file: ./secrets/login.txt }
volumes: { data }
