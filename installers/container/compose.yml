# Runs a Hearth node, either a new one or in place of Charon and its validator client.
# For the steps, see docs/docker.md.
services:
  hearth:
    # To use a published release, set HEARTH_IMAGE in .env. Otherwise, the image is built from source.
    image: ${HEARTH_IMAGE:-}
    build:
      context: ../..
      dockerfile: installers/container/Containerfile
    command: run --wait-for-cluster
    environment:
      CHARON_BEACON_NODE_ENDPOINTS: ${CHARON_BEACON_NODE_ENDPOINTS:-http://beacon:5052}
      # It has no default, because a relay learns your IP address, and a cluster may depend on one.
      CHARON_P2P_RELAYS: ${CHARON_P2P_RELAYS?list your relays in .env, or leave the value empty for none. A node that ran without this variable used Obol's relays. See docs/docker.md}
      CHARON_P2P_TCP_ADDRESS: 0.0.0.0:3610
      CHARON_MONITORING_ADDRESS: 0.0.0.0:3620
      CHARON_LOG_LEVEL: ${CHARON_LOG_LEVEL:-info}
    ports:
      - 3610:3610/tcp
      - 3610:3610/udp
    volumes:
      - data:/data
      - state:/state
    healthcheck:
      test: wget -qO- http://127.0.0.1:3620/readyz
    # Lets the node reach a client on the host. Docker Desktop has this name already.
    extra_hosts:
      - host.docker.internal:host-gateway
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "5"
    restart: unless-stopped
    # Gives the node time to finish its current duty before it stops.
    stop_grace_period: 60s

volumes:
  data:
  state:
