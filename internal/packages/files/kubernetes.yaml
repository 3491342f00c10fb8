# Three controllers and three brokers for Kubernetes 1.31 or later. Before you run `kubectl apply -f kubernetes.yaml`,
# set a unique cluster ID (22 characters), the image name in your registry, and the volume sizes.
# Clients inside the Kubernetes cluster connect to odradek-broker.NAMESPACE.svc:9092.
# To add controllers, scale the StatefulSet odradek-controller. Before you scale it down, run odradek quorum remove: see
# docs/operations/kubernetes.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: odradek
data:
  CLUSTER_ID: 4L6g3nShT-eMCtK--X86sw
  KAFKA_NODE_ID: hostname # use the number at the end of the pod name as node.id
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: odradek-controller-0.odradek-controller:9093,odradek-controller-1.odradek-controller:9093,odradek-controller-2.odradek-controller:9093
  KAFKA_DEFAULT_REPLICATION_FACTOR: "3"
  KAFKA_MIN_INSYNC_REPLICAS: "2"
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "3"
---
apiVersion: v1
kind: Service
metadata:
  name: odradek-controller
  labels: {app: odradek-controller}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes must resolve each other before they can become ready
  selector: {app: odradek-controller}
  ports:
    - {name: controllers, port: 9093}
    - {name: admin, port: 9644}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: odradek-controller
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: odradek-controller}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: odradek-controller
spec:
  serviceName: odradek-controller
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: odradek-controller}
  template:
    metadata:
      labels: {app: odradek-controller}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9644", prometheus.io/path: /metrics/detail}
    spec:
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: odradek-controller}
      containers:
        - name: odradek
          image: odradek:VERSION
          # Pod 0 starts the quorum, unless it already exists. Each pod adds itself as a voter and remains one
          # when it stops: a smaller voter set would not survive another failure during an eviction or a rollout.
          args: [serve, --first-voter=0]
          envFrom: [{configMapRef: {name: odradek}}]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: KAFKA_PROCESS_ROLES, value: controller}
            - {name: KAFKA_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE, value: "true"}
            - {name: KAFKA_LISTENERS, value: "CONTROLLER://:9093"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "CONTROLLER://$(POD).odradek-controller.$(NAMESPACE).svc:9093"}
          ports:
            - {name: controllers, containerPort: 9093}
            - {name: admin, containerPort: 9644}
          readinessProbe: # a controller is ready when it is a voter and has caught up
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            initialDelaySeconds: 10
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/odradek}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 2Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: odradek-broker
  labels: {app: odradek-broker}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes must resolve each other before they can become ready
  selector: {app: odradek-broker}
  ports:
    - {name: clients, port: 9092}
    - {name: admin, port: 9644}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: odradek-broker
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: odradek-broker}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: odradek-broker
spec:
  serviceName: odradek-broker
  replicas: 3
  ordinals: {start: 100} # brokers and controllers must have different node IDs
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: odradek-broker}
  template:
    metadata:
      labels: {app: odradek-broker}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9644", prometheus.io/path: /metrics/detail}
    spec:
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: odradek-broker}
      containers:
        - name: odradek
          image: odradek:VERSION
          envFrom: [{configMapRef: {name: odradek}}]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: KAFKA_PROCESS_ROLES, value: broker}
            - {name: KAFKA_LISTENERS, value: "PLAINTEXT://:9092"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "PLAINTEXT://$(POD).odradek-broker.$(NAMESPACE).svc:9092"}
          ports:
            - {name: clients, containerPort: 9092}
            - {name: admin, containerPort: 9644}
          readinessProbe: # a rolling update continues when this broker's replicas are in sync again
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            initialDelaySeconds: 10
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 1Gi}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/odradek}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
