# Scrapes the three machines of docs/operating/deployment.md. The rules need an interval of at most 30 s.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [rules.yaml]
scrape_configs:
  - job_name: akkakv
    scheme: https
    tls_config: {ca_file: ca.crt}
    authorization: {credentials_file: akkakv.token}
    static_configs:
      - targets: ["10.0.0.1:7001", "10.0.0.2:7001", "10.0.0.3:7001"]
