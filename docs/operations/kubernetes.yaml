# A manifest for a service that uses Grapevine and the Spring Boot Actuator; see kubernetes.md.
# Replace "orders" and the image, and create the Secret first:
#   kubectl create secret generic orders-grapevine --from-literal=secret="$(openssl rand -base64 32)"

# The seed: its name resolves to every pod, including unready ones.
apiVersion: v1
kind: Service
metadata:
  name: orders-headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: orders}
  ports:
    - {name: tcp-grapevine, port: 7946}
---
# The Service for the application's clients.
apiVersion: v1
kind: Service
metadata:
  name: orders
spec:
  selector: {app: orders}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders
spec:
  replicas: 3
  selector:
    matchLabels: {app: orders}
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  template:
    metadata:
      labels: {app: orders}
    spec:
      terminationGracePeriodSeconds: 60 # preStop and the longest shutdown; see shutdown.md
      topologySpreadConstraints: # so that a lost node or zone leaves a majority
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor # ignores control-plane and lost nodes
          labelSelector: {matchLabels: {app: orders}}
          matchLabelKeys: [pod-template-hash] # a rollout spreads the new pods, wherever the old ones run
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway # nodes may have no zone
          labelSelector: {matchLabels: {app: orders}}
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: orders
          image: registry.example/orders:1.0.0
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi} # by default, the JVM's heap is a quarter of this
          securityContext: # meets the "restricted" Pod Security level
            runAsNonRoot: true
            runAsUser: 1000 # omit it if the image or the platform sets a numeric user other than root
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          env:
            - {name: GRAPEVINE_EXPECTEDMEMBERS, value: "3"} # replicas, or an autoscaler's minReplicas
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: GRAPEVINE_CLUSTER, value: "orders.$(POD_NAMESPACE)"}
            - {name: GRAPEVINE_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: GRAPEVINE_SEEDS, value: "orders-headless:7946"}
            - {name: GRAPEVINE_SECRET, valueFrom: {secretKeyRef: {name: orders-grapevine, key: secret}}}
          ports:
            - {name: http, containerPort: 8080}
            - {name: grapevine, containerPort: 7946}
          startupProbe:
            httpGet: {path: /actuator/health/liveness, port: http}
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: http}
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: http}
            periodSeconds: 2
          lifecycle:
            preStop:
              sleep: {seconds: 5}
---
# A node drain evicts one instance at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: orders
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: orders}
---
# Only the service's own pods can reach the Grapevine port; the HTTP port is open to all.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: orders
spec:
  podSelector:
    matchLabels: {app: orders}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: http}
    - ports:
        - {port: grapevine}
      from:
        - podSelector:
            matchLabels: {app: orders}
