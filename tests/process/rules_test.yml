# For promtool test rules: alerts wait for their time, fire, and end.
rule_files: [../../deploy/prometheus/gossip.rules.yml]
tests:
  - interval: 1m
    input_series:
      - series: up{job="gossip"}
        values: 1 0 0 1 0 0 0 0 0 0 0 1
    alert_rule_test:
      - eval_time: 2m
        alertname: GossipDown
      - eval_time: 10m
        alertname: GossipDown
        exp_alerts:
          - exp_labels: {severity: critical, job: gossip}
            exp_annotations:
              description: The node has ended, or hangs. Look at its log, and start it.
      - eval_time: 11m
        alertname: GossipDown
  - interval: 1m
    input_series:
      - series: gossip_problem{problem="stuck"}
        values: 0 1 1 1 1 0
    alert_rule_test:
      - eval_time: 2m
        alertname: GossipStuck
      - eval_time: 4m
        alertname: GossipStuck
        exp_alerts:
          - exp_labels: {severity: critical, problem: stuck}
            exp_annotations:
              description: Events do not arrive here, or at a member, whose disk may be full. gossip status names the node.
      - eval_time: 5m
        alertname: GossipStuck
  - interval: 1m
    input_series:
      - series: gossip_problem{problem="unheard"}
        values: 0 1 1 1 0
    alert_rule_test:
      - eval_time: 1m
        alertname: GossipMemberUnheard
      - eval_time: 3m
        alertname: GossipMemberUnheard
        exp_alerts:
          - exp_labels: {severity: critical, problem: unheard}
            exp_annotations:
              description: No node that this one reaches has heard a member for --unheard-after. It is down, or the cluster is split. gossip status names it.
      - eval_time: 4m
        alertname: GossipMemberUnheard
  - interval: 1m
    input_series:
      - series: gossip_problem{problem="set-back"}
        values: 1 1 0 1+0x6 0
    alert_rule_test:
      - eval_time: 1m
        alertname: GossipNodeHarmed
      - eval_time: 9m
        alertname: GossipNodeHarmed
        exp_alerts:
          - exp_labels: {severity: critical, problem: set-back}
            exp_annotations:
              description: Something has happened to this node. gossip status --exit-code says what.
      - eval_time: 10m
        alertname: GossipNodeHarmed
  # examples/lab/shops.md: all shops are closed, and for too long. In the end the office is down too.
  - interval: 1m
    input_series:
      - series: up{job="gossip", closes="node"}
        values: 0+0x40
      - series: up{job="gossip", closes="peers"}
        values: 1+0x30 0+0x9
      - series: gossip_problem{problem="alone", closes="peers"}
        values: 1+0x30
      - series: gossip_problem{problem="unheard", closes="peers"}
        values: 0+0x20 1+0x9
    promql_expr_test:
      - {eval_time: 20m, expr: ALERTS, exp_samples: []}
      - eval_time: 30m
        expr: count by (alertname, severity) (ALERTS)
        exp_samples: [{labels: '{alertname="GossipClosedLong", severity="warning"}', value: 1}]
      - eval_time: 40m
        expr: count by (alertname, closes) (ALERTS{severity="critical", alertstate="firing"})
        exp_samples: [{labels: '{alertname="GossipDown", closes="peers"}', value: 1}]
