# A sharded cluster of three nodes, without Helm. The Helm chart supports all modes: see .docs/kubernetes.md.
#
# Build the image from the Dockerfile in this directory, push it to your registry, and set the image name below.
# Then create the client password and the cluster secret, and start the cluster:
#
#   kubectl create secret generic duva --from-literal=password="$(openssl rand -hex 24)" --from-literal=cluster="$(openssl rand -hex 32)"
#   kubectl apply -f .deploy/kubernetes.yaml
#   kubectl rollout status statefulset/duva
#   kubectl exec duva-0 -- /duva --do CLUSTER NODES
#   kubectl port-forward duva-0 9121               # web console: http://127.0.0.1:9121
#
# Cluster clients connect to duva-client:6379. For clients without cluster support, set DUVA_REDIRECT to forward below.
apiVersion: v1
kind: Service
metadata:
  name: duva
  labels: {app: duva}
spec:
  # This headless Service gives each pod a stable DNS name, even if its IP address changes. It includes pods that are
  # not ready, because the nodes must find each other before they can become ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: duva}
  ports:
    - {name: client, port: 6379}
    - {name: cluster, port: 16379}
---
apiVersion: v1
kind: Service
metadata:
  name: duva-client
  labels: {app: duva}
spec:
  selector: {app: duva}
  ports:
    - {name: client, port: 6379, targetPort: client}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: duva
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: duva}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: duva
  labels: {app: duva}
spec:
  replicas: 3
  serviceName: duva
  podManagementPolicy: Parallel # a new cluster needs all its nodes; updates still restart one pod at a time
  minReadySeconds: 10 # gives a restarted pod time to become the leader of its shards again
  selector:
    matchLabels: {app: duva}
  template:
    metadata:
      labels: {app: duva}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9121"}
    spec:
      enableServiceLinks: false # otherwise Kubernetes sets variables such as DUVA_PORT
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway # with DoNotSchedule, a pod waits until it can have its own machine
          labelSelector:
            matchLabels: {app: duva}
      securityContext:
        runAsNonRoot: true
        # On OpenShift, delete the next three lines, because OpenShift assigns the IDs.
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: duva
          image: duva
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: DUVA_REQUIREPASS_FILE, value: "/secret/password"}
            - {name: DUVA_CLUSTER, value: "yes"}
            - {name: DUVA_JOIN, value: "duva-0.duva:6379,duva-1.duva:6379,duva-2.duva:6379"}
            - {name: DUVA_CLUSTER_ANNOUNCE_IP, value: "$(POD_NAME).duva.$(POD_NAMESPACE).svc"}
            - {name: DUVA_CLUSTER_SECRET_FILE, value: "/secret/cluster"}
            - {name: DUVA_SHUTDOWN_DELAY, value: "5s"} # gives load balancers time to notice that the pod is not ready
            - {name: DUVA_MAXMEMORY, value: "69%"} # of the memory limit below
            - {name: DUVA_HTTP_PORT, value: "9121"}
            - {name: DUVA_HTTP_BIND, value: "*"}
          ports:
            - {name: client, containerPort: 6379}
            - {name: cluster, containerPort: 16379}
            - {name: gossip, containerPort: 16379, protocol: UDP}
            - {name: http, containerPort: 9121}
          startupProbe: # allows ten minutes to replay the write-ahead log
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secret, mountPath: /secret, readOnly: true}
      volumes:
        - name: secret
          secret:
            secretName: duva
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
