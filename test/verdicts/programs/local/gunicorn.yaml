# Gunicorn beside a correct store. It needs `pip install --target packages gunicorn`.
x-app: &app
  image: ${PYTHON_IMAGE:-python:3.15-slim}
  working_dir: /app
  volumes: [".:/app:ro"]
  environment: { PYTHONPATH: "/app:/app/packages:/app/workers", VARIANT: "${VARIANT:-right}" }

services:
  store:
    <<: *app
    command: [python, -c, "import kit; kit.registers()", /tmp, "0.0.0.0:7000"]
    expose: [7000]
  site:
    <<: *app
    command:
      - sh
      - -c
      - |
        while sleep 0.4; do python -m site_app; done &
        exec python -m gunicorn --bind=:8000 --workers=2 --timeout=2 --max-requests=3 site_app
    expose: [8000]

x-minos:
  serve: [store]
  nodes: [store, site]
