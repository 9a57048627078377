# Hearth inside Eth Docker's network, so the clients' APIs need no published ports.
# For the steps, see docs/docker.md.
services:
  hearth:
    # To use a published release, set HEARTH_IMAGE in .env. Otherwise, the image is built from source.
    image: ${HEARTH_IMAGE:-}
    build:
      context: ../..
      dockerfile: installers/container/Containerfile
    command: run --wait-for-cluster
    # Only the port for the other operators is published.
    ports:
      - 3610:3610/tcp
      - 3610:3610/udp
    volumes:
      - data:/data
      - state:/state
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

networks:
  default:
    # Compose names this network after Eth Docker's directory.
    name: ${ETH_DOCKER_NETWORK:-eth-docker_default}
    external: true

volumes:
  data:
  state:
