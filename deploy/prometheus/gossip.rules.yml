# Alerts for gossip nodes: docs/reference/metrics.md. Name this file under rule_files.
# Label a target `closes: node` if it is switched off at times, or `closes: peers` if its peers are.
groups:
  - name: gossip
    rules:
      - alert: GossipDown
        expr: up{job=~".*gossip.*", closes!="node"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          description: The node has ended, or hangs. Look at its log, and start it.
      - alert: GossipRestarts
        expr: changes(gossip_boot[15m]) > 3
        for: 1m
        labels: {severity: critical}
        annotations:
          description: The node ends again and again. Look at its log.
      - alert: GossipReadOnly
        expr: gossip_problem{problem="read-only"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          description: The disk is full, or the store is at its limit. gossip status says what helps.
      - alert: GossipDiskFills
        expr: predict_linear(gossip_store_disk_free_bytes[6h], 86400) < 0 and gossip_store_disk_free_bytes < 4 * gossip_store_files_bytes + 1e9
        for: 30m
        labels: {severity: warning}
        annotations:
          description: The disk will be full within a day. Free some space, or set --store-max.
      - alert: GossipDiskLow
        expr: gossip_store_disk_free_bytes < gossip_store_files_bytes / 20 + 16e6
        for: 5m
        labels: {severity: warning}
        annotations:
          description: The disk is nearly full. Free some space, or set --store-max.
      - alert: GossipAlone
        expr: gossip_problem{problem="alone", closes!="peers"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          description: No other node answers. Check the network, and gossip peers.
      - alert: GossipMemberUnheard
        expr: gossip_problem{problem="unheard", closes=""} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          description: No node that this one reaches has heard a member for --unheard-after. It is down, or the cluster is split. gossip status names it.
      - alert: GossipClosedLong
        expr: gossip_problem{problem="unheard", closes="peers"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          description: A member has been off for longer than --unheard-after. gossip status names it.
      - alert: GossipStuck
        expr: gossip_problem{problem="stuck"} == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          description: Events do not arrive here, or at a member, whose disk may be full. gossip status names the node.
      - alert: GossipBehind
        expr: gossip_progress{state="behind"} == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          description: The node advances, but does not catch up. Its link may be slower than the writers.
      - alert: GossipMemberTooOld
        expr: gossip_problem{problem="too-old"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          description: A member lacks pruned events, and its version cannot take a floor. Upgrade it.
      - alert: GossipRevokedKeySigned
        expr: gossip_problem{problem="revoked-key"} == 1
        labels: {severity: critical}
        annotations:
          description: A key that is out or replaced has signed. Read gossip status, then run gossip dismiss.
      - alert: GossipRevocationIncomplete
        expr: gossip_members_lacking_revocation > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          description: A revoked key can still act through a member that lacks its end. Start or remove that member.
      - alert: GossipHeld
        expr: gossip_problem{problem="held"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          description: Events wait for others that no reachable node has. Start the nodes that are down.
      - alert: GossipNodeHarmed
        expr: gossip_problem{problem=~"evicted|set-back|poisonous|overstepped|runs-twice|api-tokens"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          description: Something has happened to this node. gossip status --exit-code says what.
      - alert: GossipGap
        expr: gossip_problem{problem="gap"} == 1
        for: 15m
        labels: {severity: critical}
        annotations:
          description: A peer has pruned what the node lacks. gossip status says what to do.
      - alert: GossipPruningWaits
        expr: gossip_pruning_state{why!~"retained|nothing"} == 1
        for: 1d
        labels: {severity: warning}
        annotations:
          description: The node keeps more than --keep says. gossip status names the member or the reason.
      - alert: GossipNotReady
        expr: gossip_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          description: The node cannot write events, or lacks its values. /readyz says why.
      - alert: GossipFork
        expr: increase(gossip_forks_proven_total[1h]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          description: An author has forked. gossip proof list names it.
      - alert: GossipSlowDisk
        expr: histogram_quantile(0.99, rate(gossip_commit_duration_seconds_bucket[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          description: Commits take more than a second. Look at what else uses the disk.
      - alert: GossipCommitsFail
        expr: increase(gossip_store_failures_total{call="save"}[5m]) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          description: Commits fail. Look at the log and the disk.
      - alert: GossipStrangers
        expr: rate(gossip_datagrams_received_total{verdict=~"forged|foreign"}[5m]) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          description: Somebody outside the cluster sends datagrams. Check who can reach the port.
      - alert: GossipOverruns
        expr: increase(gossip_transport_overruns_total[5m]) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          description: Datagrams arrive faster than the node reads them. Raise net.core.rmem_max.
      - alert: GossipBudget
        expr: gossip_budget_members > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          description: A member writes more than its budget. event=budget in the log names it.
      - alert: GossipOutrunsBudget
        expr: gossip_outruns_budget == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          description: This node writes more events or epochs than its peers take. Write or restart less, or raise --budget at all nodes.
      - alert: GossipManyAuthors
        expr: gossip_clock_authors >= 8000
        for: 15m
        labels: {severity: warning}
        annotations:
          description: Each author that the cluster has had makes joining slower. Prune with --keep, and replace nodes less often.
      - alert: GossipConflicts
        expr: gossip_conflicts > 0
        for: 1d
        labels: {severity: warning}
        annotations:
          description: Keys have had several values for a day. gossip keys lists them, and gossip resolve merges them.
      - alert: GossipFutureStamps
        expr: increase(gossip_events_ahead_total[1h]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          description: The clock of an author is or was wrong. event=future-stamp in the log names it.
      - alert: GossipStampsAhead
        expr: gossip_problem{problem="stamps-ahead"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          description: The clock of this node was ahead and was set back.
      - alert: GossipWarning
        expr: gossip_warning{warning=~"clock|other-cluster|store-max|writes-wait"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          description: A clock is wrong, nodes of another cluster call, or a fork hides writes. gossip status names the step.
