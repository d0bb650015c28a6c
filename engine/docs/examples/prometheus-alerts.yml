# Prometheus alert rules for gyred, scraped as the job "gyre". The thresholds are starting points.
# A rule about security or a cluster stays quiet while its feature is off.
groups:
  - name: gyre-availability
    rules:
      - alert: GyreDown
        expr: up{job="gyre"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Prometheus cannot read the metrics.
          description: Check the service, its log, and the admin token of the scrape.

      - alert: GyreNotServing
        expr: kafka_server_kafkaserver_brokerstate{job="gyre"} != 3
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The broker has been recovering or draining for ten minutes.
          description: The page /ready says which. Read the broker's log.

      - alert: GyreRestarting
        expr: changes(process_start_time_seconds{job="gyre"}[30m]) > 3
        labels: {severity: warning}
        annotations:
          summary: The broker keeps restarting.
          description: Read the log's last lines before each start.

      - alert: GyreHandlerStuck
        expr: gyre_handler_longest_request_seconds{job="gyre"} > 10
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A request has held a handler for over ten seconds.
          description: The page /health names the request. Check the disk.

      - alert: GyreGroupCoordinatorFailed
        expr: kafka_server_group_coordinator_metrics_num_partitions{job="gyre", state="failed"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Some groups cannot join or commit.
          description: The page /health names the cause and the remedy.

      - alert: GyreShareCoordinatorFailed
        expr: kafka_server_share_coordinator_metrics_num_partitions{job="gyre", state="failed"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Some share groups cannot fetch or acknowledge.
          description: The page /health names the cause and the remedy.

  - name: gyre-storage
    rules:
      - alert: GyrePartitionsOffline
        expr: kafka_controller_kafkacontroller_offlinepartitionscount{job="gyre"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Partitions are offline.
          description: The page /health names the cause and the remedy.

      - alert: GyreDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount{job="gyre"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A data directory has failed or is missing.
          description: The page /health names the cause and the remedy.

      - alert: GyreWalStopped
        expr: gyre_log_wal_running{job="gyre"} == 0 and gyre_log_wal_file_bytes{job="gyre"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A write-ahead log has stopped, so producers are slower.
          description: The broker's log names the cause. Repair the disk and restart.

      - alert: GyreMetadataUnwritable
        expr: kafka_controller_kafkacontroller_activecontrollercount{job="gyre"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No topic can be created or changed.
          description: The page /health names the cause and the remedy.

      - alert: GyreDiskFilling
        expr: predict_linear(gyre_log_directory_free_bytes{job="gyre"}[1h], 4 * 3600)
          < gyre_log_directory_reserved_bytes{job="gyre"}
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.logdirectory }} will be full within four hours.
          description: Lower the retention of large topics, or add space.

      - alert: GyreDiskFull
        expr: rate(gyre_log_directory_refused_batches_total{job="gyre"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.logdirectory }} is full and refuses records.
          description: Delete records or topics, or add space.

      - alert: GyreCompactionFailing
        expr: kafka_log_logcleanermanager_uncleanable_partitions{job="gyre"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Partitions cannot be compacted.
          description: The broker's log names the partitions and the cause.

  - name: gyre-cluster
    rules:
      - alert: GyreUnderReplicated
        expr: kafka_server_replicamanager_underreplicatedpartitions{job="gyre"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Partitions that this broker leads lack a copy.
          description: /why?topic=NAME names the broker that is down or behind.

      - alert: GyreUnderMinIsr
        expr: kafka_server_replicamanager_underminisrpartitioncount{job="gyre"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Partitions have too few replicas in sync, and refuse acks=all.
          description: /why?topic=NAME names the broker that is down or behind.

      - alert: GyrePartitionsLeaderless
        expr: gyre_cluster_offlinepartitionscount{job="gyre"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Partitions of the cluster have no leader.
          description: The live page lists the topics, and /why?topic=NAME the remedy.

      - alert: GyreReplicasOffline
        expr: kafka_server_replicamanager_offlinereplicacount{job="gyre"} > 0
          and on (instance) gyre_quorum_broker_epoch{job="gyre"}
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A member of a cluster cannot use some of its replicas.
          description: The page /health names the cause and the remedy.

      - alert: GyreIsrUnsteady
        expr: increase(kafka_server_replicamanager_isrshrinks_total{job="gyre"}[10m]) > 0
        for: 25m
        labels: {severity: warning}
        annotations:
          summary: Followers keep falling out of sync.
          description: The broker's log names them. Check their disks and the network.

      - alert: GyreFollowerBehind
        expr: kafka_server_replicafetchermanager_maxlag{job="gyre"} > 1000
          and delta(kafka_server_replicafetchermanager_maxlag{job="gyre"}[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: This broker falls further behind its leaders.
          description: Check the disk, the network and the replication throttles, then raise --num_replica_fetchers.

      - alert: GyreFollowerFailed
        expr: kafka_server_replicafetchermanager_failedpartitionscount{job="gyre"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Replicas of this broker cannot follow their leaders.
          description: The broker's log names the partitions and the remedy.

      - alert: GyreCommittedRecordsDropped
        expr: increase(gyre_follower_committed_truncations_total{job="gyre"}[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: A replica has dropped committed records that its new leader lacks.
          description: An unclean election does that. The broker's log names the partition and the offsets.

      - alert: GyreControllerLost
        expr: gyre_quorum_last_heartbeat_age_ms{job="gyre"} > 30000 or gyre_quorum_last_contact_age_ms{job="gyre"} > 30000
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The broker reaches no active controller.
          description: Check the controllers and the network. The broker's log has the last error.

      - alert: GyreControllerWithoutAuthorizer
        expr: gyre_forwarding_authorizer_missing{job="gyre"} > 0
        labels: {severity: critical}
        annotations:
          summary: Every client may change topics, configs, quotas and users, in spite of the ACLs.
          description: Give all controllers the brokers' authorizer.class.name and super.users, and restart them.

  - name: gyre-load
    rules:
      - alert: GyreProduceFailing
        expr: rate(kafka_server_brokertopicmetrics_failedproducerequests_total{job="gyre", topic=""}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Appends keep failing.
          description: The dashboard's panel Errors shows the error codes.

      - alert: GyreFetchFailing
        expr: rate(kafka_server_brokertopicmetrics_failedfetchrequests_total{job="gyre", topic=""}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Fetches keep failing.
          description: The dashboard's panel Errors shows the error codes.

      - alert: GyreProduceSlow
        expr: histogram_quantile(0.99,
          rate(gyre_request_duration_seconds_bucket{job="gyre", request="Produce", phase="total"}[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: One Produce request in a hundred takes over a second.
          description: The dashboard shows the phase that takes the time.

      - alert: GyreNetworkThreadsBusy
        expr: kafka_network_socketserver_networkprocessoravgidle_percent{job="gyre"} < 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The network threads are over 90 % busy.
          description: Raise --num_network_threads if cores are free.

      - alert: GyreHandlersBusy
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent{job="gyre"} < 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The handlers are over 90 % busy.
          description: Check the disk, then raise --num_io_threads.

      - alert: GyreMemoryShort
        expr: gyre_memory_pool_waiters{job="gyre"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Connections keep waiting for request memory.
          description: Raise --queued_max_request_bytes, or find the slow requests.

      - alert: GyreDescriptorsShort
        expr: process_open_fds{job="gyre"} / process_max_fds{job="gyre"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Over 90 % of the file descriptors are in use.
          description: Raise LimitNOFILE, or look in /connections for a client that leaks connections.

      - alert: GyreConnectionsRefused
        expr: rate(network_connections_refused_per_ip_total{job="gyre"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: An address keeps exceeding its limit of connections.
          description: Find the address in /connections, or raise --max_connections_per_ip.

      - alert: GyreGroupsRebalancing
        expr: kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance{job="gyre"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Groups have been rebalancing for 15 minutes.
          description: The broker's page lists the groups, and /why names the late members.

      - alert: GyreGroupMemoryShort
        expr: gyre_group_memory_bytes{job="gyre"} / gyre_group_memory_max_bytes{job="gyre"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Groups and offsets take over 80 % of the memory from which new groups are refused.
          description: Delete unused groups, or raise --memory_limit_bytes.

      - alert: GyreGroupFallingBehind
        expr: kafka_consumergroup_lag_sum{job="gyre"} > 1000 and delta(kafka_consumergroup_lag_sum{job="gyre"}[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The lag of {{ $labels.consumergroup }} in {{ $labels.topic }} keeps growing.
          description: /why?group=NAME says what holds the group back. Delete the group if nobody uses it.

      - alert: GyreTransactionStuck
        expr: gyre_transactions_oldest_age_seconds{job="gyre"} > 1200
        labels: {severity: warning}
        annotations:
          summary: A transaction has been open for longer than the default limit of 15 minutes.
          description: Readers of committed records wait. kafka-transactions.sh list names the transaction.

      - alert: GyreTransactionMemoryShort
        expr: gyre_transaction_memory_bytes{job="gyre"} / gyre_transaction_memory_max_bytes{job="gyre"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Transactional ids take over 80 % of the memory from which new ids are refused.
          description: Lower --transactional_id_expiration_ms, or raise --memory_limit_bytes.

  - name: gyre-security
    rules:
      - alert: GyreCertificateExpiresSoon
        expr: tls_certificate_expiry_timestamp_seconds{job="gyre"} - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: The certificate of {{ $labels.listener }} expires within 14 days.
          description: Replace the key store. The broker reloads the file by itself.

      - alert: GyreCertificateExpiring
        expr: tls_certificate_expiry_timestamp_seconds{job="gyre"} - time() < 2 * 86400
        labels: {severity: critical}
        annotations:
          summary: The certificate of {{ $labels.listener }} has less than two days left.
          description: Replace the key store now. Clients refuse an expired certificate.

      - alert: GyreCertificateRefused
        expr: increase(tls_certificate_reloads_total{job="gyre", result="refused"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: A new certificate for {{ $labels.listener }} was refused.
          description: The old certificate still serves. The log says why; mend the file before a restart.

      - alert: GyreHandshakesFailing
        expr: rate(tls_handshakes_total{job="gyre", result=~"failed|plaintext|overloaded"}[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: TLS handshakes on {{ $labels.listener }} keep ending as {{ $labels.result }}.
          description: The broker's log names the clients.

      - alert: GyreLoginsFailing
        expr: rate(gyre_sasl_logins_total{job="gyre", result="failure"}[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Logins on {{ $labels.listener }} keep failing.
          description: A client has an old password or is guessing. The broker's log names its address.

      - alert: GyreTokenKeysUnavailable
        expr: increase(gyre_sasl_jwks_load_failures_total{job="gyre"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: The keys that verify tokens on {{ $labels.listener }} could not be loaded.
          description: Check sasl.oauthbearer.jwks.endpoint.url before the issuer changes its keys.

      - alert: GyreRequestsDenied
        expr: rate(gyre_authorizations_total{job="gyre", result="denied"}[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: ACLs keep denying requests.
          description: The broker's log names the principal and the resource.

      - alert: GyreAdminRequestsDenied
        expr: rate(gyre_admin_denied_total{job="gyre"}[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Requests to the admin pages keep lacking valid credentials.
          description: The broker's log names the senders of wrong tokens.
