# Values of the chart kube-prometheus-stack for a cluster of `kuorum up`:
#   helm install monitoring prometheus-community/kube-prometheus-stack -n monitoring --create-namespace -f kube-prometheus-stack.yaml
# Each replica serves the metrics of its parts. The Service kuorum-replicas in kube-system names all replicas.
kubeApiServer:
  serviceMonitor:
    enabled: false # the Service kubernetes routes to any of the replicas; see below
kubeControllerManager:
  service:
    enabled: false
  serviceMonitor:
    port: kube-controller-manager
    https: true
    insecureSkipVerify: true
    selector: &replicas
      matchLabels:
        app.kubernetes.io/name: kuorum-replicas
    relabelings:
      - targetLabel: job
        replacement: kube-controller-manager
kubeScheduler:
  service:
    enabled: false
  serviceMonitor:
    port: kube-scheduler
    https: true
    insecureSkipVerify: true
    selector: *replicas
    relabelings:
      - targetLabel: job
        replacement: kube-scheduler
kubeEtcd:
  service:
    enabled: false
  serviceMonitor:
    port: kube-etcd
    selector: *replicas
    relabelings:
      - targetLabel: job
        replacement: kube-etcd
prometheus:
  additionalServiceMonitors:
    - name: kuorum-apiserver
      namespaceSelector:
        matchNames: [kube-system]
      selector: *replicas
      endpoints:
        - port: kube-apiserver
          scheme: https
          bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
          tlsConfig:
            insecureSkipVerify: true
          relabelings:
            - targetLabel: job
              replacement: apiserver
          metricRelabelings:
            - action: drop
              sourceLabels: [__name__, le]
              regex: (etcd_request|apiserver_request_(slo|sli)|apiserver_request)_duration_seconds_bucket;(0\.15|0\.2|0\.3|0\.35|0\.4|0\.45|0\.6|0\.7|0\.8|0\.9|1\.25|1\.5|1\.75|2|3|3\.5|4|4\.5|6|7|8|9|15|20|40|45|50)(\.0)?
# parts that Kuorum has inside of its nodes
kubeProxy:
  enabled: false
coreDns:
  enabled: false
# Rules for Raft and the store, besides the chart's own for etcd. They also work in a rule file of Prometheus, from `groups` on.
additionalPrometheusRulesMap:
  kuorum:
    groups:
      - name: kuorum
        rules:
          - alert: KuorumNoSpareReplica
            expr: count(up{job="kube-etcd"} == 1) == floor(count(up{job="kube-etcd"}) / 2) + 1 and count(up{job="kube-etcd"}) > 1
            for: 5m
            labels: { severity: warning }
            annotations:
              summary: The store works, but the loss of one more replica stops all writes.
          - alert: KuorumLeaderChangesOften
            expr: sum by (reason) (round(increase(kuorum_raft_leader_changes_total{job="kube-etcd"}[15m]))) > 4
            for: 5m
            labels: { severity: warning }
            annotations:
              summary: The store changed its leader {{ $value | humanize }} times in 15 minutes, because of "{{ $labels.reason }}".
          - alert: KuorumReplicaBehind
            expr: scalar(max(etcd_server_proposals_applied_total{job="kube-etcd"})) - etcd_server_proposals_applied_total{job="kube-etcd"} > 5000
            for: 5m
            labels: { severity: warning }
            annotations:
              summary: The replica at {{ $labels.instance }} is {{ $value }} changes behind the others.
          - alert: KuorumDiskSlow
            expr: histogram_quantile(0.99, sum by (instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="kube-etcd"}[5m]))) > 0.5
            for: 10m
            labels: { severity: warning }
            annotations:
              summary: Writing the log to the disk takes {{ $value | humanizeDuration }} at {{ $labels.instance }}.
