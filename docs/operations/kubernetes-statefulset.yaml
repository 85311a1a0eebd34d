# Replaces the Deployment of kubernetes.yaml, so that the replicated state survives the end of all pods; see kubernetes.md.
# All other resources of that manifest are still required.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders
spec:
  replicas: 3 # one fewer runs during a rolling update
  serviceName: orders-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: orders}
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
          labelSelector:
            matchLabels: {app: orders}
            matchExpressions: [{key: statefulset.kubernetes.io/pod-name, operator: Exists}] # not the pods of a Deployment
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway # nodes may have no zone
          labelSelector:
            matchLabels: {app: orders}
            matchExpressions: [{key: statefulset.kubernetes.io/pod-name, operator: Exists}]
      securityContext:
        fsGroup: 1000 # lets a process that is not root use the volume, under any user id
        fsGroupChangePolicy: OnRootMismatch # avoids changing every file at each mount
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
            - {name: GRAPEVINE_STORAGE_PATH, value: /var/lib/orders}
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
            failureThreshold: 300 # 10 minutes, including the load of the stored state
          livenessProbe:
            httpGet: {path: /actuator/health/liveness, port: http}
          readinessProbe:
            httpGet: {path: /actuator/health/readiness, port: http}
            periodSeconds: 2
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          volumeMounts:
            - {name: state, mountPath: /var/lib/orders}
  volumeClaimTemplates: # the volumes outlive a scale-down and the StatefulSet; prefer block storage
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
