# EFS for the tests of your own software: the API and NFS in one container, with mount targets that your other containers reach.
#
#   docker compose -f deploy/example/compose.yaml run --rm tests
#
# The image: docker build -t openefs . (deploy/README.md).
name: with-efs

x-efs-client: &efs-client
  AWS_ENDPOINT_URL: http://efs:2999
  AWS_REGION: us-east-1
  AWS_DEFAULT_REGION: us-east-1  # the same, for boto3
  AWS_ACCESS_KEY_ID: &key tests
  AWS_SECRET_ACCESS_KEY: &secret only-for-tests

services:
  efs:
    image: openefs:latest
    command: [dev]
    environment:
      OPENEFS_ACCESS_KEY_ID: *key
      OPENEFS_SECRET_ACCESS_KEY: *secret
      # What mount targets get: a part of the network that Docker gives to nobody (ip_range, below).
      OPENEFS_SUBNET: 172.30.49.128/25
      # Lets the containers of this network, which share a public key, use plain HTTP.
      OPENEFS_API_PROXIES: 172.30.49.0/24
    cap_add: [NET_ADMIN]
    # Without this line everything begins anew with the container.
    volumes: ["efs:/var/lib/openefs"]
    networks: {default: {ipv4_address: 172.30.49.2}}

  # In the place of your tests: makes a file system, and a mount target in its first zone.
  tests:
    image: "${TESTS_IMAGE:-amazon/aws-cli:latest}"
    environment: *efs-client
    entrypoint: [bash, -euc]
    command:
      - |
        ask() { aws --endpoint-url "$$AWS_ENDPOINT_URL" --output text "$$@"; }
        fs=$$(ask efs create-file-system --creation-token tests --query FileSystemId)
        until [ "$$(ask efs describe-file-systems --file-system-id "$$fs" --query 'FileSystems[0].LifeCycleState')" = available ]; do sleep 0.2; done
        subnet=$$(ask ec2 describe-subnets --query 'Subnets[0].SubnetId')
        ask efs create-mount-target --file-system-id "$$fs" --subnet-id "$$subnet" --query IpAddress
    depends_on: {efs: {condition: service_healthy}}

volumes:
  efs:

networks:
  default:
    ipam: {config: [{subnet: 172.30.49.0/24, gateway: 172.30.49.1, ip_range: 172.30.49.64/26}]}
