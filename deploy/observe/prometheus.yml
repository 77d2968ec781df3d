# Scrape configuration of the lab. On hosts of your own, list the same ports (docs/operators/installation.md) of your addresses.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: metadata
    static_configs:
      - {targets: ["metadata-a:9101"], labels: {az: az-a}}
      - {targets: ["metadata-b:9101"], labels: {az: az-b}}
      - {targets: ["metadata-c:9101"], labels: {az: az-c}}
  - job_name: datanode
    static_configs:
      - {targets: ["datanode-a1:9102", "datanode-a2:9102"], labels: {az: az-a}}
      - {targets: ["datanode-b1:9102", "datanode-b2:9102"], labels: {az: az-b}}
      - {targets: ["datanode-c1:9102", "datanode-c2:9102"], labels: {az: az-c}}
  - job_name: frontend
    static_configs:
      - {targets: ["frontend-a1:9103", "frontend-a2:9103"], labels: {az: az-a}}
      - {targets: ["frontend-b1:9103", "frontend-b2:9103"], labels: {az: az-b}}
      - {targets: ["frontend-c1:9103", "frontend-c2:9103"], labels: {az: az-c}}
  - job_name: control
    static_configs:
      - {targets: ["control-a:9104"], labels: {az: az-a}}
      - {targets: ["control-b:9104"], labels: {az: az-b}}
      - {targets: ["control-c:9104"], labels: {az: az-c}}
  - job_name: mount-target
    static_configs:
      - {targets: ["mount-target-a:9105"], labels: {az: az-a}}
      - {targets: ["mount-target-b:9105"], labels: {az: az-b}}
      - {targets: ["mount-target-c:9105"], labels: {az: az-c}}
